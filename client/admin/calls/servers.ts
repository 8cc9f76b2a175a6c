/** Requests about the state and settings of brokers, name servers and controllers, and elections. */

import type { CallOptions } from '../../../network/remoting/mod.ts';
import type { BrokerReplicas, ForcedElection } from '../../../protocol/bodies/mod.ts';
import type { controllerRequests, RequestHeader } from '../../../protocol/mod.ts';
import { brokerOf } from '../../session/route.ts';
import type { ClusterInfo } from '../admin-answers.ts';
import type { Server } from '../server.ts';

type Changes = Readonly<Record<string, string>>;

export interface Rates {
  /** The average over the last minute. */
  readonly perSecond: number;
  /** The count for the last day, or since the broker started if that was less than a day ago. */
  readonly lastDay: number;
}

export interface ReplicaState {
  readonly address: string;
  readonly behindBytes: number;
  readonly isInSync: boolean;
}

export interface Replication {
  readonly isMaster: boolean;
  /** Only for a master. */
  readonly replicas: readonly ReplicaState[];
  /** Only for a replica that follows a master. */
  readonly master: string | undefined;
  readonly logEnd: number;
}

/** The leader of the controllers, as one controller sees it. */
export interface ControllerState {
  /** Undefined while there is no leader. */
  readonly leader: string | undefined;
  readonly leaderAddress?: string | undefined;
  /** The ids of all controllers. */
  readonly members: readonly string[];
  readonly term: number | undefined;
}

/** The replicas of broker groups, by the name of the group. */
export type ReplicasByGroup = BrokerReplicas['replicasInfoTable'];

/** The broker's runtime info, with RocketMQ's key names. */
export async function runtimeInfo(broker: Server): Promise<ReadonlyMap<string, string>> {
  return (await broker.ask('GET_BROKER_RUNTIME_INFO', 'read the state of a broker', {})).table;
}

export function brokerConfig(broker: Server): Promise<Map<string, string>> {
  return broker.ask('GET_BROKER_CONFIG', 'read the settings of a broker', {});
}

/** Makes either all changes or none. */
export async function updateBrokerConfig(broker: Server, changes: Changes): Promise<void> {
  await broker.send('UPDATE_BROKER_CONFIG', 'change settings of a broker', {}, changes);
}

/** The rates of a statistic such as TOPIC_PUT_NUMS; undefined if the broker has not counted it. */
export async function findRates(
  broker: Server,
  statsName: string,
  statsKey: string,
): Promise<Rates | undefined> {
  const what = `read the statistic ${statsName} of a broker`;
  const stats = await broker.find('VIEW_BROKER_STATS_DATA', what, { statsName, statsKey });
  if (stats === undefined) return undefined;
  const { statsMinute, statsHour, statsDay } = stats;
  return { perSecond: statsMinute.tps, lastDay: statsDay.sum || statsHour.sum || statsMinute.sum };
}

/** For a master, the progress of its replicas. For a replica, its own progress. */
export async function replication(broker: Server): Promise<Replication> {
  const info = await broker.ask('GET_BROKER_HA_STATUS', 'read the replication of a broker', {});
  const { master: isMaster, haConnectionInfo, haClientRuntimeInfo } = info;
  return {
    isMaster,
    replicas: haConnectionInfo.map(({ addr = '?', diff, inSync }) => {
      return { address: addr, behindBytes: diff, isInSync: inSync };
    }),
    master: isMaster ? undefined : haClientRuntimeInfo?.masterAddr,
    logEnd: isMaster ? info.masterCommitLogMaxOffset : (haClientRuntimeInfo?.maxOffset ?? 0),
  };
}

/** Makes the master hand its role over to a replica that is in sync. */
export async function handOver(master: Server, _limits?: CallOptions, to?: number): Promise<void> {
  await master.send('HAND_OVER', 'hand over', { brokerId: to });
}

/** The brokers that a name server knows. */
export async function clusterInfo(nameServer: Server): Promise<ClusterInfo> {
  const raw = await nameServer.ask('GET_BROKER_CLUSTER_INFO', 'list the clusters', {});
  const { clusterAddrTable, brokerAddrTable, primaryAddrTable } = raw;
  const sites = primaryAddrTable && { atOtherSite: [...primaryAddrTable.keys()] };
  const brokers = [...brokerAddrTable].map(([name, data]) => [name, brokerOf(data)] as const);
  return { clusters: clusterAddrTable, brokers: new Map(brokers), ...sites };
}

export function nameServerConfig(nameServer: Server): Promise<Map<string, string>> {
  return nameServer.ask('GET_NAMESRV_CONFIG', 'read the settings of a name server', {});
}

export async function updateNameServerConfig(nameServer: Server, changes: Changes): Promise<void> {
  await nameServer.send('UPDATE_NAMESRV_CONFIG', 'change settings of a name server', {}, changes);
}

export async function controllerState(controller: Server): Promise<ControllerState> {
  const what = 'read who leads the controllers';
  const { header } = await controller.send('CONTROLLER_GET_METADATA_INFO', what, {});
  const members = (header.peers ?? '').split(';').filter((peer) => peer !== '');
  return {
    leader: header.controllerLeaderId,
    members: members.map((peer) => peer.slice(0, peer.indexOf(':'))),
    term: header.term,
    leaderAddress: header.controllerLeaderAddress,
  };
}

export function controllerConfig(controller: Server): Promise<Map<string, string>> {
  return controller.ask('GET_CONTROLLER_CONFIG', 'read the settings of a controller', {});
}

export async function updateControllerConfig(controller: Server, changes: Changes): Promise<void> {
  await controller.send('UPDATE_CONTROLLER_CONFIG', 'change settings of a controller', {}, changes);
}

/** Only the leading controller answers. Groups that it does not know are left out. */
export async function replicas(
  controller: Server,
  groups: readonly string[],
): Promise<ReplicasByGroup> {
  const what = 'list the replicas of groups';
  const answer = await controller.ask('CONTROLLER_GET_SYNC_STATE_DATA', what, {}, [...groups]);
  return answer.replicasInfoTable;
}

/**
 * Elects a broker of the group even if that broker lacks messages. If `masterEpoch` is left out,
 * changes nothing and returns a preview. Only the leading controller answers.
 */
export function forceElection(
  controller: Server,
  header: RequestHeader<typeof controllerRequests, 'CONTROLLER_FORCE_ELECTION'>,
): Promise<ForcedElection> {
  const what = `force an election in group "${header.brokerName}"`;
  return controller.ask('CONTROLLER_FORCE_ELECTION', what, header);
}

/** Removes dead brokers from the controllers' state, or a whole group if no ids are given. */
export async function forgetReplicas(
  controller: Server,
  { group, ids }: { readonly group: string; readonly ids?: readonly number[] | undefined },
): Promise<void> {
  const header = { brokerName: group, brokerControllerIdsToClean: ids?.join(';') };
  await controller.send('CLEAN_BROKER_DATA', `remove brokers of group "${group}"`, header);
}
