/** Builds and decodes the log records in which the broker stores its own tables. */
import { Failure, type Host, NO_BODY } from '../../../protocol/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { WholeMessage } from '../store-message.ts';

/**
 * The born host of the broker's own records. No client has this address, so no client can forge such a
 * record. The topic alone proves nothing: a client's delayed message can name any topic.
 */
export const NO_CLIENT: Host = { address: Buffer.alloc(4), port: 0 };

/** Builds a record. `host` is `NO_CLIENT`, or the broker if RocketMQ reads this kind of record too. */
export function ownRecord(
  { clock, host }: { readonly clock: Pick<Clock, 'wallMs'>; readonly host: Host },
  topic: Topic,
  body: Buffer,
  properties: Buffer = NO_BODY,
): WholeMessage {
  return {
    topic,
    queueId: 0,
    properties,
    flag: 0,
    sysFlag: 0,
    bornTimestamp: clock.wallMs(),
    bornHost: host,
    reconsumeTimes: 0,
    preparedTransactionOffset: 0,
    purpose: 'note',
    body,
  };
}

/** Undefined if the body cannot be decoded, for example a client's message in a system topic. */
export function decodeOwn<T>(codec: { decode(bytes: Buffer): T }, body: Buffer): T | undefined {
  try {
    return codec.decode(body);
  } catch (error) {
    if (error instanceof Failure) return undefined;
    throw error;
  }
}
