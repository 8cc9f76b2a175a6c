/** Handles replication requests from the other brokers of the group, controllers and administrators. */
import {
  compactedOffer,
  epochCache,
  firstEpochOf,
  generationOf,
  haRuntimeInfo,
} from '../../protocol/bodies/mod.ts';
import {
  ANY_EPOCH,
  type brokerRequests,
  type Command,
  Failure,
  type RequestHeader,
} from '../../protocol/mod.ts';
import { formatAddress } from '../../runtime/mod.ts';
import type { Prepared } from './comparison/log-fit.ts';
import { findTimeAt } from './comparison/own-log.ts';
import type { Replica } from './driver.ts';
import type { GroupHandlers } from './elections.ts';
import { withoutAnswer } from './other-members.ts';
import { describeMissed } from './site-state.ts';

const SHARED_OPTIONS = ['brokerName', 'mappedFileSizeCommitLog', 'timerPrecisionMs'] as const;

export interface CopyParts {
  readonly prepareCopy: () => Promise<unknown>;
  readonly securedStore: { readonly isSecured: boolean };
  /** Whether a broker signed the request. With `accessLogOnly`, unsigned requests get here too. */
  readonly isFromBroker: (command: Command) => boolean;
}

export function copyHandlers(
  replica: Replica,
  { isFromBroker, prepareCopy, securedStore }: CopyParts,
): GroupHandlers {
  const { address, config, core, store } = replica;
  const ofMaster = {
    masterAddress: formatAddress(address),
    masterHaAddress: formatAddress({ host: address.host, port: config.haListenPort }),
    masterFlushOffset: store.writtenEnd,
  };
  return {
    // Only a leading broker offers its log, and only to a slave. Slaves send no `masterHaAddress`.
    EXCHANGE_BROKER_HA_INFO: ({ header }) => {
      requireOwnGroup(config, header.brokerName);
      const offersLog = replica.driver.isLeading && header.masterHaAddress === undefined;
      return { header: offersLog ? ofMaster : {} };
    },

    PREPARE_REPLICA: async ({ command, connection, header }) => {
      if (!replica.driver.isLeading) refuse('Cannot prepare a replica: this broker is a slave');
      requireSameOptions(replica, header);
      connection.isReplica = true;
      const isBroker = isFromBroker(command);
      if (isBroker) replica.driver.replicas.noteVersion(connection.remote, !header.derivesKeys);
      store.rawLog.noteCopies();
      const source = core.isAtStandby
        ? await prepareAtStandby(replica, header)
        : await prepareAtMaster(replica, prepareCopy, header);
      const { isSync, mayLackTail = false, startMs } = replica.elections;
      const log = {
        minOffset: store.minOffset,
        isSecured: securedStore.isSecured || undefined,
        hasCompacted: store.compaction.isUsed || undefined,
        logGeneration: generationOf(replica.epochs.last?.epoch ?? 0) || undefined,
        ...describeSite(replica, header),
        ...describeMissed(replica.state),
      };
      const offer = header.isOtherSite ? {} : replica.driver.replicas.offer(isBroker);
      return { header: { ...log, isSync, mayLackTail, startMs, ...offer, ...source } };
    },

    COPY_COMPACTED: async ({ header: { topic, queueId = 0, offset = 0 } }) => {
      const { compactedTransfer: transfer, minOffset } = store;
      if (topic === undefined) {
        const offer =
          transfer.offer(minOffset) ??
          refuse('Cannot copy compacted topics: a queue is being repaired');
        return { body: compactedOffer.encode(offer) };
      }
      const body = await transfer.read(topic, queueId, offset);
      const reason = 'it is not compacted, or is being repaired';
      return { body: body ?? refuse(`Cannot copy queue ${queueId} of ${topic}: ${reason}`) };
    },

    COPY_LOG_RECORD: ({ header: { epoch, epochStart, offset } }) => {
      const own = replica.logKind.epochAt(replica.state, offset) ?? { epoch: -1, start: -1 };
      const isSame = epoch === ANY_EPOCH || (own.epoch === epoch && own.start === epochStart);
      return { body: (isSame ? store.rawLog.copyForRepair(offset) : undefined) ?? Buffer.alloc(0) };
    },
  };
}

type Wanted = RequestHeader<typeof brokerRequests, 'PREPARE_REPLICA'>;

async function prepareAtMaster(
  { core, journal }: Replica,
  prepareCopy: CopyParts['prepareCopy'],
  { isOtherSite = false, needsSnapshot }: Wanted,
): Promise<Prepared> {
  if (core.isFeeding) return { isFeeding: true };
  if (!needsSnapshot && journal().isOn) return {};
  const [snapshot] = await Promise.all([journal().writeSnapshot(), prepareCopy()]);
  // Wait until no election can truncate the snapshot. A standby's replicas would miss a truncation.
  if (isOtherSite && snapshot !== undefined) await journal().safe();
  return { ...snapshot };
}

/** A standby cannot write a snapshot, so it must ask the primary to write one. */
async function prepareAtStandby({ follower, store }: Replica, wanted: Wanted): Promise<Prepared> {
  const isFed = follower.master !== undefined && follower.answer.isStandby !== true;
  const requireLog = (): void => {
    if (store.writtenEnd === 0) refuse('Cannot prepare a replica: this standby has no log yet');
  };
  requireLog();
  if (!isFed || wanted.isOtherSite === true) return { isStandby: true, isFeeding: true };
  const answer = wanted.needsSnapshot
    ? await follower.askForSnapshot().catch(withoutAnswer)
    : undefined;
  requireLog();
  return {
    isStandby: true,
    isCopying: follower.link !== undefined,
    snapshotOffset: answer?.snapshotOffset,
    snapshotEnd: answer?.snapshotEnd,
  };
}

/** Tells a replica which losses were accepted. Controllers know only the losses of their own site. */
function describeSite(replica: Replica, { isOtherSite = false }: Wanted): Prepared {
  const { core, epochs, follower, state, store } = replica;
  const { generation } = state.saved;
  if (generation === undefined && !isOtherSite) return {};
  const cutOffset = core.isAtStandby && !isOtherSite ? follower.cutOffset : undefined;
  const lastEpoch = cutOffset === undefined ? (epochs.last?.epoch ?? 0) : core.epoch;
  const isCopy = isOtherSite || generationOf(lastEpoch) !== generation || cutOffset !== undefined;
  const lossEpoch = isCopy ? lastEpoch : firstEpochOf(generationOf(lastEpoch));
  return { generation, lossEpoch, cutOffset, minOffsetMs: findTimeAt(store, store.minOffset) };
}

/** `mayBeForged` says whether a request lacks the identity of a server, although servers have one. */
export function roleHandlers(
  replica: Replica,
  mayBeForged: (command: Command) => boolean,
): GroupHandlers {
  const { config, elections, epochs, role, store } = replica;
  const { brokerClusterName: clusterName, brokerName } = config;
  let masterFlushOffset = 0;
  return {
    // The value is only displayed. A slave compares its whole log before it follows a master.
    RESET_MASTER_FLUSH_OFFSET: ({ header }) => {
      if (!role.isMaster) masterFlushOffset = header.masterFlushOffset;
      return {};
    },

    GET_BROKER_HA_STATUS: () => ({ body: encodeStatus(replica, masterFlushOffset) }),

    CONTROLLER_GET_SYNC_STATE_DATA: () => {
      throw new Failure('IllegalOperation', 'Cannot list the replicas: this is no DLedger group');
    },

    GET_BROKER_EPOCH_CACHE: () => {
      const epochList = epochs.all.map(({ epoch, start }, index, all) => ({
        epoch,
        startOffset: start,
        endOffset: all[index + 1]?.start ?? Number.MAX_SAFE_INTEGER,
      }));
      const brokerId = replica.driver.isLeading ? 0 : role.brokerId;
      const names = { brokerId, brokerName, clusterName };
      return { body: epochCache.encode({ ...names, epochList, maxOffset: store.writtenEnd }) };
    },

    HAND_OVER: async ({ header: { brokerId }, connection }) => ({
      header: { masterBrokerId: await connection.keepOpenFor(replica.driver.handOver(brokerId)) },
    }),

    ...elections.handlers,

    NOTIFY_BROKER_ROLE_CHANGED: (request) => {
      // If an old DNS record led here, disconnect, so that the controller resolves the name again.
      if ((request.header.brokerName ?? brokerName) !== brokerName) request.connection.destroy();
      else if (mayBeForged(request.command)) elections.refresh?.();
      else void elections.handlers.NOTIFY_BROKER_ROLE_CHANGED?.(request);
      return {};
    },
  };
}

/** Refuses a caller from another group, which may be using an old address that this broker now has. */
export function requireOwnGroup({ brokerName }: { brokerName: string }, caller = brokerName): void {
  if (caller === brokerName) return;
  const reason = `this broker belongs to ${brokerName}`;
  throw new Failure('IllegalOperation', `Cannot replicate with a broker of ${caller}: ${reason}`);
}

function requireSameOptions({ config }: Replica, replica: Record<string, unknown>): void {
  const name = SHARED_OPTIONS.find((one) => (replica[one] ?? config[one]) !== config[one]);
  if (name === undefined) return;
  const found = `${name} is ${String(replica[name])} on the replica`;
  throw new Failure('InvalidParameter', `${found}, expected ${config[name]} as on the master`);
}

function encodeStatus(replica: Replica, masterFlushOffset: number): Buffer {
  const { role, runtime, store } = replica;
  const source = replica.follower.link;
  const nowMs = runtime.clock.wallMs();
  const replicas = replica.driver.replicas.senders.map((sender) => ({
    addr: sender.address,
    diff: sender.behindBytes,
    inSync: sender.isInSync,
    slaveAckOffset: sender.replicaEnd,
    transferFromWhere: sender.nextOffset,
    transferredByteInSecond: sender.pulse.bytesInSecond,
  }));
  return haRuntimeInfo.encode({
    master: role.isMaster,
    masterCommitLogMaxOffset: role.isMaster ? store.writtenEnd : 0,
    inSyncSlaveNums: replicas.filter(({ inSync }) => inSync).length,
    haConnectionInfo: replicas,
    haClientRuntimeInfo: {
      masterAddr: source?.master,
      lastReadTimestamp: source === undefined ? 0 : nowMs - Math.round(source.pulse.silentMs),
      lastWriteTimestamp: source === undefined ? 0 : nowMs - Math.round(source.pulse.idleMs),
      masterFlushOffset,
      maxOffset: role.isMaster ? 0 : store.writtenEnd,
      transferredByteInSecond: source?.pulse.bytesInSecond ?? 0,
    },
  });
}

function refuse(message: string): never {
  throw new Failure('ServiceNotAvailable', message);
}
