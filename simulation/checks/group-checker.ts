/** Checks the invariants of a broker group after every event of a simulation. */
import { createHash } from 'node:crypto';
import type { Broker } from '../../broker/mod.ts';
import { type BrokerGroup, type Controller, completeReplicas } from '../../controller/mod.ts';
import type { Host } from '../host.ts';
import { type BrokerState, brokerRules, controllerRules } from './group-invariants.ts';

/** A host and its server, while that server runs. */
class Member<T> {
  readonly host: Host;
  #server: T | undefined;
  #startNumber = 0;

  constructor(host: Host) {
    this.host = host;
  }

  get server(): T | undefined {
    const isSame = this.host.isRunning && this.host.lives === this.#startNumber;
    return isSame ? this.#server : undefined;
  }

  readonly take = (server: T): void => {
    this.#server = server;
    this.#startNumber = this.host.lives;
  };
}

const withoutProcess = {
  process: undefined,
  isMaster: false,
  toldEnd: 0,
  confirmOffset: 0,
  before: undefined,
} as const;

const changing = ['id', 'isMaster', 'epochs', 'writtenEnd', 'confirmOffset', 'toldEnd'] as const;
const none: ReadonlyMap<number, number> = new Map();

const rulesOfBrokers = Object.entries(brokerRules);
const rulesOfControllers = Object.entries(controllerRules);

export class GroupChecker {
  readonly #groupName: string;
  readonly #brokers: Member<Broker>[] = [];
  readonly #controllers: Member<Controller>[] = [];
  /** Broken rules, each with the server that broke it first. */
  readonly #broken = new Map<string, string>();
  #brokerStates: readonly (BrokerState | undefined)[] = [];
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

  constructor(groupName: string) {
    this.#groupName = groupName;
  }

  get broken(): readonly string[] {
    return [...this.#broken].map(([rule, server]) => `${server} breaks a rule: ${rule}`);
  }

  /** How often the group reached states that no log line shows. */
  get states(): ReadonlyMap<string, number> {
    const groups = [...this.#byEpochs.values()];
    const withSet = (size: number): number =>
      groups.filter(({ syncStateSet }) => syncStateSet.length === size).length;
    return new Map([
      ['masters elected', this.#masters.size],
      ['no replica that could be elected', groups.filter((group) => !group.masterId).length],
      ['one broker in sync', withSet(1)],
      ['two brokers in sync', withSet(2)],
      ['three brokers in sync', withSet(3)],
      ['two masters at once', Number(this.#mastersMax > 1)],
    ]);
  }

  /** Returns a callback for each broker that starts on `host`. */
  broker(host: Host): (broker: Broker) => void {
    const seat = new Member<Broker>(host);
    this.#brokers.push(seat);
    return seat.take;
  }

  /** Returns a callback for each controller that starts on `host`. */
  controller(host: Host): (controller: Controller) => void {
    const seat = new Member<Controller>(host);
    this.#controllers.push(seat);
    return seat.take;
  }

  check(): void {
    for (const { host, server } of this.#controllers) {
      const group = server?.groups.find(this.#groupName);
      if (group === undefined) this.#known.delete(host);
      else if (group !== this.#known.get(host)) this.#onChange(host, group);
    }
    const group = this.#group;
    if (group === undefined) return;
    const last = this.#brokerStates;
    this.#brokerStates = this.#brokers.map((seat, index) => stateOf(seat, last[index]));
    const isSame = this.#brokerStates.every((state, index) => state === last[index]);
    if (isSame && group === this.#checkedGroup) return;
    this.#checkedGroup = group;
    const brokers = this.#brokerStates.filter((state) => state !== undefined);
    const masters = brokers.filter(({ isMaster }) => isMaster).length;
    this.#mastersMax = Math.max(this.#mastersMax, masters);
    for (const [rule, findCulprit] of rulesOfBrokers) {
      const culprit = findCulprit({ brokers, group });
      if (culprit !== undefined) this.#note(rule, culprit.name);
    }
  }

  /** Whether all brokers run, and have the same bytes and epochs. */
  haveSameLog(): boolean {
    const logs = this.#brokers.map(({ server }) => server && logOf(server));
    return logs.every((log) => log !== undefined && log === logs[0]);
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
      if (!isKept({ group, before, same, master })) this.#note(rule, host.name);
    }
    if (isNewer(group, this.#group)) this.#group = group;
  }

  #note(rule: string, culprit: string): void {
    if (!this.#broken.has(rule)) this.#broken.set(rule, culprit);
  }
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
function stateOf({ host, server }: Member<Broker>, last?: BrokerState): BrokerState | undefined {
  if (server === undefined) {
    return last?.process === undefined ? last : { ...last, ...withoutProcess };
  }
  const before = last?.process === server ? last : undefined;
  const known = knownBy(server);
  const state = {
    ...known,
    name: host.name,
    writtenEndMax: Math.max(last?.writtenEndMax ?? 0, known.writtenEnd),
    before: before && { confirmOffset: before.confirmOffset, epochs: before.epochs },
  };
  return before && changing.every((key) => before[key] === state[key]) ? before : state;
}

function knownBy(server: Broker) {
  const { replication, role, store } = server;
  const { isMaster } = role;
  const { acknowledgedEnd, epochs } = replication;
  return {
    process: server,
    id: replication.ownId,
    isMaster,
    epochs: epochs.all,
    writtenEnd: store.writtenEnd,
    confirmOffset: store.confirmOffset,
    // A new master only assumes that its whole log was acknowledged.
    toldEnd: isMaster && acknowledgedEnd > (epochs.last?.start ?? 0) ? acknowledgedEnd : 0,
    reported: isMaster ? replication.replicas.ends() : none,
  };
}

/** Bytes after the last record of a file have no meaning and may differ. */
function logOf(server: Broker): string {
  const { rawLog } = server.store;
  const hash = createHash('sha1').update(JSON.stringify(server.replication.epochs.all));
  for (const file of rawLog.fileStarts) {
    const last = rawLog.recordStarts(file).at(-1);
    if (last === undefined) continue;
    const lent = rawLog.lend(file, rawLog.recordEnd(last) - file);
    for (const bytes of lent.buffers) hash.update(bytes);
    lent.giveBack();
  }
  return hash.digest('hex');
}
