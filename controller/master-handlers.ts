/** Handles the requests about masters and SyncStateSets. */
import {
  brokerNames,
  brokerReplicas,
  electionHistory,
  electMasterAnswer,
  syncStateSet,
} from '../protocol/bodies/mod.ts';
import { type controllerRequests, Failure, responseCodes } from '../protocol/mod.ts';
import type { Handlers } from '../remoting/mod.ts';
import type { BrokerGroup } from './commands.ts';
import { addressOfMaster, masterFieldsOf, safetyFieldsOf } from './group-fields.ts';
import type { ControllerParts } from './parts.ts';
import { safetyOf } from './safety.ts';
import { awaitReadBarrier, orThrow } from './state-access.ts';

export function masterHandlers(
  parts: ControllerParts,
): Pick<
  Handlers<typeof controllerRequests>,
  | 'CONTROLLER_ALTER_SYNC_STATE_SET'
  | 'CONTROLLER_ELECT_MASTER'
  | 'CONTROLLER_GET_REPLICA_INFO'
  | 'CONTROLLER_GET_SYNC_STATE_DATA'
> {
  const { clock, propose, elections, groups, live } = parts;
  return {
    CONTROLLER_ALTER_SYNC_STATE_SET: async ({ header, body }) => {
      const { brokerName = '', masterBrokerId: masterId = 0, masterEpoch = 0 } = header;
      const asked = syncStateSet.decode(body);
      const { requiredCopies } = header;
      // Gantry's master proposes only replicas that follow it, whether the controllers hear them or
      // not. For others, a member that is not heard must not prevent the removal of a dead one.
      const present = groups.find(brokerName)?.syncStateSet ?? [];
      const alive =
        requiredCopies === undefined ? [...live.idsOf(brokerName), ...present] : asked.syncStateSet;
      const kind = 'alter-sync-state-set';
      const cause = { timestamp: clock.wallMs(), heard: live.idsOf(brokerName) };
      const change = { brokerName, masterId, masterEpoch, ...asked, alive, requiredCopies, cause };
      const group = orThrow(await propose({ kind, ...change }));
      return {
        header: { newSyncStateSetEpoch: group.syncStateSetEpoch, ...safetyFieldsOf(group) },
        body: syncStateSet.encode(group),
      };
    },

    CONTROLLER_ELECT_MASTER: async ({ header }) => {
      const { brokerName, designateElect: isDesignated = false } = header;
      // Java's controllers ask without a broker by sending -1.
      const brokerId = header.brokerId === -1 ? undefined : header.brokerId;
      const outcome = await elections.elect({ brokerName, brokerId, isDesignated });
      const stays = outcome instanceof Failure && outcome.name === 'MasterStillExists';
      const group = (stays ? groups.find(brokerName) : undefined) ?? orThrow(outcome);
      return {
        ...(stays && {
          code: responseCodes.CONTROLLER_MASTER_STILL_EXIST,
          remark: outcome.message,
        }),
        header: masterFieldsOf(group),
        body: electMasterAnswer.encode({
          brokerMemberGroup: stays ? undefined : memberGroup(group),
          syncStateSet: group.syncStateSet,
        }),
      };
    },

    CONTROLLER_GET_REPLICA_INFO: async ({ header: { brokerName = '', brokerId, startId } }) => {
      await awaitReadBarrier(parts);
      const group = groups.find(brokerName);
      if (group === undefined) {
        throw new Failure('BrokerMetadataNotFound', 'Broker metadata is not existed');
      }
      if (brokerId !== undefined && !isRegistered(group, brokerId, startId)) {
        throw new Failure('BrokerNotRegistered', `Broker ${brokerId} must register again`);
      }
      const { syncStateSetEpoch: _, ...header } = masterFieldsOf(group);
      return { header, body: syncStateSet.encode(group) };
    },

    CONTROLLER_GET_SYNC_STATE_DATA: async ({ body }) => {
      const names = body.length === 0 ? [] : brokerNames.decode(body);
      if (names.length === 0) throw new Failure('InternalError', 'not set any response code');
      await awaitReadBarrier(parts);
      const found = names.flatMap((name) => groups.find(name) ?? []);
      const replicasInfoTable = new Map(
        found.map((group) => [group.brokerName, replicasOf(group, live.isAlive.bind(live))]),
      );
      return { body: brokerReplicas.encode({ replicasInfoTable }) };
    },
  };
}

export function historyHandlers(
  parts: ControllerParts,
): Pick<Handlers<typeof controllerRequests>, 'CONTROLLER_GET_ELECTION_HISTORY'> {
  return {
    CONTROLLER_GET_ELECTION_HISTORY: async () => {
      await awaitReadBarrier(parts);
      const entries = parts.groups.all.map(({ brokerName, clusterName, history = [] }) => {
        return [brokerName, { cluster: clusterName, events: history }] as const;
      });
      return { body: electionHistory.encode({ groups: new Map(entries) }) };
    },
  };
}

function isRegistered(group: BrokerGroup, brokerId: number, startId: string | undefined): boolean {
  const replica = group.replicas.get(brokerId);
  if (replica?.startId !== undefined) return replica.startId === startId;
  // Version 0.1 kept no start ids. In a group without a history, another broker has just got the id.
  return replica !== undefined && (startId === undefined || !safetyOf(group).isBlank);
}

function memberGroup({ brokerName, clusterName: cluster, replicas }: BrokerGroup) {
  const brokerAddrs = new Map([...replicas].map(([id, { address }]) => [id, address]));
  return { brokerAddrs, brokerName, cluster };
}

function replicasOf(group: BrokerGroup, isAlive: (name: string, id: number) => boolean) {
  const { brokerName, masterEpoch, masterId, replicas, syncStateSetEpoch } = group;
  const shown = [...replicas].map(([brokerId, { address: brokerAddress }]) => {
    return { alive: isAlive(brokerName, brokerId), brokerAddress, brokerId, brokerName };
  });
  const isInSync = ({ brokerId }: { brokerId: number }): boolean =>
    group.syncStateSet.includes(brokerId);
  return {
    inSyncReplicas: shown.filter(isInSync),
    masterAddress: addressOfMaster(group),
    masterBrokerId: masterId,
    masterEpoch,
    notInSyncReplicas: shown.filter((replica) => !isInSync(replica)),
    syncStateSetEpoch,
  };
}
