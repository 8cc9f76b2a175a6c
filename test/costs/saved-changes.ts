/** A simulated broker with large tables, and what one change of each table writes to its disk. */
import { startBroker } from '../../broker/mod.ts';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { brokerRequests, type RequestHeader } from '../../protocol/mod.ts';
import { type Disk, makeDurableFolder, replaceFile } from '../../runtime/mod.ts';
import { BROKER_AT, brokerConfig, STORE } from '../fakes/broker-world.ts';
import { topicOf } from '../simulation/life/group-client.ts';
import { Simulation } from '../simulation/mod.ts';

type Requests = typeof brokerRequests;
type Ask = <N extends keyof Requests>(
  name: N,
  header: RequestHeader<Requests, N>,
  body?: unknown,
) => Promise<string>;

const USERS_WITH_RULES = 10_000;
const HOUR_MS = 3_600_000;

/** `change` puts `mark` into a table. `read` returns a text with all marks of the table. */
interface Change {
  readonly change: (ask: Ask, mark: string) => Promise<unknown>;
  readonly read: (ask: Ask) => Promise<string>;
}

export const changes = {
  user: {
    change: (ask, mark) =>
      ask('AUTH_UPDATE_USER', { username: `n${mark.slice(-1)}` }, { tokenSubject: `corp:${mark}` }),
    read: (ask) => ask('AUTH_LIST_USER', {}),
  },
  rule: {
    change(ask, mark) {
      const entries = [{ resource: `Topic:${mark}`, actions: ['Pub'], decision: 'Allow' }];
      const subject = `User:n${mark.slice(-1)}`;
      return ask('AUTH_CREATE_ACL', { subject }, { subject, policies: [{ entries }] });
    },
    read: (ask) => ask('AUTH_LIST_ACL', {}),
  },
  group: {
    change: (ask, groupName) => ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName }),
    read: (ask) => ask('GET_ALL_SUBSCRIPTIONGROUP_CONFIG', {}),
  },
  topic: {
    change: (ask, topic) => ask('UPDATE_AND_CREATE_TOPIC', topicOf(topic)),
    read: (ask) => ask('GET_ALL_TOPIC_CONFIG', {}),
  },
  'request mode': {
    change: (ask, consumerGroup) => ask('SET_MESSAGE_REQUEST_MODE', {}, modeOf(consumerGroup)),
    read: (ask) => ask('GET_ALL_MESSAGE_REQUEST_MODE', {}),
  },
} as const satisfies Record<string, Change>;

export class LargeTables {
  readonly #simulation = new Simulation(1, { eventsATurn: 64 });
  readonly host = this.#simulation.host('broker');
  #client: RemotingClient | undefined;

  /** The files are in the form of release 0.3.0, and each has `count` entries. */
  constructor(count: number) {
    writeTables(this.host.boot().disk, count);
    this.host.kill();
  }

  async start(): Promise<void> {
    const runtime = this.host.boot();
    this.#client = new RemotingClient(runtime, { callTimeoutMs: 60_000 });
    await this.#simulation.settle(startBroker(runtime, brokerConfig()), HOUR_MS);
    await this.wait(1000);
  }

  async wait(durationMs: number): Promise<void> {
    await this.#simulation.run(durationMs);
  }

  readonly ask: Ask = async (name, header, body) => {
    const { code, request } = brokerRequests[name];
    const bytes = body === undefined ? undefined : Buffer.from(JSON.stringify(body));
    const outgoing = { code, fields: request.encode(header as never), body: bytes };
    const call = this.#client?.call(BROKER_AT, outgoing) ?? Promise.reject(new Error('No broker'));
    const answer = await this.#simulation.settle(call, HOUR_MS);
    if (answer.code !== 0) throw new Error(`${name}: ${answer.remark}`);
    return answer.body.toString();
  };

  /** All that the broker writes from the request until the answer. */
  async bytesOf({ change }: Change, mark: string): Promise<number> {
    const before = this.host.pageCache.writtenBytes;
    await change(this.ask, mark);
    return this.host.pageCache.writtenBytes - before;
  }
}

function writeTables(disk: Disk, count: number): void {
  const names = Array.from({ length: count }, (_, at) => `n${at}`);
  const tableOf = (valueOf: (name: string) => unknown) =>
    Object.fromEntries(names.map((name) => [name, valueOf(name)]));
  const dataVersion = { counter: 1, stateVersion: 0, timestamp: 1 };
  const settingsOf = (topicName: string) => ({ topicName, readQueueNums: 1, writeQueueNums: 1 });
  const files = {
    'gantry-users': { users: tableOf(userOf) },
    subscriptionGroup: {
      dataVersion,
      subscriptionGroupTable: tableOf((groupName) => ({ groupName })),
    },
    topics: { dataVersion, topicConfigTable: tableOf(settingsOf) },
    messageRequestMode: { messageRequestModeMap: { n0: tableOf(modeOf) } },
  };
  makeDurableFolder(disk, `${STORE}/config`);
  for (const [name, table] of Object.entries(files)) {
    replaceFile(disk, `${STORE}/config/${name}.json`, JSON.stringify(table));
  }
}

function userOf(name: string) {
  const own = [`Topic:orders-${name}`, `Topic:events-${name}`, `Group:billing-${name}`];
  // The rules of all users together have a limit.
  const resources = Number(name.slice(1)) < USERS_WITH_RULES ? own : [];
  const entries = resources.map((resource) => ({ resource, actions: ['Sub'], decision: 'Allow' }));
  const parts = ['created', 'password', 'userStatus', ...resources.map((one) => `Custom ${one}`)];
  return {
    password: `password-of-${name}`,
    policies: [{ entries, policyType: 'Custom' }],
    userStatus: 'enable',
    userType: 'Normal',
    versions: Object.fromEntries(parts.map((part) => [part, 1_700_000_000_000])),
  };
}

function modeOf(consumerGroup: string) {
  return { topic: 'n0', consumerGroup, mode: 'POP', popShareQueueNum: 0 };
}
