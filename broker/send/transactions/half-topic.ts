/** Routes half messages to the half topic, where no consumer sees them. */
import {
  Failure,
  HALF_TOPIC,
  PROPERTIES_BYTES_MAX,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
} from '../../../protocol/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { delayLevelOf } from '../../storing/delay-levels.ts';
import { type Destination, ownTopic, setRealQueue, type Target } from '../../storing/waiting.ts';
import type { Topics } from '../../tables/topics/topics.ts';

/** Leaves room for the state of a copy (`copies.ts`), and for the properties that the store adds. */
const HALF_PROPERTIES_BYTES_MAX = PROPERTIES_BYTES_MAX - 512;

/** Whether this is a half message. A retried message is not, although it still has the property. */
export function isHalf(properties: PropertyLookup, reconsumeTimes: number): boolean {
  const isTransactional = properties.get(PROPERTY.TRANSACTION)?.toLowerCase() === 'true';
  return isTransactional && !(reconsumeTimes > 0 && delayLevelOf(properties) > 0);
}

/** Saves the real topic and queue in the properties. A requested delay begins only at the commit. */
export function routeHalf(
  { config, topics }: { readonly config: BrokerConfig; readonly topics: Topics },
  target: Target,
  properties: PropertyList,
): Destination {
  if (config.rejectTransactionMessage) {
    const remark = `the broker[${config.brokerIP1}] sending transaction message is forbidden`;
    throw new Failure('NoPermission', remark);
  }
  const key = properties.get(PROPERTY.UNIQUE_KEY);
  setRealQueue(properties, target);
  if (key !== undefined) properties.set(PROPERTY.TRANSACTION_ID, key);
  const bytes = properties.bytes();
  if (bytes.length > HALF_PROPERTIES_BYTES_MAX) {
    throw new Failure(
      'IllegalMessage',
      `Cannot begin a transaction: its properties have ${bytes.length} bytes, limit is ${HALF_PROPERTIES_BYTES_MAX}`,
    );
  }
  return { topic: ownTopic(topics, HALF_TOPIC), queueId: 0, properties: bytes };
}
