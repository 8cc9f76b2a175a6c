/** Stores and reads the messages in which POP keeps its state. Their bodies are JSON. */
import { Failure } from '../../protocol/mod.ts';
import type { AppendStatus } from '../../store/mod.ts';
import { storeMessage } from '../storing/store-message.ts';
import type { Topic } from '../topics/topic.ts';
import type { PopParts } from './parts.ts';

export function storeOwn(
  { clock, host, intake }: PopParts,
  topic: Topic,
  json: string,
  properties: Buffer,
): AppendStatus {
  return storeMessage(intake, {
    topic,
    queueId: 0,
    properties,
    flag: 0,
    sysFlag: 0,
    bornTimestamp: clock.wallMs(),
    bornHost: host,
    reconsumeTimes: 0,
    preparedTransactionOffset: 0,
    body: Buffer.from(json),
  });
}

/** Undefined if the body is something else: clients can get messages into system topics too. */
export function decodeOwn<T>(codec: { decode(bytes: Buffer): T }, body: Buffer): T | undefined {
  try {
    return codec.decode(body);
  } catch (error) {
    if (error instanceof Failure) return undefined;
    throw error;
  }
}
