/** Requests about replication: of the other brokers of a group, and of `mqadmin haStatus`. */
import { compactedOffer, haRuntimeInfo } from '../../protocol/bodies/mod.ts';
import { type brokerRequests, type Command, Failure } from '../../protocol/mod.ts';
import type { Handlers } from '../../remoting/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { MetadataJournal } from '../journal/journal.ts';
import type { BrokerRole } from '../role.ts';
import { isInSync } from './replicas.ts';
import type { Replication } from './replication.ts';
import { requireSameOptions, type SharedOptions } from './shared-options.ts';

type Copies = 'COPY_COMPACTED' | 'COPY_LOG_RECORD';
type Names = 'GET_BROKER_HA_STATUS' | 'PREPARE_REPLICA' | 'RESET_MASTER_FLUSH_OFFSET';

export interface StatusParts {
  readonly store: MessageStore;
  readonly config: SharedOptions;
  readonly replication: Replication;
  readonly journal: Pick<MetadataJournal, 'isOn' | 'writeSnapshot'>;
  /** Port to the light queues. */
  readonly light: { prepareReplica(): Promise<void> };
  readonly role: Pick<BrokerRole, 'isMaster'>;
  readonly wallMs: () => number;
  /** A broker that only logs refusals also serves requests that no broker has signed. */
  readonly isFromBroker: (command: Command) => boolean;
}

export function replicationStatusHandlers(
  parts: StatusParts,
): Pick<Handlers<typeof brokerRequests>, Copies | Names> {
  const { config, isFromBroker, journal, light, replication, role, store, wallMs } = parts;
  let masterFlushOffset = 0;
  // A master's answer has these fields too, with empty values.
  const ofSlave = () => {
    const source = replication.masterConnection;
    const nowMs = wallMs();
    return {
      masterAddr: source?.master,
      lastReadTimestamp: source === undefined ? 0 : nowMs - Math.round(source.silentMs),
      lastWriteTimestamp: source === undefined ? 0 : nowMs - Math.round(source.unreportedMs),
      masterFlushOffset,
      maxOffset: role.isMaster ? 0 : store.writtenEnd,
      transferredByteInSecond: source?.bytesInSecond ?? 0,
    };
  };
  return {
    PREPARE_REPLICA: async ({ command, connection, header: { needsSnapshot, ...options } }) => {
      if (!role.isMaster) {
        throw new Failure(
          'ServiceNotAvailable',
          'Cannot prepare a replica: this broker is a slave',
        );
      }
      requireSameOptions(config, options);
      connection.isReplica = true;
      store.rawLog.noteCopies();
      const isWanted = needsSnapshot || !journal.isOn;
      const [snapshot] = isWanted
        ? await Promise.all([journal.writeSnapshot(), light.prepareReplica()])
        : [];
      const facts = {
        minOffset: store.minOffset,
        mayLackTail: replication.mayLackTail,
        ...(store.compaction.isUsed && { hasCompacted: true }),
      };
      return { header: { ...facts, ...snapshot, ...replication.offer(isFromBroker(command)) } };
    },

    ...copyHandlers(store, replication),

    // Only shown: before a slave follows a master, it compares its whole log with the master's.
    RESET_MASTER_FLUSH_OFFSET: ({ header }) => {
      if (!role.isMaster) masterFlushOffset = header.masterFlushOffset;
      return {};
    },

    GET_BROKER_HA_STATUS: () => {
      const replicas = replication.replicas.facts().map((replica) => ({
        addr: replica.address,
        diff: replica.behindBytes,
        inSync: isInSync(replica),
        slaveAckOffset: replica.replicaEnd,
        transferFromWhere: replica.nextOffset,
        transferredByteInSecond: replica.bytesInSecond,
      }));
      return {
        body: haRuntimeInfo.encode({
          master: role.isMaster,
          masterCommitLogMaxOffset: role.isMaster ? store.writtenEnd : 0,
          inSyncSlaveNums: replicas.filter(({ inSync }) => inSync).length,
          haConnectionInfo: replicas,
          haClientRuntimeInfo: ofSlave(),
        }),
      };
    },
  };
}

function copyHandlers(
  store: MessageStore,
  replication: Replication,
): Pick<Handlers<typeof brokerRequests>, Copies> {
  return {
    COPY_COMPACTED: async ({ header: { topic, queueId = 0, offset = 0 } }) => {
      const { compactedTransfer: transfer, minOffset } = store;
      if (topic === undefined) return { body: compactedOffer.encode(transfer.offer(minOffset)) };
      const body = await transfer.read(topic, queueId, offset);
      if (body !== undefined) return { body };
      throw new Failure(
        'ServiceNotAvailable',
        `Cannot copy queue ${queueId} of ${topic}: it is not compacted, or is being repaired`,
      );
    },

    COPY_LOG_RECORD: ({ header: { epoch, epochStart, offset } }) => {
      const own = replication.epochAt(offset) ?? { epoch: -1, start: -1 };
      const isSame = own.epoch === epoch && own.start === epochStart;
      return { body: (isSame ? store.rawLog.copyForRepair(offset) : undefined) ?? Buffer.alloc(0) };
    },
  };
}
