/**
 * A configured master, a slave that acts for it, and another group that takes what escapes, with
 * faults on all of them and on the name server. Clients check the models of this folder. What waits may
 * come twice here, and through either group, but it must come.
 */

import { RemotingClient } from '../../../network/remoting/mod.ts';
import { topicRouteData } from '../../../protocol/bodies/mod.ts';
import { nameServerRequests, PERMISSION } from '../../../protocol/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import { type Demand, unmetDemands } from '../checks/liveness.ts';
import { ACTING, ActingPair, AUTO_SYNC, MASTER, OTHER, SLAVE } from '../clusters/acting-pair.ts';
import { NAME_SERVER } from '../clusters/specs.ts';
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { injectFaults } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';
import { GroupClient } from './group-client.ts';
import { EscapeModel } from './models/escape-model.ts';
import { MessageModel } from './models/message-model.ts';
import type { Complain } from './models/model.ts';
import { streams } from './models/streams.ts';
import { TransactionModel } from './models/transaction-model.ts';

/** Time to recover after the last fault. */
const LIMIT_MS = 20_000;
const sometimes: readonly Trouble[] = [
  'kill',
  'reset',
  'pause',
  'partition',
  'isolation',
  'slow network',
  'slow disk',
  'clock jump',
];
const quick = [
  'haSendHeartbeatInterval=500',
  'brokerNotActiveTimeoutMillis=1500',
  'slaveTimeout=300',
];
const AT_SLAVE = { consumerGroup: 'late', topic: 'probes', queueId: 0 };

export interface Outcome {
  readonly broken: readonly string[];
  /** How often each state was reached. */
  readonly states: ReadonlyMap<string, number>;
  readonly lines: readonly string[];
}

export async function live(seed: number): Promise<Outcome> {
  using _ = forbidGlobals();
  const isSync = seed % 2 === 0;
  const pair = new ActingPair(seed, {
    both: [...ACTING, ...quick, ...(isSync ? AUTO_SYNC : [])],
    master: [`brokerRole=${isSync ? 'SYNC' : 'ASYNC'}_MASTER`, `skipPreOnline=${seed % 5 === 0}`],
    names: ['scanNotActiveBrokerInterval=500', `notifyMinBrokerIdChanged=${seed % 3 === 0}`],
  });
  const { simulation } = pair;
  const clients = new Clients(pair);
  await simulation.settle(clients.start());
  await simulation.run(1500);
  const durationMs = simulation.prng.pick([4_000, 8_000]);
  simulation.after(simulation.prng.between(0, durationMs), () => (clients.isCommitting = false));
  const { master, names, other, slave } = pair;
  // Escapes need the others to work, so they have faults only in some seeds.
  const hosts = [master, ...[slave, other, names].filter(() => simulation.prng.chance(1, 2))];
  const peers = [slave, other, names].filter((host) => !hosts.includes(host));
  await injectFaults({
    simulation,
    hosts,
    clients: peers.map(({ name }) => name),
    always: ['outage', 'outage'],
    sometimes,
    durationMs,
  });
  const stuck = await unmetDemands(simulation, clients.service(), LIMIT_MS);
  clients.stopSending();
  stuck.push(...(await unmetDemands(simulation, clients.completion(), LIMIT_MS)));
  const { lines, sentences } = simulation.history;
  const states = new Map([...sentences, ...clients.escapes.escaped]);
  return { broken: [...new Set(clients.complaints), ...stuck], states, lines };
}

class Clients {
  readonly complaints: string[] = [];
  readonly escapes: EscapeModel;
  isCommitting = true;
  readonly #pair: ActingPair;
  readonly #runtime: Runtime;
  readonly #complain: Complain = (complaint) => void this.complaints.push(complaint);
  readonly #messages = new MessageModel(this.#complain, streams.plain);
  readonly #waiting = [streams.delayed, streams.timed].map(
    (stream) => new MessageModel(this.#complain, stream),
  );
  readonly #transactions = new TransactionModel(this.#complain);
  /** The last commit that the slave has acknowledged, and in which of its lives. */
  #commit = { offset: 0, lives: 0 };

  constructor(pair: ActingPair) {
    this.#pair = pair;
    this.#runtime = pair.runtime;
    // A commit at the slave reaches the master later. `#commitAtSlave` checks that it does.
    for (const model of this.#pulled) model.hasJournal = false;
    const sources = [...this.#waiting, this.#transactions];
    this.escapes = new EscapeModel(this.#complain, sources, () => this.#connect(OTHER));
  }

  get #pulled(): MessageModel[] {
    return [this.#messages, ...this.#waiting];
  }

  async start(): Promise<void> {
    await this.escapes.start();
    await this.#connect(MASTER).createGroup(AT_SLAVE.consumerGroup);
    const connect = (): GroupClient => this.#connect(MASTER, SLAVE);
    for (const model of [...this.#pulled, this.#transactions]) await model.start(connect);
    void this.#commitAtSlave();
  }

  stopSending(): void {
    for (const model of this.#pulled) model.isSending = false;
    this.#transactions.isSending = this.isCommitting = false;
  }

  service(): Demand[] {
    const before = this.#messages.acknowledged;
    const remoting = new RemotingClient(this.#runtime, { callTimeoutMs: 500 });
    const isRouted = async (): Promise<boolean> => {
      const row = nameServerRequests.GET_ROUTEINFO_BY_TOPIC;
      const { body } = await remoting.request(NAME_SERVER, row, { header: { topic: 'orders' } });
      const { brokerDatas, queueDatas } = topicRouteData.decode(body);
      const isWritable = ((queueDatas[0]?.perm ?? 0) & PERMISSION.write) !== 0;
      return isWritable && brokerDatas[0]?.brokerAddrs.size === 2;
    };
    return [
      { what: 'messages are taken', isMet: () => this.#messages.acknowledged > before + 20 },
      { what: 'the route is writable, and names both brokers', isMet: isRouted },
    ];
  }

  completion(): Demand[] {
    const client = this.#connect(MASTER);
    const hasCommit = async (): Promise<boolean> => {
      const answer = await client.ask('QUERY_CONSUMER_OFFSET', AT_SLAVE);
      const { lives, offset } = this.#commit;
      // A slave that is killed loses its last commits.
      return lives !== this.#pair.slave.lives || Number(answer?.fields['offset']) >= offset;
    };
    return [
      {
        what: 'every acknowledged message comes',
        isMet: () => this.#pulled.every((it) => it.isDrained),
      },
      { what: 'every committed transaction comes', isMet: () => this.#transactions.isDrained },
      { what: 'the master has the offset that was committed at the slave', isMet: hasCommit },
    ];
  }

  #connect(...brokers: string[]): GroupClient {
    return new GroupClient(this.#runtime, () => brokers);
  }

  async #commitAtSlave(): Promise<void> {
    const client = this.#connect(SLAVE);
    while (this.isCommitting) {
      await client.pause(400);
      const { lives } = this.#pair.slave;
      const end = await client.attempt('GET_MAX_OFFSET', AT_SLAVE);
      const offset = Math.min(Number(end?.fields['offset'] ?? 0), this.#commit.offset + 1);
      if (offset <= this.#commit.offset) continue;
      const commit = { ...AT_SLAVE, commitOffset: offset };
      if (await client.attempt('UPDATE_CONSUMER_OFFSET', commit)) this.#commit = { offset, lives };
    }
  }
}
