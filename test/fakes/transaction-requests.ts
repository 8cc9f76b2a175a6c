/** The requests of a transactional producer and of a consumer, for a `BrokerWorld`. */
import { expect } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { heartbeatData } from '../../protocol/bodies/mod.ts';
import { brokerRequests, type Command, decodeRecords } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { type BrokerWorld, pullHeader, sendHeader } from './broker-world.ts';

/** By name, so that producers on other hosts reach it. */
const BROKER = 'broker:10911';
export const PREPARED = 4;
export const [UNKNOWN, COMMIT, ROLLBACK] = [0, 8, 12];

export interface Half {
  readonly tranStateTableOffset: number;
  readonly commitLogOffset: number;
}

interface HalfToSend {
  readonly key: string;
  readonly text: string;
  readonly more?: string;
  /** How far the producer's clock is ahead of the broker's. */
  readonly skewMs?: number;
}

/** A producer that keeps what the broker asks it. It answers with `decision`, if that is given. */
export class CheckedProducer implements AsyncDisposable {
  readonly asked: Command[] = [];
  readonly #client: RemotingClient;

  constructor(runtime: Runtime, decision?: number) {
    this.#client = new RemotingClient(runtime, {
      onRequest: (command, connection) => {
        this.asked.push(command);
        if (decision === undefined) return;
        const answer = { commitOrRollback: String(decision), fromTransactionCheck: 'true' };
        const fields = { ...command.fields, ...answer, producerGroup: 'producers' };
        connection.notify({ code: brokerRequests.END_TRANSACTION.code, fields });
      },
    });
  }

  static async join(runtime: Runtime, decision?: number): Promise<CheckedProducer> {
    const producer = new CheckedProducer(runtime, decision);
    await producer.join();
    return producer;
  }

  /** The half messages that the checks have named. */
  get halves(): Half[] {
    return this.asked.map(({ fields }) => ({
      tranStateTableOffset: Number(fields['tranStateTableOffset']),
      commitLogOffset: Number(fields['commitLogOffset']),
    }));
  }

  readonly ask: BrokerWorld['ask'] = (name, header, body) => {
    const { code, request } = brokerRequests[name];
    return this.#client.call(BROKER, { code, fields: request.encode(header as never), body });
  };

  async join(clientID = 'producer'): Promise<void> {
    const body = heartbeatData.encode({
      ...heartbeatData.fallback(),
      clientID,
      producerDataSet: [{ groupName: 'producers' }],
    });
    await this.#client.call(BROKER, { code: brokerRequests.HEART_BEAT.code, body });
  }

  leave(): Promise<void> {
    return this.#client.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }
}

export async function sendHalf(world: BrokerWorld, text: string, more = ''): Promise<Half> {
  // A text of 32 digits is its own key, in the form that client libraries generate.
  const key = /^[0-9A-F]{32}$/.test(text) ? text : `key of ${text}`;
  return await sendHalfWithKey(world, { key, text, more });
}

export async function sendHalfWithKey(
  { ask, runtime }: BrokerWorld,
  { key, text, more = '', skewMs = 0 }: HalfToSend,
): Promise<Half> {
  const properties = `TRAN_MSG\u0001true\u0002PGROUP\u0001producers\u0002UNIQ_KEY\u0001${key}\u0002${more}`;
  const bornTimestamp = runtime.clock.wallMs() + skewMs;
  const header = sendHeader({ queueId: 2, sysFlag: PREPARED, properties, bornTimestamp });
  const { code, fields } = await ask('SEND_MESSAGE', header, Buffer.from(text));
  expect([code, fields['queueId'], fields['transactionId']]).toEqual([0, '2', key]);
  return {
    tranStateTableOffset: Number(fields['queueOffset']),
    commitLogOffset: Number.parseInt((fields['msgId'] ?? '').slice(-16), 16),
  };
}

export async function end({ ask }: BrokerWorld, half: Half, commitOrRollback: number, more = {}) {
  const header = { producerGroup: 'producers', commitOrRollback, msgId: '', ...half, ...more };
  const { code, remark } = await ask('END_TRANSACTION', header);
  return { code, remark };
}

export async function records({ ask }: BrokerWorld, topic = 'orders', queueId = 2) {
  const { body } = await ask('PULL_MESSAGE', pullHeader({ topic, queueId }));
  return [...decodeRecords(body)];
}

export const textsIn = async (world: BrokerWorld, topic?: string, queueId?: number) =>
  (await records(world, topic, queueId)).map(({ body }) => body.toString());
