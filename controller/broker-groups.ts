/**
 * The state machine that the controllers replicate: the replicas, the master and the SyncStateSet
 * of each broker group. Every controller applies the same commands in the same order, and so
 * reaches the same state.
 */
import { Failure } from '../protocol/mod.ts';
import { assert } from '../runtime/mod.ts';
import type { BrokerGroup, Command, Replica } from './commands.ts';
import { withEvents } from './election-history.ts';
import { masterNamedBy } from './migrations.ts';
import {
  alterSyncStateSet,
  countAddresses,
  laggingMaxOf,
  safetyOf,
  withConfirmOffset,
} from './safety.ts';

export const UNKNOWN_GROUP = 'Broker metadata is not existed';

/** The state of a group without replicas. Such a group is not stored. */
export const NO_GROUP: Omit<BrokerGroup, 'brokerName'> = {
  clusterName: '',
  nextBrokerId: 1,
  replicas: new Map(),
  masterId: undefined,
  masterEpoch: 0,
  syncStateSet: [],
  syncStateSetEpoch: 0,
};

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

  apply(command: Command): Outcome {
    const { brokerName, cause, kind } = command;
    const before = this.#groups.get(brokerName) ?? { brokerName, ...NO_GROUP };
    const after = CHANGES[kind](before, command as never);
    if (after instanceof Failure) return after;
    assertChange(before, after);
    const group = cause === undefined ? after : withEvents(before, after, cause);
    if (group.replicas.size === 0) this.#groups.delete(brokerName);
    else this.#groups.set(brokerName, group);
    return group;
  }

  save(): Buffer {
    const groups = this.all.map((group) => ({ ...group, replicas: [...group.replicas] }));
    return Buffer.from(JSON.stringify(groups));
  }

  load(data: Buffer): void {
    this.#groups.clear();
    for (const group of JSON.parse(data.toString()) as SavedGroup[]) {
      const replicas = new Map(group.replicas);
      this.#groups.set(group.brokerName, { ...NO_GROUP, ...group, replicas });
    }
  }
}

type SavedGroup = Omit<BrokerGroup, 'replicas'> & { readonly replicas: [number, Replica][] };

const CHANGES: { [K in Command['kind']]: (group: BrokerGroup, command: Command<K>) => Outcome } = {
  'alter-sync-state-set': alterSyncStateSet,

  'elect-master'(group, command) {
    const masterId = masterNamedBy(command, group);
    // If the controllers have lost their state, brokers may know a newer epoch than `group` has.
    const epochs = command.candidates.map(({ epoch }) => epoch);
    const masterEpoch = Math.max(group.masterEpoch, ...epochs) + 1;
    if (masterId === undefined) {
      if (command.brokerId !== undefined) return group;
      return endTerm(withConfirmOffset(group, command.confirmOffset), masterEpoch);
    }
    if (masterId === group.masterId && command.hasRestarted !== true) return group;
    const syncStateSetEpoch = group.syncStateSetEpoch + 1;
    const elected = { masterId, masterEpoch, syncStateSet: [masterId], syncStateSetEpoch };
    const safety = command.safety && { safety: { ...command.safety, syncStateSetEpoch } };
    return { ...group, ...elected, ...safety };
  },

  'apply-broker-id'(group, { clusterName, brokerName, brokerId, checkCode, earlierLog }) {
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
    return { ...group, ...(group.replicas.size === 0 && { clusterName }), replicas, nextBrokerId };
  },

  'register-broker'(group, { brokerName, brokerId, address, startId }) {
    const replica = group.replicas.get(brokerId);
    if (replica === undefined) {
      const problem = `Broker ${brokerId} of "${brokerName}" has no id yet`;
      const remedy = 'a broker of RocketMQ asks for one if its store has no file brokerIdentity';
      return new Failure('BrokerNotRegistered', `${problem}; ${remedy}`);
    }
    const registered = { ...replica, address, startId, isReplaced: undefined };
    return { ...group, replicas: new Map(group.replicas).set(brokerId, registered) };
  },

  'clean-brokers'(group, { brokerIds = [...group.replicas.keys()], alive, mayBeAlive }) {
    if (group.replicas.size === 0) return new Failure('InvalidBrokerCleaning', UNKNOWN_GROUP);
    const living = brokerIds.filter((id) => alive.includes(id));
    if (living.length > 0 && !mayBeAlive) {
      return new Failure('InvalidBrokerCleaning', `Brokers ${living.join(', ')} are alive`);
    }
    const replicas = without(group, brokerIds);
    const syncStateSet = group.syncStateSet.filter((id) => replicas.has(id));
    const masterId = syncStateSet.find((id) => id === group.masterId);
    // If the master is removed, end its term. Its replicas are fenced only when they see a new epoch.
    const mustFence = masterId !== group.masterId && laggingMaxOf(group) > 0;
    return { ...(mustFence ? endTerm(group) : group), replicas, masterId, syncStateSet };
  },
};

/** The replicas that stay. Each removed address also lowers the former size that their stores report. */
function without(group: BrokerGroup, removedIds: readonly number[]): Map<number, Replica> {
  const replicas = new Map([...group.replicas].filter(([id]) => !removedIds.includes(id)));
  const removed = countAddresses(group) - countAddresses({ ...group, replicas });
  for (const [id, { earlierLog, ...replica }] of replicas) {
    if (earlierLog?.groupSize === undefined) continue;
    const groupSize = Math.max(0, earlierLog.groupSize - removed);
    replicas.set(id, { ...replica, earlierLog: { ...earlierLog, groupSize } });
  }
  return replicas;
}

function endTerm(group: BrokerGroup, masterEpoch = group.masterEpoch + 1): BrokerGroup {
  if (group.masterId === undefined) return group;
  return { ...group, masterId: undefined, masterEpoch, lastMasterId: group.masterId };
}

function assertChange(before: BrokerGroup, group: BrokerGroup): void {
  const { masterEpoch, masterId, nextBrokerId, syncStateSet, syncStateSetEpoch } = group;
  const isNewMaster = masterId !== undefined && masterId !== before.masterId;
  assert(masterEpoch >= before.masterEpoch, 'a master epoch that does not fall');
  assert(!isNewMaster || masterEpoch > before.masterEpoch, 'one master in an epoch');
  assert(syncStateSetEpoch >= before.syncStateSetEpoch, 'a set epoch that does not fall');
  assert(!isNewMaster || syncStateSet.includes(masterId), 'a new master that is in sync');
  assert(nextBrokerId >= before.nextBrokerId, 'that no id is given twice');
  const { eligible } = safetyOf(group);
  assert(!syncStateSet.some((id) => !group.replicas.has(id)), 'only replicas in the set');
  assert(!eligible.some((id) => syncStateSet.includes(id)), 'eligible brokers outside the set');
}
