/** Handles requests about the master of a group with elections. */
import { epochCache } from '../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure } from '../../protocol/mod.ts';
import type { Handlers } from '../../remoting/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { Replication } from '../replication/replication.ts';
import { requireOwnGroup } from '../replication/shared-options.ts';
import type { BrokerRole } from '../role.ts';

export interface RoleHandlerParts {
  readonly address: Address;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly role: Pick<BrokerRole, 'brokerId' | 'isMaster'>;
  readonly replication: Replication;
}

type Names =
  | 'CONTROLLER_GET_SYNC_STATE_DATA'
  | 'EXCHANGE_BROKER_HA_INFO'
  | 'GET_BROKER_EPOCH_CACHE'
  | 'HAND_OVER'
  | 'NOTIFY_BROKER_ROLE_CHANGED';

export function roleHandlers(
  parts: RoleHandlerParts,
): Pick<Handlers<typeof brokerRequests>, Names> {
  const { address, config, replication, role, store } = parts;
  const endAtStart = store.writtenEnd;
  return {
    // Slaves ask without an address. A slave has no log to offer.
    EXCHANGE_BROKER_HA_INFO: ({ header }) => {
      requireOwnGroup(config, header.brokerName);
      if (!role.isMaster || header.masterHaAddress !== undefined) return { header: {} };
      const masterHaAddress = formatAddress({ host: address.host, port: config.haListenPort });
      const masterFlushOffset = endAtStart;
      return {
        header: { masterAddress: formatAddress(address), masterHaAddress, masterFlushOffset },
      };
    },

    CONTROLLER_GET_SYNC_STATE_DATA: () => {
      throw new Failure('IllegalOperation', 'Cannot list the replicas: this is no DLedger group');
    },

    GET_BROKER_EPOCH_CACHE: () => {
      const { all } = replication.epochs;
      const epochList = all.map(({ epoch, start }, index) => ({
        epoch,
        startOffset: start,
        endOffset: all[index + 1]?.start ?? Number.MAX_SAFE_INTEGER,
      }));
      const { brokerClusterName: clusterName, brokerName } = config;
      const maxOffset = store.writtenEnd;
      return {
        body: epochCache.encode({
          brokerId: role.brokerId,
          brokerName,
          clusterName,
          epochList,
          maxOffset,
        }),
      };
    },

    HAND_OVER: async ({ header: { brokerId }, connection }) => {
      const masterBrokerId = await connection.keepOpenFor(replication.handOver(brokerId));
      return { header: { masterBrokerId } };
    },

    NOTIFY_BROKER_ROLE_CHANGED: ({ connection, header: { brokerName = config.brokerName } }) => {
      // An old DNS record has led here. The controller looks the name up again.
      if (brokerName !== config.brokerName) connection.destroy();
      return {};
    },

    ...replication.elections.handlers,
  };
}
