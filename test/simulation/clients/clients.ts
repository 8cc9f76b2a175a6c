/** Pulls from one broker over the wire protocol, like any client. */

import { RemoteRefusal, RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerRequests, decodeRecords, PULL_FLAG, responseCodes } from '../../../protocol/mod.ts';
import { type Runtime } from '../../../runtime/mod.ts';

export const TOPIC = 'orders';
/** The consumer group of all readers. */
export const READERS = 'readers';
const PULL_MESSAGES = 32;
const FOUND = 0;
/** Pull answers without messages: nothing found, retry, or offset moved. */
const EMPTY = [19, 20, 21];

export interface Pulled {
  readonly body: string;
  /** The time from its creation until the broker stored it. */
  readonly ageMs: number;
}

/** Pulls all messages of a queue. */
export async function readAll(
  runtime: Runtime,
  broker: string,
  queueId: number,
  topic = TOPIC,
): Promise<Pulled[]> {
  const client = new RemotingClient(runtime, { callTimeoutMs: 3_000 });
  const all: Pulled[] = [];
  try {
    for (let offset = 0; ;) {
      const place = { topic, queueId, offset, suspendMs: 0 };
      const { messages, next, maxOffset } = await pull(client, broker, place);
      all.push(...messages);
      if (next >= maxOffset) break;
      offset = next;
    }
  } catch (error) {
    // If the broker has lost the topic, the queue counts as empty.
    const isUnknown =
      error instanceof RemoteRefusal && error.code === responseCodes.TOPIC_NOT_EXIST;
    if (!isUnknown) throw error;
  } finally {
    await client.close();
  }
  return all;
}

interface Pull {
  readonly topic?: string;
  readonly queueId: number;
  readonly offset: number;
  /** How long to wait at the end of the queue; 0 does not wait. */
  readonly suspendMs: number;
  /** A filter in SQL92. */
  readonly expression?: string;
}

export async function pull(
  client: RemotingClient,
  broker: string,
  { topic = TOPIC, queueId, offset, suspendMs, expression }: Pull,
) {
  const header = {
    consumerGroup: READERS,
    topic,
    queueId,
    queueOffset: offset,
    maxMsgNums: PULL_MESSAGES,
    sysFlag: PULL_FLAG.subscription | (suspendMs > 0 ? PULL_FLAG.suspend : 0),
    commitOffset: 0,
    suspendTimeoutMillis: suspendMs,
    subscription: expression ?? '*',
    subVersion: 0,
    expressionType: expression === undefined ? 'TAG' : 'SQL92',
  };
  const reply = await client.request(broker, brokerRequests.PULL_MESSAGE, {
    header,
    outcomes: EMPTY,
  });
  const records = reply.code === FOUND ? [...decodeRecords(reply.body)] : [];
  return {
    messages: records.map((record) => ({
      logOffset: record.logOffset,
      body: record.body.toString(),
      ageMs: record.storeTimestamp - Number(record.bornTimestamp),
    })),
    next: reply.header.nextBeginOffset,
    maxOffset: reply.header.maxOffset,
  };
}
