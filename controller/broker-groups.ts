/**
 * The state machine that the controllers replicate: the replicas, the master and the SyncStateSet
 * of each broker group. Every controller applies the same commands in the same order, and so
 * reaches the same state.
 */
import { Failure } from '../protocol/mod.ts';
import { assert } from '../runtime/mod.ts';
import type {
  AlterSyncStateSet,
  ApplyBrokerId,
  BrokerGroup,
  Candidate,
  CleanBrokers,
  Command,
  ElectMaster,
  RegisterBroker,
  Replica,
} from './commands.ts';
import { withElection, withSetChange } from './election-history.ts';
import { safetyAfterChange, safetyOf } from './safety.ts';
import { findSyncStateSetRefusal, isSameSet } from './sync-state-set.ts';

/** The id that the first broker of a group gets. */
export const FIRST_ID = 1;
export const UNKNOWN_GROUP = 'Broker metadata is not existed';
export const NONE_ALIVE = 'No replica that is in sync is alive';

/** The group after a command, or the reason why the command was refused. */
export type Outcome = BrokerGroup | Failure;

export class BrokerGroups {
  readonly #groups = new Map<string, BrokerGroup>();

  find(brokerName: string): BrokerGroup | undefined {
    return this.#groups.get(brokerName);
  }

  get all(): readonly BrokerGroup[] {
    return [...this.#groups.values()];
  }

  /** Returns the group after the command; if the command removes the group, its last state. */
  apply(command: Command): Outcome {
    switch (command.kind) {
      case 'alter-sync-state-set':
        return this.#alterSyncStateSet(command);
      case 'elect-master':
        return this.#electMaster(command);
      case 'apply-broker-id':
        return this.#applyBrokerId(command);
      case 'register-broker':
        return this.#registerBroker(command);
      case 'clean-brokers':
        return this.#cleanBrokers(command);
    }
  }

  save(): Buffer {
    const groups = this.all.map((group) => ({ ...group, replicas: [...group.replicas] }));
    return Buffer.from(JSON.stringify(groups));
  }

  load(data: Buffer): void {
    this.#groups.clear();
    for (const group of JSON.parse(data.toString()) as SavedGroup[]) {
      const replicas = new Map(group.replicas);
      this.#groups.set(group.brokerName, { masterId: undefined, ...group, replicas });
    }
  }

  #put(group: BrokerGroup): BrokerGroup {
    const { masterEpoch, masterId, nextBrokerId, syncStateSet, syncStateSetEpoch } = group;
    const before = this.#groups.get(group.brokerName) ?? group;
    const isNewMaster = masterId !== undefined && masterId !== before.masterId;
    assert(masterEpoch >= before.masterEpoch, 'a master epoch that does not fall');
    assert(!isNewMaster || masterEpoch > before.masterEpoch, 'one master in an epoch');
    assert(syncStateSetEpoch >= before.syncStateSetEpoch, 'a set epoch that does not fall');
    assert(!isNewMaster || syncStateSet.includes(masterId), 'a new master that is in sync');
    assert(nextBrokerId >= before.nextBrokerId, 'that no id is given twice');
    const { eligible } = safetyOf(group);
    assert(!syncStateSet.some((id) => !group.replicas.has(id)), 'only replicas in the set');
    assert(!eligible.some((id) => syncStateSet.includes(id)), 'eligible brokers outside the set');
    this.#groups.set(group.brokerName, group);
    return group;
  }

  #alterSyncStateSet(command: AlterSyncStateSet): Outcome {
    const group = this.#groups.get(command.brokerName);
    if (group === undefined) return new Failure('AlterSyncStateSetFailed', UNKNOWN_GROUP);
    const refusal = findSyncStateSetRefusal(group, command);
    if (refusal !== undefined) return refusal;
    const { syncStateSet, requiredCopies = 0 } = command;
    // Version 0.1 refuses the same set, so its epoch must not change.
    const syncStateSetEpoch = group.syncStateSetEpoch + Number(!isSameSet(group, syncStateSet));
    const safety = { ...safetyAfterChange(group, syncStateSet, requiredCopies), syncStateSetEpoch };
    const changed = { ...group, syncStateSet, syncStateSetEpoch, safety };
    return this.#put(withSetChange(group, changed, command.cause));
  }

  #electMaster(command: ElectMaster): Outcome {
    const group = this.#groups.get(command.brokerName);
    if (group === undefined) return new Failure('BrokerNotRegistered', UNKNOWN_GROUP);
    const masterId = masterNamedBy(command, group);
    const stays = masterId !== undefined && masterId === group.masterId;
    if (stays && command.hasRestarted !== true) return masterStays(group);
    // Brokers may know newer epochs than controllers that have lost their state.
    const epochs = command.candidates.map(({ epoch }) => epoch);
    const masterEpoch = Math.max(group.masterEpoch, ...epochs) + 1;
    if (masterId !== undefined) {
      const syncStateSetEpoch = group.syncStateSetEpoch + 1;
      const elected = { masterId, masterEpoch, syncStateSet: [masterId], syncStateSetEpoch };
      const safety = command.safety && { safety: { ...command.safety, syncStateSetEpoch } };
      return this.#put(withElection(group, { ...group, ...elected, ...safety }, command.cause));
    }
    if (command.brokerId !== undefined) return new Failure('ElectMasterFailed', NONE_ALIVE);
    const { masterId: lastMasterId } = group;
    if (lastMasterId !== undefined) {
      const ended = { ...group, masterId, masterEpoch, lastMasterId };
      this.#put(withElection(group, ended, command.cause));
    }
    return new Failure('MasterNotAvailable', NONE_ALIVE);
  }

  #applyBrokerId(command: ApplyBrokerId): Outcome {
    const { clusterName, brokerName, brokerId, checkCode, earlierLog } = command;
    const group = this.#groups.get(brokerName) ?? newGroup(clusterName, brokerName);
    const holder = group.replicas.get(brokerId);
    if (holder?.checkCode === checkCode) return group;
    if (holder !== undefined) {
      return new Failure('BrokerIdInvalid', `Broker id ${brokerId} of "${brokerName}" is taken`);
    }
    const [address = ''] = checkCode.split(';');
    const replicas = new Map(group.replicas);
    for (const [id, other] of group.replicas) {
      if (other.address === address) replicas.set(id, { ...other, isReplaced: true });
    }
    replicas.set(brokerId, { address, checkCode, earlierLog });
    const nextBrokerId = Math.max(group.nextBrokerId, brokerId + 1);
    return this.#put({ ...group, replicas, nextBrokerId });
  }

  #registerBroker({ brokerName, brokerId, address, startId }: RegisterBroker): Outcome {
    const group = this.#groups.get(brokerName);
    const replica = group?.replicas.get(brokerId);
    if (group === undefined || replica === undefined) {
      const problem = `Broker ${brokerId} of "${brokerName}" has no id yet`;
      const remedy = 'a broker of RocketMQ asks for one if its store has no file brokerIdentity';
      return new Failure('BrokerNotRegistered', `${problem}; ${remedy}`);
    }
    const registered = { ...replica, address, startId, isReplaced: undefined };
    const replicas = new Map(group.replicas).set(brokerId, registered);
    return this.#put({ ...group, replicas });
  }

  #cleanBrokers({ brokerName, brokerIds, alive, mayBeAlive }: CleanBrokers): Outcome {
    const group = this.#groups.get(brokerName);
    if (group === undefined) return new Failure('InvalidBrokerCleaning', UNKNOWN_GROUP);
    const living = (brokerIds ?? [...group.replicas.keys()]).filter((id) => alive.includes(id));
    if (living.length > 0 && !mayBeAlive) {
      return new Failure('InvalidBrokerCleaning', `Brokers ${living.join(', ')} are alive`);
    }
    const isLeft = (id: number): boolean => brokerIds?.includes(id) === false;
    const left = [...group.replicas].filter(([id]) => isLeft(id));
    if (left.length === 0) {
      this.#groups.delete(brokerName);
      return group;
    }
    return this.#put({
      ...group,
      replicas: new Map(left),
      masterId: group.masterId !== undefined && isLeft(group.masterId) ? group.masterId : undefined,
      syncStateSet: group.syncStateSet.filter(isLeft),
    });
  }
}

type SavedGroup = Omit<BrokerGroup, 'replicas' | 'masterId'> & {
  readonly masterId?: number;
  readonly replicas: readonly (readonly [number, Replica])[];
};

export function masterStays({ masterId }: BrokerGroup): Failure {
  return new Failure('MasterStillExists', `Broker ${masterId} is the master and alive`);
}

/** The best first: the newest epoch, the longest log, the lowest priority number. */
export function byProgress(one: Candidate, other: Candidate): number {
  return (
    other.epoch - one.epoch ||
    other.maxOffset - one.maxOffset ||
    one.priority - other.priority ||
    one.brokerId - other.brokerId
  );
}

/**
 * The master that a command names. Commands of version 0.1, which Raft logs still have, list all live
 * brokers instead. Then members of the SyncStateSet come first, and the present master may stay.
 */
function masterNamedBy(command: ElectMaster, group: BrokerGroup): number | undefined {
  const { brokerId, candidates, hasRestarted = false, isDesignated, mayBeUnclean } = command;
  const { masterId, syncStateSet } = group;
  const [isNew, all] = [group.masterEpoch === 0, [...group.replicas.keys()]];
  const alive = candidates.toSorted(byProgress).map((candidate) => candidate.brokerId);
  const only = (wanted: number | undefined): number[] => alive.filter((id) => id === wanted);
  const others = alive.filter((id) => id !== masterId);
  const ranked = hasRestarted ? [...others, masterId] : [...only(masterId), ...others];
  const firstIn = (pool: readonly (number | undefined)[]): number | undefined =>
    (isDesignated ? only(brokerId) : ranked).find((id) => pool.includes(id));
  // The first broker of a group asks before its first heartbeat has arrived.
  const asker = all.find((id) => isNew && id === brokerId);
  return firstIn(syncStateSet) ?? firstIn(isNew || mayBeUnclean ? all : []) ?? asker;
}

function newGroup(clusterName: string, brokerName: string): BrokerGroup {
  return {
    clusterName,
    brokerName,
    nextBrokerId: FIRST_ID,
    replicas: new Map(),
    masterId: undefined,
    masterEpoch: 0,
    syncStateSet: [],
    syncStateSetEpoch: 0,
  };
}
