/**
 * Tracks which brokers are alive, from their heartbeats. Brokers send heartbeats to all controllers
 * and each controller keeps its own table, so a new leader has this information at once.
 *
 * Of several processes with the same id, only the one that registered last counts.
 */
import {
  type controllerRequests,
  Failure,
  logStates,
  type RequestHeader,
} from '../protocol/mod.ts';
import type { Log } from '../runtime/mod.ts';
import type { BrokerGroups } from './broker-groups.ts';
import type { BrokerGroup } from './commands.ts';
import { safetyOf } from './safety.ts';

/** If brokers are silent again and again, their group gets up to this many times their timeout. */
const TIMEOUT_FACTOR_MAX = 8;
/** The timeout is their own again after this time without such a silence. */
const SILENCE_MEMORY_MS = 60_000;
/** A silence of more than this many timeouts is an outage, not a lack of processor time. */
const SHORT_SILENCE_TIMEOUTS = 3;
/** RocketMQ's default, for brokers that send no timeout of their own. */
const HEARTBEAT_TIMEOUT_MS = 10_000;
const PRIORITY_LAST = 2 ** 31 - 1;

export type Heartbeat = Readonly<ReturnType<typeof heartbeatOf>>;

/** RocketMQ's brokers send no `startId`, and none of the fields after it. */
export function heartbeatOf(header: RequestHeader<typeof controllerRequests, 'BROKER_HEARTBEAT'>) {
  const { brokerName, brokerAddr: address, brokerId } = header;
  if (brokerId === undefined) {
    throw new Failure('InvalidControllerRequest', 'Cannot take the heartbeat: no broker id');
  }
  return {
    brokerName,
    brokerId,
    address,
    epoch: header.epoch ?? -1,
    maxOffset: header.maxOffset ?? -1,
    confirmOffset: header.confirmOffset ?? -1,
    priority: header.electionPriority ?? PRIORITY_LAST,
    timeoutMs: header.heartbeatTimeoutMills ?? HEARTBEAT_TIMEOUT_MS,
    startId: header.startId,
    logState: logStates.find((state) => state === header.logState) ?? 'complete',
    requiredCopies: header.requiredCopies ?? 0,
    masterEpoch: header.masterEpoch ?? -1,
    isMaster: header.isMaster ?? false,
    setEpoch: header.setEpoch,
    seenSetEpoch: header.seenSetEpoch,
    isInstalling: header.isInstalling ?? false,
  };
}

interface Process {
  heartbeat: Heartbeat;
  heardMs: number;
  /** Its last heartbeat as the master, or that of the process before it, and the set's epoch then. */
  asMaster: { readonly heartbeat: Heartbeat; readonly setEpoch: number | undefined } | undefined;
  /** Since when it has been heard without a break. */
  aliveSinceMs: number;
  /** The connections of its heartbeats. When all have closed, it counts as dead at once. */
  readonly connections: Set<object>;
  state: 'alive' | 'silent' | 'disconnected';
  /** How often a broker of its group came back soon after its timeout, and when one last did. */
  silences: number;
  silenceMs: number;
}

type ProcessName = Pick<Heartbeat, 'brokerId' | 'brokerName' | 'startId'>;

export class LiveBrokers {
  readonly #groups: Pick<BrokerGroups, 'find'>;
  /** By the name of their group. The last process of each id stays after its end. */
  readonly #processes = new Map<string, Process[]>();
  readonly #log: Log | undefined;

  constructor(groups: Pick<BrokerGroups, 'find'>, log?: Log) {
    this.#log = log;
    this.#groups = groups;
  }

  get size(): number {
    return [...this.#processes.keys()].reduce((sum, name) => sum + this.of(name).length, 0);
  }

  onHeartbeat(heartbeat: Heartbeat, connection: object, nowMs: number): void {
    const process = this.#find(heartbeat) ?? this.#add(heartbeat, nowMs);
    if (nowMs - process.silenceMs > SILENCE_MEMORY_MS) process.silences = 0;
    const isSoon = nowMs - process.heardMs < SHORT_SILENCE_TIMEOUTS * timeoutOf(process);
    if (process.state === 'silent' && isSoon) this.#countSilence(process, nowMs);
    if (process.state !== 'alive') process.aliveSinceMs = nowMs;
    process.heartbeat = heartbeat;
    process.heardMs = nowMs;
    if (heartbeat.isMaster && this.#registered(heartbeat.brokerName).includes(process)) {
      const setEpoch = this.#groups.find(heartbeat.brokerName)?.syncStateSetEpoch;
      process.asMaster = { heartbeat, setEpoch };
    }
    process.state = 'alive';
    process.connections.add(connection);
  }

  /** This controller did not run for `pauseMs`. That time is not the silence of any broker. */
  discount(pauseMs: number, nowMs: number): void {
    for (const process of this.#all()) process.heardMs = Math.min(nowMs, process.heardMs + pauseMs);
  }

  /** Returns the brokers whose heartbeat has timed out since the last call. */
  expire(nowMs: number): readonly Heartbeat[] {
    for (const [name, processes] of this.#processes) {
      const isForgotten = ({ heardMs }: Process): boolean => nowMs - heardMs > SILENCE_MEMORY_MS;
      const isGone = this.#groups.find(name) === undefined && processes.every(isForgotten);
      if (isGone) this.#processes.delete(name);
    }
    return this.#end('silent', (process) => nowMs - process.heardMs > timeoutOf(process));
  }

  /** Returns the brokers that had no other connection. */
  onDisconnected(connection: object): readonly Heartbeat[] {
    const users = this.#all().filter(({ connections }) => connections.delete(connection));
    const closed = users.filter(({ connections }) => connections.size === 0);
    return this.#end('disconnected', (process) => closed.includes(process));
  }

  of(brokerName: string): readonly Heartbeat[] {
    const alive = this.#registered(brokerName).filter(({ state }) => state === 'alive');
    return alive.map(({ heartbeat }) => heartbeat);
  }

  /** The last heartbeat of the broker, even if it is dead now. */
  lastOf(brokerName: string, brokerId: number): Heartbeat | undefined {
    const heartbeats = this.#registered(brokerName).map(({ heartbeat }) => heartbeat);
    return heartbeats.findLast((heartbeat) => heartbeat.brokerId === brokerId);
  }

  /** The master's last heartbeat, if it came when the set was too small to confirm any more. */
  lastOfStoppedMaster(group: BrokerGroup): Heartbeat | undefined {
    const { brokerName, syncStateSet, syncStateSetEpoch } = group;
    if (syncStateSet.length >= safetyOf(group).requiredCopies) return undefined;
    return this.#processes
      .get(brokerName)
      ?.find(
        ({ asMaster, heartbeat: { brokerId } }) =>
          syncStateSet.includes(brokerId) && asMaster?.setEpoch === syncStateSetEpoch,
      )?.asMaster?.heartbeat;
  }

  idsOf(brokerName: string): number[] {
    return this.of(brokerName).map(({ brokerId }) => brokerId);
  }

  /** The live brokers that have an id in the group. */
  membersOf({ brokerName, replicas }: BrokerGroup): readonly Heartbeat[] {
    return this.of(brokerName).filter(({ brokerId }) => replicas.has(brokerId));
  }

  /** Whether the process that was elected is alive. */
  hasMaster(group: BrokerGroup): boolean {
    return this.of(group.brokerName).some((broker) => isMasterOf(group, broker));
  }

  /**
   * Whether its connection closed, or it fell silent while another broker of its group was heard.
   * The silence of all brokers may be the fault of this controller.
   */
  isSurelyLost(brokerName: string, brokerId: number | undefined): boolean {
    const all = this.#registered(brokerName);
    const wasOtherHeard = ({ heardMs }: Process): boolean =>
      all.some(
        (other) =>
          other.state === 'alive' &&
          other.aliveSinceMs <= heardMs &&
          other.heardMs > heardMs + other.heartbeat.timeoutMs,
      );
    const lost = all.filter(({ heartbeat }) => heartbeat.brokerId === brokerId);
    return lost.some(
      (one) => one.state === 'disconnected' || (one.state === 'silent' && wasOtherHeard(one)),
    );
  }

  /** What starves one master may starve the next. Brokers that come back together count once. */
  #countSilence({ heartbeat, silenceMs, silences }: Process, nowMs: number): void {
    if (silences > 0 && nowMs - silenceMs < heartbeat.timeoutMs) return;
    for (const process of this.#processes.get(heartbeat.brokerName) ?? []) {
      process.silences = Math.max(process.silences, silences + 1);
      process.silenceMs = nowMs;
    }
    const timeoutMs = timeoutOf({ heartbeat, silences: silences + 1 });
    if (timeoutMs <= heartbeat.timeoutMs) return;
    const facts = { brokerName: heartbeat.brokerName, timeoutMs };
    this.#log?.warn('Brokers are late again and again: they get more time', facts);
  }

  #all(): Process[] {
    return [...this.#processes.values()].flat();
  }

  #registered(brokerName: string): Process[] {
    const replicas = this.#groups.find(brokerName)?.replicas;
    return (this.#processes.get(brokerName) ?? []).filter(({ heartbeat }) => {
      const replica = replicas?.get(heartbeat.brokerId);
      if (replica === undefined) return true;
      if (replica.startId !== undefined) return replica.startId === heartbeat.startId;
      return heartbeat.startId === undefined || heartbeat.address === replica.address;
    });
  }

  /** The last heartbeat of a process, even if it is not registered. */
  findProcess(process: ProcessName): Heartbeat | undefined {
    return this.#find(process)?.heartbeat;
  }

  #find({ brokerId, brokerName, startId }: ProcessName): Process | undefined {
    const processes = this.#processes.get(brokerName) ?? [];
    return processes.find(
      ({ heartbeat }) => heartbeat.brokerId === brokerId && heartbeat.startId === startId,
    );
  }

  /**
   * The new process replaces the dead ones of its id, and one at its own address. The registered one
   * stays, because this may be a late heartbeat of an earlier process.
   */
  #add(heartbeat: Heartbeat, nowMs: number): Process {
    const { address, brokerId, brokerName } = heartbeat;
    const all = this.#processes.get(brokerName) ?? [];
    const startId = this.#groups.find(brokerName)?.replicas.get(brokerId)?.startId ?? '';
    const mayRun = (it: Heartbeat): boolean => it.address !== address || it.startId === startId;
    const others = all.filter(
      ({ heartbeat: it, state }) => it.brokerId !== brokerId || (state === 'alive' && mayRun(it)),
    );
    const process: Process = {
      heartbeat,
      heardMs: nowMs,
      asMaster: all.find((one) => !others.includes(one) && one.asMaster)?.asMaster,
      aliveSinceMs: nowMs,
      connections: new Set(),
      state: 'alive',
      silences: 0,
      silenceMs: nowMs,
    };
    this.#processes.set(brokerName, [...others, process]);
    return process;
  }

  #end(state: Process['state'], hasEnded: (process: Process) => boolean): Heartbeat[] {
    const ended = this.#all().filter((process) => process.state === 'alive' && hasEnded(process));
    for (const process of ended) process.state = state;
    return ended.map(({ heartbeat }) => heartbeat);
  }
}

export function isMasterOf(group: BrokerGroup, { brokerId, startId }: Heartbeat): boolean {
  return brokerId === group.masterId && (safetyOf(group).masterStartId ?? startId) === startId;
}

/** One silence can happen to any broker. Each further one doubles the timeout. */
function timeoutOf({ heartbeat, silences }: Pick<Process, 'heartbeat' | 'silences'>): number {
  return heartbeat.timeoutMs * Math.min(TIMEOUT_FACTOR_MAX, 2 ** Math.max(0, silences - 1));
}
