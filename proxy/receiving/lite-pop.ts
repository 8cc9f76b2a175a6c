/** The pop of a lite consumer from one broker. */

import type { CallOptions } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  type Command,
  ORDERED_REVIVE_QUEUE,
  PROPERTY,
  parseProperties,
  type RequestHeader,
} from '../../protocol/mod.ts';
import type { CallContext } from '../api/calls.ts';
import type { Client } from '../clients/client.ts';
import { sendSubscription } from '../clients/lite-subscription.ts';
import { type Popped, type PopSource, recordsIn } from './popped-messages.ts';

const { code, request, response } = brokerRequests.POP_LITE_MESSAGE;

export interface LitePop {
  readonly client: Client;
  readonly context: CallContext;
  readonly header: Omit<RequestHeader<typeof brokerRequests, 'POP_LITE_MESSAGE'>, 'clientId'>;
  readonly isWildcard: boolean;
  readonly nowMs: number;
  readonly limits: CallOptions;
}

/** If the broker does not know the client's subscription, sends it the proxy's copy and pops again. */
export async function popLite(address: string, pop: LitePop): Promise<Command> {
  const { client, context, header, isWildcard, nowMs, limits } = pop;
  const { consumerGroup: group, topic } = header;
  const ask = (hasSubscribed: boolean): Promise<Command> => {
    const fields = request.encode({ ...header, clientId: client.id, hasSubscribed });
    return client.remoting.call(
      address,
      { code, fields: { ...fields, ...context.clientFields } },
      limits,
    );
  };
  const answer = await ask(isWildcard || client.lite?.isCurrent(group, topic, nowMs) === true);
  if (answer.fields['lacksSubscription'] !== 'true') return answer;
  const liteTopicSet = [...(client.lite?.liteTopics ?? [])];
  const change = {
    action: 'COMPLETE_ADD',
    clientId: client.id,
    group,
    topic,
    liteTopicSet,
  } as const;
  await sendSubscription(client.remoting, address, change, context.clientFields);
  return ask(false);
}

/** Reads the messages of an answer. A receipt handle holds the message's offset in its lite topic. */
export function readLitePopped({ group, topic, brokerName }: PopSource, answer: Command): Popped[] {
  const {
    popTime: popMs,
    invisibleTime: invisibleMs,
    orderCountInfo = '',
  } = response.decode(answer.fields);
  const records = recordsIn(answer.body);
  // The count is the last field of an entry. RocketMQ may put two other fields before it.
  const counts = orderCountInfo
    .split(';')
    .map((entry) => Number(entry.slice(entry.lastIndexOf(' ') + 1)));
  return records.map((record, index) => {
    const properties = parseProperties(record.properties);
    const offset = Number(properties.get(PROPERTY.INNER_MULTI_QUEUE_OFFSET));
    const handle = {
      startOffset: 0,
      popMs,
      invisibleMs,
      reviveQueueId: ORDERED_REVIVE_QUEUE,
      retry: 0,
      brokerName,
      queueId: 0,
      offset,
    } as const;
    const liteTopic = properties.get(PROPERTY.LITE_TOPIC);
    const receipt = { group, topic, handle, logOffset: record.logOffset, liteTopic };
    const retries = counts.length === records.length ? counts[index] || 0 : 0;
    return { record, properties, receipt, retries };
  });
}
