/**
 * The state, traffic, disk and replication of brokers. A broker that does not answer is still
 * listed, with its error and with null for every figure.
 */
import { type BrokerStatus, RemoteRefusal, type Replication } from '../../client/mod.ts';
import { NetworkError } from '../../runtime/mod.ts';
import type { Connection } from '../connection.ts';
import { type BrokerProcess, type BrokerSelection, requireBrokers } from './masters.ts';

/** A `read only` master accepts no messages, for example because its disk is full. */
export type BrokerState = 'ready' | 'read only' | 'replica' | 'standby' | 'no answer';

export interface BrokerSummary extends BrokerProcess, BrokerFigures {
  readonly state: BrokerState;
  readonly error: string | null;
}

export interface BrokerFigures {
  /** The broker's release, not its protocol version. Earlier releases of Gantry do not report it. */
  readonly version: string | null;
  readonly inPerSecond: number | null;
  readonly outPerSecond: number | null;
  readonly inToday: number | null;
  readonly outToday: number | null;
  /** Usage of the disk that holds the log, 0 to 1. */
  readonly diskUsedRatio: number | null;
  readonly oldestTimestamp: number | null;
}

export interface BrokerDescription extends BrokerSummary {
  readonly replication: Replication | null;
}

/** All registered brokers, sorted by cluster, name and id. */
export async function listBrokers({ admin }: Connection): Promise<BrokerSummary[]> {
  const brokers = (await admin.brokers()).map(summaryOf);
  if (brokers.every(({ state }) => state !== 'replica')) return brokers;
  const { atOtherSite = [] } = await admin.clusterInfo();
  return brokers.map((it) =>
    it.state === 'replica' && atOtherSite.includes(it.brokerName)
      ? { ...it, state: 'standby' }
      : it,
  );
}

export async function describeBrokers(
  connection: Connection,
  selection: BrokerSelection = {},
): Promise<BrokerDescription[]> {
  const selected = await requireBrokers(connection, selection);
  const addresses = new Set(selected.map(({ address }) => address));
  const brokers = (await listBrokers(connection)).filter(({ address }) => addresses.has(address));
  return Promise.all(
    brokers.map(async (broker) => ({
      ...broker,
      replication: await replicationOf(connection, broker),
    })),
  );
}

export function stateOf({
  brokerId,
  runtimeInfo,
}: Pick<BrokerStatus, 'brokerId' | 'runtimeInfo'>): BrokerState {
  if (runtimeInfo === undefined) return 'no answer';
  if (runtimeInfo.get('brokerActive') !== 'false') return 'ready';
  return brokerId === 0 ? 'read only' : 'replica';
}

function summaryOf(status: BrokerStatus): BrokerSummary {
  const { cluster, brokerName, brokerId, address, runtimeInfo, error } = status;
  return {
    cluster,
    brokerName,
    brokerId,
    address,
    state: stateOf(status),
    error: error?.message ?? null,
    ...figuresOf(runtimeInfo),
  };
}

export function figuresOf(info: BrokerStatus['runtimeInfo']): BrokerFigures {
  const value = (key: string): number | null => numberOrNull(info?.get(key));
  const today = (direction: 'Put' | 'Get'): number | null => {
    const total = value(`msg${direction}TotalTodayNow`);
    return total === null ? null : total - (value(`msg${direction}TotalTodayMorning`) ?? 0);
  };
  return {
    version: info?.get(isGantry(info) ? 'gantryVersion' : 'brokerVersionDesc') ?? null,
    inPerSecond: currentRate(info?.get('putTps')),
    outPerSecond: currentRate(info?.get('getTransferredTps') ?? info?.get('getTransferedTps')),
    inToday: today('Put'),
    outToday: today('Get'),
    diskUsedRatio: value('commitLogDiskRatio'),
    oldestTimestamp: value('earliestMessageTimeStamp'),
  };
}

/** Whether the broker is a Gantry broker. RocketMQ does not report `openTransactions`. */
export function isGantry(info: ReadonlyMap<string, string>): boolean {
  return info.has('openTransactions');
}

async function replicationOf(
  { inspector }: Connection,
  { address, state }: BrokerSummary,
): Promise<Replication | null> {
  if (state === 'no answer') return null;
  try {
    return await inspector.replication(address);
  } catch (error) {
    if (error instanceof NetworkError || error instanceof RemoteRefusal) return null;
    throw error;
  }
}

/** `rates` lists several averages, shortest period first. The first covers the last ten seconds. */
function currentRate(rates: string | undefined): number | null {
  return numberOrNull(rates?.trim().split(' ')[0]);
}

function numberOrNull(text: string | undefined): number | null {
  const value = Number(text);
  return text === undefined || Number.isNaN(value) ? null : value;
}
