/**
 * The life of a replicated group, from one seed: it grows from one broker to three, and then meets
 * some of the events of `events.ts`. Clients use it all the time, and compare all that they can see
 * with their models.
 */
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { replay } from '../seeds.ts';
import { AdminModel } from './admin-model.ts';
import { Cluster, type Version, Violation } from './cluster.ts';
import { type Event, type EventName, events, type Life } from './events.ts';
import { GroupClient } from './group-client.ts';
import { MessageModel } from './message-model.ts';
import { PopModel } from './pop-model.ts';
import { TransactionModel } from './transaction-model.ts';

/** Most lives are short, because many of them find more than a few long ones. */
const LONG_LIFE = { oneIn: 10, events: 4 };
/** With the default of 10 ms and so few messages, a power cut would hardly ever lose one. */
const FLUSH_INTERVALS_MS = [10, 500, 500, 2000];
/** Each client of a life is one of these. */
const SLOWNESSES = [1, 2, 3];
/** A majority that has everything, and reaches the controllers, serves after this time. */
const SERVICE_MS = 3000;
/** What controllers add at most, after they have said that they give brokers more time. */
const MORE_TIME = { sentence: 'Brokers are late again and again: they get more time', ms: 8400 };
/** A client that waits for the former master needs this long to send these to the next one. */
const CLIENT_MS = 1200;
/** More than can be on their way when a fault begins. */
const SERVED_MESSAGES = 5;
/** A master that fails may have sent the copies of a turn without the record of its progress. */
const REPEATS_AN_ELECTION = 2;
const WAITING_KINDS = ['delayed', 'timed'] as const;
/** After this time a slave has the tables of a master without a journal. */
const POLLED_MS = 3500;

type Sender = MessageModel | PopModel | TransactionModel;

export interface LifeOutcome {
  /** The first broken promise, after the name of the event that broke it. */
  readonly violation: string | undefined;
  /** How often each event and each change happened. */
  readonly counts: ReadonlyMap<string, number>;
  readonly lines: readonly string[];
}

export const eventNames = Object.keys(events) as EventName[];

export interface LifeOptions {
  /** The version with which the cluster begins; by default the present one. */
  readonly version?: Version;
  /** What happens between the growth and the events. */
  readonly prelude?: Event;
  /** Another kind of group than one with controllers, with its own events. */
  readonly topology?: Topology;
}

export interface Topology {
  readonly create: (seed: number) => Cluster;
  readonly events: Readonly<Record<string, Event>>;
}

function withControllers(version: Version | undefined): Topology {
  return { create: (seed) => new Cluster(seed, version), events };
}

/** `chosen` are the events; by default the seed chooses them, so that few seeds cover all. */
export async function liveWholeLife(
  seed: number,
  chosen?: readonly string[],
  { prelude, topology, version }: LifeOptions = {},
): Promise<LifeOutcome> {
  using _ = forbidGlobals();
  const { create, events: table } = topology ?? withControllers(version);
  const cluster = create(seed);
  const known = Object.keys(table);
  const { prng, history } = cluster.simulation;
  const first = known[(seed - 1) % known.length] as string;
  const length = prng.chance(1, LONG_LIFE.oneIn) ? LONG_LIFE.events - 1 : 0;
  const names = chosen ?? [first, ...Array.from({ length }, () => prng.pick(known))];
  // POP keeps its journal from the retention for ten minutes, which is longer than a life.
  const world = new World(cluster, !names.some((name) => name.includes('retention')));
  let phase = 'start of the group';
  try {
    await world.grow();
    phase = 'prelude';
    await prelude?.(world);
    for (const name of names) {
      phase = name;
      await world.meet(name, table[name] as Event);
    }
    await world.finish();
    return { violation: undefined, counts: world.counts, lines: history.lines };
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    const violation = `${phase}: ${world.complaints[0] ?? error.message}`;
    return { violation, counts: world.counts, lines: history.lines };
  }
}

/** For each seed with a violation: how to replay it, and its last log lines. */
export async function reportViolations(
  seeds: readonly number[],
  options?: LifeOptions,
): Promise<string[]> {
  const reports: string[] = [];
  for (const seed of seeds) {
    const { lines, violation } = await liveWholeLife(seed, undefined, options);
    if (violation === undefined) continue;
    reports.push([violation, replay(seed), ...lines.slice(-30)].join('\n'));
  }
  return reports;
}

class World implements Life {
  readonly cluster: Cluster;
  readonly complaints: string[] = [];
  readonly counts = new Map<string, number>();
  readonly #messages: MessageModel;
  readonly #pops: PopModel;
  readonly #transactions: TransactionModel;
  readonly #admin: AdminModel;
  /** The repeats of brokers without a journal, which have no bound. */
  readonly #excused = { delayed: 0, timed: 0 };

  constructor(cluster: Cluster, hasPop: boolean) {
    const { simulation } = cluster;
    const complain = (complaint: string): void => {
      this.complaints.push(complaint);
      simulation.history.add(`${simulation.nowMs} VIOLATION ${complaint}`);
    };
    this.cluster = cluster;
    this.#messages = new MessageModel(complain);
    this.#pops = new PopModel(complain);
    this.#transactions = new TransactionModel(complain);
    this.#admin = new AdminModel(complain, (change) => this.#count(change));
    simulation.watch(() => {
      if (this.complaints.length > 0) throw new Violation();
    });
    const runtime = simulation.host('clients').boot();
    const addresses = (): string[] => cluster.brokers.map(({ name }) => `${name}:10911`);
    const connect = (): GroupClient => {
      const client = new GroupClient(runtime, addresses);
      client.slowness = simulation.prng.pick(SLOWNESSES);
      return client;
    };
    for (const model of this.#senders) if (hasPop || model !== this.#pops) model.start(connect);
    void this.#admin.run(connect());
    runtime.clock.every(20, () => {
      if (cluster.hasTwoMasters) complain('two brokers are the master of one epoch');
    });
  }

  async grow(): Promise<void> {
    const { cluster } = this;
    cluster.flushIntervalCommitLog = cluster.simulation.prng.pick(FLUSH_INTERVALS_MS);
    await cluster.begin();
  }

  async meet(name: string, event: Event): Promise<void> {
    const { simulation } = this.cluster;
    await simulation.run(simulation.prng.between(300, 1500));
    await this.cluster.heal();
    simulation.history.add(`${simulation.nowMs} event: ${name}`);
    this.#count(name);
    await event(this);
    await this.cluster.heal();
    await this.requireService();
    await this.#audit();
  }

  async finish(): Promise<void> {
    await this.#drain(this.#senders);
    await this.#audit();
    const { sentences } = this.cluster.simulation.history;
    const elections = sentences.get('This broker is the master') ?? 0;
    this.#count('master elected', elections);
    this.#count('message acknowledged', this.#messages.acknowledged);
    this.#count('message popped', this.#pops.acknowledged);
    this.#count('transaction begun', this.#transactions.acknowledged);
    for (const kind of WAITING_KINDS) {
      const repeats = this.#messages.repeatsOf(kind) - this.#excused[kind];
      this.#count(`${kind} message repeated`, repeats);
      if (repeats > REPEATS_AN_ELECTION * (elections - 1)) {
        throw new Violation(`${repeats} ${kind} messages came again in ${elections} elections`);
      }
    }
  }

  readonly acknowledged = (): number => this.#messages.acknowledged;

  readonly requireService = async (limitMs = SERVICE_MS): Promise<void> => {
    const { cluster } = this;
    const before = this.#messages.acknowledged;
    const isServed = (): boolean => this.#messages.acknowledged >= before + SERVED_MESSAGES;
    const moreMs = cluster.simulation.history.sentences.has(MORE_TIME.sentence) ? MORE_TIME.ms : 0;
    await cluster.require('messages are acknowledged', isServed, limitMs + CLIENT_MS + moreMs);
  };

  readonly quietly = async (body: () => Promise<void>): Promise<void> => {
    this.#admin.isChanging = false;
    await this.#drain(this.#senders);
    await this.#audit();
    await body();
    for (const model of this.#senders) model.isSending = true;
    this.#admin.isChanging = true;
  };

  readonly withoutTransactions = async (body: () => Promise<void>): Promise<void> => {
    await this.#drain([this.#transactions]);
    await body();
    this.#transactions.isSending = true;
  };

  readonly withoutJournal = async (body: () => Promise<void>): Promise<void> => {
    this.#admin.isChanging = this.#messages.keepsCommits = false;
    await this.#audit();
    this.#admin.forgetLocks();
    await this.cluster.simulation.run(POLLED_MS);
    await body();
    await this.cluster.simulation.run(POLLED_MS);
    this.#admin.isChanging = this.#messages.keepsCommits = true;
    for (const kind of WAITING_KINDS) this.#excused[kind] = this.#messages.repeatsOf(kind);
  };

  get #senders(): readonly Sender[] {
    return [this.#messages, this.#pops, this.#transactions];
  }

  async #drain(senders: readonly Sender[]): Promise<void> {
    for (const sender of senders) sender.isSending = false;
    for (const sender of senders) {
      const what = `the consumers of ${sender.constructor.name} receive all messages`;
      await this.cluster.require(what, () => sender.isDrained);
    }
  }

  async #audit(): Promise<void> {
    const audit = { isDone: false };
    void this.#admin.audit().then(() => (audit.isDone = true));
    await this.cluster.require('the master shows all tenants', () => audit.isDone);
  }

  #count(what: string, times = 1): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + times);
  }
}
