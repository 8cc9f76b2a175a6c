/** `gantry admin cluster list` and `gantry admin broker status`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import type { Replication } from '../../../client/mod.ts';
import { rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showTime } from '../times.ts';

const clusterColumns: Columns<ReturnType<typeof clusterRow>> = {
  CLUSTER: ({ cluster }) => cluster,
  BROKER: ({ brokerName }) => brokerName,
  ID: ({ brokerId }) => String(brokerId),
  ADDRESS: ({ address }) => address,
  VERSION: ({ version }) => version ?? '-',
  'IN/S': ({ inPerSecond }) => showRate(inPerSecond),
  'OUT/S': ({ outPerSecond }) => showRate(outPerSecond),
  DISK: ({ diskUsedRatio }) => showPercent(diskUsedRatio),
  STATE: ({ state }) => state,
};

const statusColumns: Columns<ReturnType<typeof statusRow>> = {
  BROKER: ({ brokerId, brokerName }) => `${brokerName}:${brokerId}`,
  STATE: ({ state }) => state,
  'IN/S': ({ inPerSecond }) => showRate(inPerSecond),
  'OUT/S': ({ outPerSecond }) => showRate(outPerSecond),
  'IN TODAY': ({ inToday }) => String(inToday ?? '-'),
  'OUT TODAY': ({ outToday }) => String(outToday ?? '-'),
  DISK: ({ diskUsedRatio }) => showPercent(diskUsedRatio),
  'OLDEST MESSAGE': ({ oldestTimestamp }) => showTime(oldestTimestamp ?? 0),
  REPLICATION: ({ replication }) => (replication === null ? '-' : showReplication(replication)),
};

export async function listCluster(invocation: Invocation): Promise<void> {
  const brokers = await withConnection(invocation, admin.listBrokers);
  if (brokers.length === 0) invocation.note('No broker has registered');
  invocation.print(rowsText(invocation.form, brokers.map(clusterRow), clusterColumns));
}

export async function showBrokers(
  invocation: Invocation,
  selection: admin.BrokerSelection,
): Promise<void> {
  const brokers = await withConnection(invocation, async (connection) => {
    // Fail if there is no master at all, because health checks read the exit code.
    await admin.requireMasters(connection);
    return await admin.describeBrokers(connection, selection);
  });
  invocation.print(rowsText(invocation.form, brokers.map(statusRow), statusColumns));
}

export function showReplication({ isMaster, master, replicas }: Replication): string {
  if (!isMaster) return master === undefined ? 'follows nobody now' : `follows ${master}`;
  if (replicas.length === 0) return 'no replica is connected';
  const behind = replicas.filter(({ isInSync }) => !isInSync);
  const count = replicas.length === 1 ? '1 replica' : `${replicas.length} replicas`;
  if (behind.length === 0) return `${count}, in sync`;
  const lags = behind.map(
    ({ address, behindBytes }) => `${address} is ${showBytes(behindBytes)} behind`,
  );
  return `${count}, ${lags.join(', ')}`;
}

function clusterRow(broker: admin.BrokerSummary) {
  const { cluster, brokerName, brokerId, address, version } = broker;
  const { inPerSecond, outPerSecond, diskUsedRatio } = broker;
  const figures = { inPerSecond, outPerSecond, diskUsedRatio };
  const state = broker.error ?? broker.state;
  return { cluster, brokerName, brokerId, address, version, ...figures, state };
}

function statusRow(broker: admin.BrokerDescription) {
  const { brokerName, brokerId, address, inPerSecond, outPerSecond, inToday, outToday } = broker;
  const { diskUsedRatio, oldestTimestamp, replication } = broker;
  const figures = { inPerSecond, outPerSecond, inToday, outToday, diskUsedRatio, oldestTimestamp };
  const state = broker.error ?? broker.state;
  return { brokerName, brokerId, address, state, ...figures, replication };
}

function showRate(perSecond: number | null): string {
  return perSecond?.toFixed(1) ?? '-';
}

function showPercent(ratio: number | null): string {
  return ratio === null ? '-' : `${Math.round(ratio * 100)} %`;
}

function showBytes(bytes: number): string {
  const mebibytes = bytes / 1_048_576;
  return mebibytes < 1024 ? `${mebibytes.toFixed(1)} MiB` : `${(mebibytes / 1024).toFixed(1)} GiB`;
}
