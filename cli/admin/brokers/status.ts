/** `gantry admin broker status`: the traffic, disk and replication of every broker. */
import type { BrokerStatus, Replication } from '../../../client/mod.ts';
import { NetworkError, RemoteRefusal } from '../../../client/mod.ts';
import { type BrokerOptions, requireBrokers } from '../broker-choice.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime } from '../times.ts';
import { firstRate, numberOrNull, stateOf } from './settings.ts';

interface StatusRow {
  readonly brokerName: string;
  readonly brokerId: number;
  readonly address: string;
  readonly state: string;
  readonly inPerSecond: number | null;
  readonly outPerSecond: number | null;
  readonly inToday: number | null;
  readonly outToday: number | null;
  /** Usage of the disk that holds the log, 0 to 1. */
  readonly diskUsedRatio: number | null;
  readonly oldestTimestamp: number | null;
  readonly replication: Replication | null;
}

const columns: Columns<StatusRow> = {
  BROKER: ({ brokerId, brokerName }) => `${brokerName}:${brokerId}`,
  STATE: ({ state }) => state,
  'IN/S': ({ inPerSecond }) => inPerSecond?.toFixed(1) ?? '-',
  'OUT/S': ({ outPerSecond }) => outPerSecond?.toFixed(1) ?? '-',
  'IN TODAY': ({ inToday }) => String(inToday ?? '-'),
  'OUT TODAY': ({ outToday }) => String(outToday ?? '-'),
  DISK: ({ diskUsedRatio }) => {
    return diskUsedRatio === null ? '-' : `${Math.round(diskUsedRatio * 100)} %`;
  },
  'OLDEST MESSAGE': ({ oldestTimestamp }) => showTime(oldestTimestamp ?? 0),
  REPLICATION: ({ replication }) => (replication === null ? '-' : showReplication(replication)),
};

export async function showBrokers(invocation: Invocation, options: BrokerOptions): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  const wanted = new Set(
    (await requireBrokers(masters.admin, options)).map(({ address }) => address),
  );
  const brokers = (await masters.admin.brokers()).filter(({ address }) => wanted.has(address));
  const rows = await Promise.all(brokers.map((broker) => statusRow(masters, broker)));
  invocation.print(rowsText(invocation.form, rows, columns));
}

async function statusRow({ inspector }: Masters, status: BrokerStatus): Promise<StatusRow> {
  const { address, brokerId, brokerName, runtimeInfo } = status;
  const value = (key: string): number | null => numberOrNull(runtimeInfo?.get(key));
  const today = (what: 'Put' | 'Get'): number | null => {
    const now = value(`msg${what}TotalTodayNow`);
    return now === null ? null : now - (value(`msg${what}TotalTodayMorning`) ?? 0);
  };
  const replication =
    runtimeInfo === undefined
      ? null
      : await inspector.replication(address).catch((error: unknown) => {
          if (error instanceof NetworkError || error instanceof RemoteRefusal) return null;
          throw error;
        });
  return {
    brokerName,
    brokerId,
    address,
    state: stateOf(status),
    inPerSecond: firstRate(runtimeInfo, 'putTps'),
    outPerSecond: firstRate(runtimeInfo, 'getTransferredTps', 'getTransferedTps'),
    inToday: today('Put'),
    outToday: today('Get'),
    diskUsedRatio: value('commitLogDiskRatio'),
    oldestTimestamp: value('earliestMessageTimeStamp'),
    replication,
  };
}

export function showReplication({ isMaster, master, replicas }: Replication): string {
  if (!isMaster) return master === undefined ? 'follows nobody now' : `follows ${master}`;
  if (replicas.length === 0) return 'no replica is connected';
  const behind = replicas.filter(({ isInSync }) => !isInSync);
  const count = replicas.length === 1 ? '1 replica' : `${replicas.length} replicas`;
  if (behind.length === 0) return `${count}, in sync`;
  const those = behind.map(
    ({ address, behindBytes }) => `${address} is ${showBytes(behindBytes)} behind`,
  );
  return `${count}, ${those.join(', ')}`;
}

function showBytes(bytes: number): string {
  const mebibytes = bytes / 1_048_576;
  return mebibytes < 1024 ? `${mebibytes.toFixed(1)} MiB` : `${(mebibytes / 1024).toFixed(1)} GiB`;
}
