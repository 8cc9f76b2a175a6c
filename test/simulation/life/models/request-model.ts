/**
 * Sends requests of the request table to any broker, master or not. What they change are topics and
 * groups of their own, so whatever the answer is, no broker may fail and no other model may notice them.
 */
import { brokerRequests, type RequestRow, responseCodes } from '../../../../protocol/mod.ts';
import type { Random } from '../../../../runtime/mod.ts';
import type { Fields, GroupClient } from '../group-client.ts';
import type { Connect, Model } from './model.ts';

type Name = keyof typeof brokerRequests;

export const CLEANUP_REQUESTS: readonly Name[] = [
  'DELETE_EXPIRED_COMMITLOG',
  'CLEAN_EXPIRED_CONSUMEQUEUE',
  'CLEAN_UNUSED_TOPIC',
];

/** These are meant to change the master or the messages of others. */
const FAR_REACHING: readonly Name[] = [
  'HAND_OVER',
  'PROMOTE_SITE',
  'SWITCH_SITE',
  'RESET_MASTER_FLUSH_OFFSET',
];

export const ADMIN_REQUESTS = (Object.keys(brokerRequests) as Name[]).filter((name) => {
  const row: RequestRow = brokerRequests[name];
  const { actions = [], oneway, onlyFrom } = row;
  const isOfAdmins = actions.some((action) => action !== 'pub' && action !== 'sub');
  return isOfAdmins && oneway !== true && onlyFrom === undefined && !FAR_REACHING.includes(name);
});

/** By what a field expects. */
const VALUES: readonly (readonly [RegExp, readonly string[]])[] = [
  [/number/, ['0', '0', '1', '6']],
  [/true/, ['true', 'false']],
  [/TAG/, ['SINGLE_TAG']],
];
const OWN_NAMES = ['scratch0', 'scratch1'];
const READ_TOPICS = [...OWN_NAMES, 'orders', 'tasks', 'prices', 'sessions', '%LMQ%room'];

export class RequestModel implements Model {
  worked = 0;
  isSending = true;
  readonly #names: readonly Name[];
  readonly #connect: Connect;

  /** `connect` gives a client that knows all brokers. */
  constructor(names: readonly Name[], connect: Connect) {
    this.#names = names;
    this.#connect = connect;
  }

  start(): void {
    void this.#run(this.#connect());
  }

  async #run(client: GroupClient): Promise<never> {
    const { random } = client.runtime;
    for (;;) {
      await client.pause(100);
      if (!this.isSending) continue;
      const name = pick(random, this.#names);
      const fields = drawFields(random, brokerRequests[name]);
      const answer = await client.ask(name, fields, bodyOf(name, pick(random, OWN_NAMES)));
      if (answer?.code === responseCodes.SUCCESS) this.worked++;
      await client.changeBroker();
    }
  }
}

function drawFields(random: Random, { actions = [], request }: RequestRow): Fields {
  const topics = actions.includes('get') ? READ_TOPICS : OWN_NAMES;
  const rows = request.rows.filter(({ field }) => field.required || field.resource !== undefined);
  const entries = rows.map(({ field: { expected, resource }, key }) => {
    const values = VALUES.find(([kind]) => kind.test(expected))?.[1];
    return [key, pick(random, values ?? (resource === 'topic' ? topics : OWN_NAMES))] as const;
  });
  return Object.fromEntries(entries);
}

/** One JSON object for all requests: each takes the keys that it knows. */
function bodyOf(name: Name, own: string): string {
  if (name === 'UPDATE_BROKER_CONFIG') return 'transactionCheckMax=1000';
  return JSON.stringify({
    groupName: own,
    groupNameList: [own],
    groupConfigList: [{ groupName: own }],
    topicList: [own],
    topicConfigList: [{ topicName: own, readQueueNums: 2, writeQueueNums: 2, perm: 6 }],
    topic: own,
    consumerGroup: own,
    mode: 'POP',
  });
}

function pick<T>(random: Random, all: readonly T[]): T {
  return all[random.below(all.length)] as T;
}
