/** Checks the invariants of a broker group with controllers after every event of a simulation. */
import { createHash } from 'node:crypto';
import type { Broker } from '../../../broker/mod.ts';
import { type BrokerGroup, completeReplicas } from '../../../controller/mod.ts';
import { Violation } from '../checks/violation.ts';
import type { Host } from '../host.ts';
import { type Cluster, GROUP } from './cluster.ts';
import { type BrokerState, brokerRules, controllerRules } from './group-invariants.ts';

const withoutProcess = {
  process: undefined,
  isMaster: false,
  toldEnd: 0,
  confirmOffset: 0,
  before: undefined,
} as const;

const none: ReadonlyMap<number, number> = new Map();
const rulesOfBrokers = Object.entries(brokerRules);
const rulesOfControllers = Object.entries(controllerRules);

export class GroupChecker {
  readonly #cluster: Cluster;
  readonly #brokerStates = new Map<Host, BrokerState>();
  #mastersMax = 0;
  /** What each controller knows. */
  readonly #known = new Map<Host, BrokerGroup>();
  /** The first state with the same epochs that any controller reached. */
  readonly #byEpochs = new Map<string, BrokerGroup>();
  /** By epoch. */
  readonly #masters = new Map<number, number>();
  /** As the controllers last agreed on it. */
  #group: BrokerGroup | undefined;
  #checkedGroup: BrokerGroup | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The states that the group has reached, and that no log line shows. */
  get states(): string[] {
    const groups = [...this.#byEpochs.values()];
    return [
      ...groups.map(({ syncStateSet }) => `${syncStateSet.length} in sync`),
      ...(groups.some((group) => group.masterEpoch > 0 && !group.masterId) ? ['no master'] : []),
      `${this.#mastersMax} masters at once`,
    ];
  }

  /** Throws a `Violation`. */
  check(): void {
    const cluster = this.#cluster;
    for (const host of cluster.controllers) {
      const group = cluster.controllerOn(host)?.groups.find(GROUP);
      if (group === undefined) this.#known.delete(host);
      else if (group !== this.#known.get(host)) this.#onChange(host, group);
    }
    const group = this.#group;
    if (group === undefined) return;
    let hasChanged = group !== this.#checkedGroup;
    for (const host of cluster.machines) {
      const last = this.#brokerStates.get(host);
      const state = stateOf(host, cluster.brokerOn(host), last);
      if (state === undefined || state === last) continue;
      this.#brokerStates.set(host, state);
      hasChanged = true;
    }
    if (hasChanged) this.#checkBrokers(group);
  }

  /** All brokers must run. Compares the files that all have, up to what all have confirmed. */
  requireSameLog(): void {
    const brokers = this.#cluster.brokers.map((host) => this.#cluster.brokerOn(host) as Broker);
    const start = Math.max(...brokers.map(({ store }) => store.rawLog.fileStarts[0] ?? 0));
    const end = Math.min(...brokers.map(({ store }) => store.confirmOffset));
    const logs = new Set(brokers.map((broker) => hashLog(broker, start, end)));
    if (logs.size > 1) throw new Violation(`the logs differ between ${start} and ${end}`);
  }

  #onChange(host: Host, group: BrokerGroup): void {
    const before = this.#known.get(host);
    this.#known.set(host, group);
    const { masterEpoch, masterId, replicas, safety, syncStateSetEpoch } = group;
    // A registration, and an announcement of the master, change the state but no epoch.
    const starts = Array.from(replicas.values(), ({ startId }) => startId);
    const announced = [safety?.requiredCopies, safety?.laggingMax, safety?.eligible.length];
    const epochs = [masterEpoch, syncStateSetEpoch, ...starts, ...announced].join(' ');
    const same = this.#byEpochs.get(epochs) ?? group;
    this.#byEpochs.set(epochs, same);
    const master = this.#masters.get(masterEpoch) ?? masterId;
    if (master !== undefined) this.#masters.set(masterEpoch, master);
    for (const [rule, isKept] of rulesOfControllers) {
      if (!isKept({ group, before, same, master })) throw brokenRule(rule, host);
    }
    if (isNewer(group, this.#group)) this.#group = group;
  }

  #checkBrokers(group: BrokerGroup): void {
    this.#checkedGroup = group;
    const brokers = [...this.#brokerStates.values()];
    const masters = brokers.filter(({ isMaster }) => isMaster).length;
    this.#mastersMax = Math.max(this.#mastersMax, masters);
    for (const [rule, findCulprit] of rulesOfBrokers) {
      const culprit = findCulprit({ brokers, group });
      if (culprit !== undefined) throw brokenRule(rule, culprit);
    }
  }
}

function brokenRule(rule: string, { name }: { readonly name: string }): Violation {
  return new Violation(`${name} breaks a rule: ${rule}`);
}

function isNewer(group: BrokerGroup, than: BrokerGroup | undefined): boolean {
  if (than === undefined || group.masterEpoch > than.masterEpoch) return true;
  if (group.masterEpoch < than.masterEpoch) return false;
  const steps = group.syncStateSetEpoch - than.syncStateSetEpoch;
  // Within an epoch of the set, brokers only stop being eligible.
  return (
    steps > 0 || (steps === 0 && completeReplicas(group).length <= completeReplicas(than).length)
  );
}

/** `last` is the previous state; it is returned if nothing has changed. */
function stateOf(host: Host, server?: Broker, last?: BrokerState): BrokerState | undefined {
  if (server === undefined) {
    return last?.process === undefined ? last : { ...last, ...withoutProcess };
  }
  const before = last?.process === server ? last : undefined;
  if (before !== undefined && isCurrent(before, server)) return before;
  const { replication, role, store } = server;
  return {
    name: host.name,
    process: server,
    id: replication.ownId,
    isMaster: role.isMaster,
    epochs: replication.epochs.all,
    writtenEnd: store.writtenEnd,
    confirmOffset: store.confirmOffset,
    toldEnd: toldEndOf(server),
    reported: role.isMaster ? replication.replicas.ends() : none,
    writtenEndMax: Math.max(last?.writtenEndMax ?? 0, store.writtenEnd),
    before: before && { confirmOffset: before.confirmOffset, epochs: before.epochs },
  };
}

function isCurrent(state: BrokerState, server: Broker): boolean {
  const { replication, role, store } = server;
  return (
    state.writtenEnd === store.writtenEnd &&
    state.confirmOffset === store.confirmOffset &&
    state.id === replication.ownId &&
    state.isMaster === role.isMaster &&
    state.epochs === replication.epochs.all &&
    state.toldEnd === toldEndOf(server)
  );
}

/** A new master only assumes that its whole log was acknowledged. */
function toldEndOf({ replication: { acknowledgedEnd, epochs }, role }: Broker): number {
  return role.isMaster && acknowledgedEnd > (epochs.last?.start ?? 0) ? acknowledgedEnd : 0;
}

/** Bytes after the last record of a file have no meaning and may differ. */
function hashLog({ replication, store: { rawLog } }: Broker, start: number, end: number): string {
  const hash = createHash('sha1');
  for (const file of rawLog.fileStarts.filter((it) => it >= start)) {
    const starts = rawLog.recordStarts(file).filter((it) => it < end);
    const last = starts.at(-1);
    if (last === undefined) continue;
    hash.update(starts.map((it) => replication.epochs.at(it)?.epoch).join());
    const lent = rawLog.lend(file, rawLog.recordEnd(last) - file);
    for (const bytes of lent.buffers) hash.update(bytes);
    lent.giveBack();
  }
  return hash.digest('hex');
}
