/** A planned change of master: a replica in the SyncStateSet takes over, and no message is lost. */
import type { Connection } from '../connection.ts';
import { type BrokerProcess, type ClusterSelection, requireMasters } from './selection.ts';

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
