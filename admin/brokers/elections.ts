/**
 * Changes the master of a broker group. In a hand-over, a replica in the SyncStateSet takes over, and
 * no message is lost. A forced election is for a group that has lost every broker with a complete log.
 */

import { type ElectionLoss, lossOfElection } from '../../client/mod.ts';
import type { ForcedElection } from '../../protocol/bodies/mod.ts';
import type { Connection } from '../connection.ts';
import { type BrokerProcess, type ClusterSelection, requireMasters } from './masters.ts';

export interface HandOverRequest extends ClusterSelection {
  /** The name of the broker group, or the address of its master. */
  readonly broker: string;
  /** The broker id of the replica that takes over. The default is any replica that is in sync. */
  readonly to?: number | undefined;
}

export interface HandOverPreview {
  readonly masters: readonly BrokerProcess[];
  readonly to: number | undefined;
}

export interface NewMaster {
  readonly brokerName: string;
  readonly masterBrokerId: number;
}

export async function previewHandOver(
  connection: Connection,
  { to, ...selection }: HandOverRequest,
): Promise<HandOverPreview> {
  return { masters: await requireMasters(connection, selection), to };
}

export async function applyHandOver(
  connection: Connection,
  { masters, to }: HandOverPreview,
): Promise<NewMaster[]> {
  const newMasters: NewMaster[] = [];
  for (const { address, brokerName } of masters) {
    connection.onProgress(`Handing over from ${address}`);
    newMasters.push({ brokerName, masterBrokerId: await connection.admin.handOver(address, to) });
  }
  return newMasters;
}

export interface ForcedElectionRequest {
  readonly brokerName: string;
  /** `host:port` of any controller. Name servers are not asked, because they omit masterless groups. */
  readonly controller: string;
  /** The id of the new master. The default is the live broker with the newest log. */
  readonly to?: number | undefined;
}

export interface ForcedElectionPreview extends ForcedElection, ElectionLoss {
  readonly brokerName: string;
  /** The address of the controller that is the Raft leader. */
  readonly controller: string;
}

export async function previewForcedElection(
  { direct }: Connection,
  { brokerName, controller: any, to }: ForcedElectionRequest,
): Promise<ForcedElectionPreview> {
  const controller = (await direct.controllerState(any)).leaderAddress ?? any;
  const election = await direct.forceElection(controller, { brokerName, brokerId: to });
  return { ...election, brokerName, controller, ...lossOfElection(election) };
}

/** Fails if the group has had an election since the preview. */
export async function applyForcedElection(
  { direct }: Connection,
  { brokerId, brokerName, controller, masterEpoch }: ForcedElectionPreview,
): Promise<void> {
  await direct.forceElection(controller, { brokerName, brokerId, masterEpoch });
}
