/**
 * The invariants of a broker group with controllers; they hold at every moment, under any fault.
 * They check the servers' own state, so they find a danger before a client sees it.
 */
import { commonEnd, type Epoch } from '../../../broker/mod.ts';
import { type BrokerGroup, completeReplicas, laggingMaxOf } from '../../../controller/mod.ts';

/** A broker's state. While it is down: its last state, without a role. */
export interface BrokerState {
  readonly name: string;
  /** Undefined while it is down. */
  readonly process: object | undefined;
  /** 0 before it has one. */
  readonly id: number;
  readonly isMaster: boolean;
  readonly epochs: readonly Epoch[];
  readonly writtenEnd: number;
  /** The confirm offset: consumers may see the log up to here. */
  readonly confirmOffset: number;
  /** All messages before this offset were acknowledged as safe. */
  readonly toldEnd: number;
  /** The log offset that each replica has reported, by its id. */
  readonly reported: ReadonlyMap<number, number>;
  /** The highest `writtenEnd` so far. */
  readonly writtenEndMax: number;
  /** The same process a moment ago. */
  readonly before: Pick<BrokerState, 'confirmOffset' | 'epochs'> | undefined;
}

export interface Moment {
  readonly brokers: readonly BrokerState[];
  /** As the controllers last agreed on it. */
  readonly group: BrokerGroup;
}

/** Each returns the broker that breaks the rule. */
export const brokerRules: Readonly<Record<string, (now: Moment) => BrokerState | undefined>> = {
  'two masters never have the same epoch': ({ brokers }) =>
    brokers.find((one) =>
      brokers.some((other) => {
        const areMasters = one !== other && one.isMaster && other.isMaster;
        return areMasters && one.epochs.at(-1)?.epoch === other.epochs.at(-1)?.epoch;
      }),
    ),

  'two brokers never have the same id': ({ brokers }) =>
    brokers.find((one) =>
      brokers.some((other) => one !== other && one.id !== 0 && one.id === other.id),
    ),

  'replicas in sync have every message that a sender was told is safe': (now) =>
    now.brokers.find((broker) => lacks(now, broker, broker.toldEnd)),

  'replicas in sync have every message that consumers may see': (now) =>
    now.brokers.find((broker) => lacks(now, broker, broker.confirmOffset)),

  'what consumers may see is written, and is never taken back': ({ brokers }) =>
    brokers.find(
      ({ before, confirmOffset, writtenEnd }) =>
        confirmOffset > writtenEnd || confirmOffset < (before?.confirmOffset ?? 0),
    ),

  'each epoch begins behind the one before it': ({ brokers }) =>
    brokers.find(({ before, epochs }) => {
      if (epochs === before?.epochs) return false;
      return epochs.some(({ epoch, start }, index) => {
        const last = epochs[index - 1];
        return last !== undefined && (last.epoch >= epoch || last.start >= start);
      });
    }),

  'no replica is believed to have more than it ever had': ({ brokers }) =>
    brokers.find(({ isMaster, reported }) => {
      const isWrong = ({ id, writtenEndMax }: BrokerState): boolean =>
        (reported.get(id) ?? 0) > writtenEndMax;
      return isMaster && brokers.some(isWrong);
    }),
};

/** Whether the master, or more replicas than elections allow for, lack a part of this broker's log. */
function lacks({ brokers, group }: Moment, broker: BrokerState, end: number): boolean {
  if (end === 0) return false;
  const ours = { epochs: broker.epochs, end: broker.writtenEnd };
  const lacking = brokers.filter(({ epochs, id, writtenEnd }) => {
    if (id === broker.id || !completeReplicas(group).includes(id)) return false;
    return (commonEnd(ours, { epochs, end: writtenEnd }) ?? 0) < end;
  });
  return lacking.length > laggingMaxOf(group) || lacking.some(({ id }) => id === group.masterId);
}

/** A controller's new state of the group, and its previous one. */
export interface Step {
  readonly group: BrokerGroup;
  readonly before: BrokerGroup | undefined;
  /** The first state with these epochs that any controller reached. */
  readonly same: BrokerGroup;
  /** The first master of this epoch. */
  readonly master: number | undefined;
}

/** Each returns whether the rule is kept. */
export const controllerRules: Readonly<Record<string, (step: Step) => boolean>> = {
  'an epoch has one master': ({ group, master }) =>
    group.masterId === undefined || group.masterId === master,

  'epochs never fall': ({ before, group }) =>
    before === undefined ||
    (group.masterEpoch >= before.masterEpoch &&
      group.syncStateSetEpoch >= before.syncStateSetEpoch),

  'the master is in sync': ({ group: { masterId, syncStateSet } }) =>
    masterId === undefined || syncStateSet.includes(masterId),

  'a new master was in sync': ({ before, group: { masterId, syncStateSetEpoch } }) => {
    // Several changes may come at once; then the SyncStateSet between them is unknown.
    const isNext = before !== undefined && before.syncStateSetEpoch + 1 === syncStateSetEpoch;
    const isNew = masterId !== undefined && masterId !== before?.masterId;
    if (!isNext || !isNew || before.masterEpoch === 0) return true;
    return before.safety?.isBlank === true || completeReplicas(before).includes(masterId);
  },

  'an id stays with its broker': ({ before, group }) =>
    [...(before?.replicas ?? [])].every(
      ([id, { checkCode }]) => group.replicas.get(id)?.checkCode === checkCode,
    ),

  'controllers with the same epochs know the same': ({ group, same }) =>
    JSON.stringify({ ...group, replicas: [...group.replicas] }) ===
    JSON.stringify({ ...same, replicas: [...same.replicas] }),
};
