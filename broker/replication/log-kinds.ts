/** The rules that differ between replication modes: how to compare logs, and which records to keep. */
import { type Address, DiskError } from '../../runtime/mod.ts';
import type { AppendStore, LogStore } from '../../store/mod.ts';
import {
  askForHistory,
  findCommonEnd,
  hasOtherStart,
  type Readers,
} from './comparison/log-comparison.ts';
import {
  type FitRules,
  findAcknowledged,
  findConfirmed,
  type MasterLog,
} from './comparison/log-fit.ts';
import { type Epoch, PLAIN_EPOCH } from './epochs.ts';
import { Protocol } from './protocols.ts';
import type { ReplicaState } from './state/replica-state.ts';

export interface LogKind extends FitRules {
  compare(readers: Readers, master: Address, ownEpochs: readonly number[]): Promise<MasterLog>;
  /** Called when this log has become a prefix of the master's log. */
  noteFitted(state: ReplicaState, store: LogStore & AppendStore, master: MasterLog): void;
  /** The epoch of the record at `offset`. The same epoch at the same offset means the same record. */
  epochAt(state: ReplicaState, offset: number): Epoch | undefined;
  /** Returns the offset at which a new master's epoch begins. Throws `DiskError`. */
  beginEpoch(
    state: ReplicaState,
    store: LogStore & AppendStore,
    epoch: number,
    copies: number,
  ): number;
}

const CONFLICT =
  'The master lacks confirmed messages of this broker, which keeps them and does not follow';
const RAFT_CONFLICT = `${CONFLICT}. To go on with them, remove the stores of the other brokers; to give them up, remove this store`;

export const LOG_KINDS: Record<'configured' | 'controllers' | 'dledger', LogKind> = {
  configured: {
    areTerms: false,
    findPromise: findAcknowledged,
    lacksPromised:
      'The master lacks messages that may have been acknowledged: make this slave the master. To give these messages up, remove this store',
    nothingShared:
      'This slave has other messages than its master: make it the master if the master has a new disk, or else replace the wrong store by an empty one. Keep the old one, which may be the only record of acknowledged messages',
    protocol: new Protocol({ hasEpochs: false }),
    compare: async (readers, master) => ({ sharedEnd: await findCommonEnd(readers, master) }),
    noteFitted(state, _, { isSync }) {
      const origin = isSync === true ? 'sync' : 'async';
      state.note({ origin, lack: undefined, promotedAt: undefined, acknowledgedEnd: undefined });
      state.noteExit();
    },
    epochAt: () => undefined,
    beginEpoch: (_, store) => store.writtenEnd,
  },
  controllers: {
    areTerms: false,
    findPromise: findConfirmed,
    lacksPromised: `${CONFLICT}: see \`gantry admin broker force-election\``,
    nothingShared:
      "The master's log and ours have nothing in common: to keep ours, use `gantry admin broker force-election --to` this broker; otherwise give it an empty store. Keep the old one, which may be the only record of acknowledged messages",
    protocol: new Protocol({ hasEpochs: true }),
    async compare(readers, master, epochs) {
      if (epochs.length === 0) return { sharedEnd: await findCommonEnd(readers, master) };
      const isOther = await hasOtherStart(readers, master);
      const history = await askForHistory(readers, master);
      const hasCommon = history.epochs.some(({ epoch }) => epochs.includes(epoch));
      if (isOther || hasCommon) return { history, hasOtherStart: isOther };
      // Compare records: if both brokers were once configured masters, they may share no epoch.
      const sharedEnd = await findCommonEnd(readers, master);
      return sharedEnd === undefined ? { history } : { sharedEnd };
    },
    noteFitted(state, store, { history }) {
      state.epochs.cutAt(history === undefined ? 0 : store.writtenEnd);
      noteInGroup(state, store);
    },
    epochAt: ({ epochs, exitOffset }, at) => (at < exitOffset ? epochs.at(at) : undefined),
    beginEpoch(state, { minOffset, writtenEnd }, epoch, copies) {
      if (copies > 1) state.keepFormerRank(epoch);
      // The new epoch also covers the records that were written outside the group.
      return state.epochs.last === undefined ? minOffset : Math.min(writtenEnd, state.exitOffset);
    },
  },
  dledger: {
    areTerms: true,
    // Raft never removes confirmed records. A conflict means that the group lost most of its disks.
    findPromise: (offset, own) =>
      offset < own.confirmOffset && own.hasMessagesFrom(offset) ? RAFT_CONFLICT : undefined,
    lacksPromised: RAFT_CONFLICT,
    nothingShared: RAFT_CONFLICT,
    protocol: new Protocol({ hasEpochs: true }),
    async compare(readers, master, epochs) {
      const terms = epochs.filter((epoch) => epoch !== PLAIN_EPOCH);
      const history = await askForHistory(readers, master);
      const hasCommon = history.epochs.some(({ epoch }) => terms.includes(epoch));
      // If all epochs of a log are Raft terms, comparing the terms is enough.
      if (hasCommon || (terms.length > 0 && terms.length === epochs.length)) return { history };
      return { sharedEnd: await findCommonEnd(readers, master) };
    },
    noteFitted(state, store, { history }) {
      // Read the terms again: truncation may have removed non-DLedger records that hid earlier terms.
      if (history === undefined) state.epochs.adoptTerms(store);
      else state.epochs.cutAt(store.writtenEnd);
      noteInGroup(state, store);
    },
    epochAt({ epochs }, offset) {
      const found = epochs.at(offset);
      // The term alone identifies the record. Brokers may not know where their first term began.
      return found && { ...found, start: 0 };
    },
    beginEpoch(_, store, term) {
      store.write();
      const start = store.rawLog.beginTerm(term);
      store.write();
      if (store.writtenEnd === start) return start;
      throw new DiskError('NoSpace', `Cannot begin term ${term}: the log is not written`);
    },
  },
};

function noteInGroup(state: ReplicaState, store: LogStore & AppendStore): void {
  state.epochs.shorten(store.minOffset);
  if (state.saved.exit ?? state.saved.lone) state.save({ exit: undefined, lone: undefined });
}
