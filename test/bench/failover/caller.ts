/** The requests that fill and probe a group. Each rejects unless the broker accepts it. */

import type { RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerRequests, type Command, formatProperties } from '../../../protocol/mod.ts';

type Texts = Readonly<Record<string, string>>;

/** Nothing that waits becomes due during a run. */
export const WAIT_SECONDS = 86_400;
const BODY = Buffer.from('message');
const GROUP = 'bench';
const [PREPARED, COMMIT] = ['4', '8'];

let transactionCount = 0;

export class Caller {
  readonly #client: RemotingClient;
  readonly #address: string;

  constructor(client: RemotingClient, address: string) {
    this.#client = client;
    this.#address = address;
  }

  async ask(name: keyof typeof brokerRequests, fields: Texts, body?: Buffer): Promise<Command> {
    const { code } = brokerRequests[name];
    const answer = await this.#client.call(this.#address, { code, fields, body });
    if (answer.code === 0) return answer;
    throw new Error(`${name} was answered with ${answer.code}: ${answer.remark}`);
  }

  send(topic: string, properties: Texts = {}, sysFlag = '0'): Promise<Command> {
    const i = formatProperties(new Map(Object.entries(properties)));
    const g = String(Date.now());
    const fields = { a: GROUP, b: topic, c: 'TBW102', d: '1', e: '0', f: sysFlag, g, h: '0', i };
    return this.ask('SEND_MESSAGE_V2', fields, BODY);
  }

  begin(topic: string, more?: Texts): Promise<Command> {
    const key = String(++transactionCount).padStart(32, '0');
    return this.send(topic, { TRAN_MSG: 'true', PGROUP: GROUP, UNIQ_KEY: key, ...more }, PREPARED);
  }

  /** `begun` is the answer to `begin`. */
  commit(begun: Command): Promise<Command> {
    const { msgId = '', queueOffset = '' } = begun.fields;
    return this.ask('END_TRANSACTION', {
      producerGroup: GROUP,
      tranStateTableOffset: queueOffset,
      commitLogOffset: String(Number.parseInt(msgId.slice(-16), 16)),
      commitOrRollback: COMMIT,
    });
  }

  /** Takes one message, which leaves one checkpoint. */
  pop(topic: string): Promise<Command> {
    return this.ask('POP_MESSAGE', {
      consumerGroup: GROUP,
      topic,
      queueId: '0',
      maxMsgNums: '1',
      invisibleTime: String(WAIT_SECONDS * 1000),
      pollTime: '0',
      bornTime: String(Date.now()),
      initMode: '0',
    });
  }
}
