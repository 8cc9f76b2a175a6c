/** `gantry admin cluster list` and `gantry admin broker config get|set`. */
import { Admin, type BrokerStatus } from '../../../client/mod.ts';
import { CommandError } from '../../command-error.ts';
import {
  type BrokerOptions,
  type BrokerProcess,
  requireAllMasters,
  requireBrokers,
} from '../broker-choice.ts';
import type { Invocation } from '../invocation.ts';
import { rowsText } from '../rows.ts';

interface BrokerRow {
  readonly cluster: string;
  readonly brokerName: string;
  readonly brokerId: number;
  readonly address: string;
  readonly version: string | null;
  readonly inPerSecond: number | null;
  readonly outPerSecond: number | null;
  /** Usage of the disk that holds the log, 0 to 1. */
  readonly diskUsedRatio: number | null;
  readonly state: string;
}

export async function listCluster(invocation: Invocation): Promise<void> {
  const { runtime, nameServers, form } = invocation;
  invocation.wait(`Asking ${nameServers.join(', ')}`);
  await using admin = Admin.start(runtime, { nameServers });
  const rows = (await admin.brokers()).map(brokerRow);
  if (rows.length === 0) invocation.note('No broker has registered');
  const text = rowsText(form, rows, {
    CLUSTER: ({ cluster }) => cluster,
    BROKER: ({ brokerName }) => brokerName,
    ID: ({ brokerId }) => String(brokerId),
    ADDRESS: ({ address }) => address,
    VERSION: ({ version }) => version ?? '-',
    'IN/S': ({ inPerSecond }) => inPerSecond?.toFixed(1) ?? '-',
    'OUT/S': ({ outPerSecond }) => outPerSecond?.toFixed(1) ?? '-',
    DISK: ({ diskUsedRatio }) => {
      return diskUsedRatio === null ? '-' : `${Math.round(diskUsedRatio * 100)} %`;
    },
    STATE: ({ state }) => state,
  });
  invocation.print(text);
}

function brokerRow(status: BrokerStatus): BrokerRow {
  const { cluster, brokerName, brokerId, address, runtimeInfo } = status;
  return {
    cluster,
    brokerName,
    brokerId,
    address,
    version: runtimeInfo?.get('brokerVersionDesc') ?? null,
    inPerSecond: firstRate(runtimeInfo, 'putTps'),
    outPerSecond: firstRate(runtimeInfo, 'getTransferredTps', 'getTransferedTps'),
    diskUsedRatio: numberOrNull(runtimeInfo?.get('commitLogDiskRatio')),
    state: stateOf(status),
  };
}

/** A replica takes no messages from clients, nor does a master whose disk is full. */
export function stateOf({
  brokerId,
  runtimeInfo,
  error,
}: Pick<BrokerStatus, 'brokerId' | 'runtimeInfo' | 'error'>): string {
  if (error !== undefined) return error.message;
  if (runtimeInfo?.get('brokerActive') !== 'false') return 'ready';
  return brokerId === 0 ? 'read only' : 'replica';
}

/** The rate of the last ten seconds, under the first of the keys that the broker has. */
export function firstRate(
  info: BrokerStatus['runtimeInfo'],
  ...keys: readonly string[]
): number | null {
  const text = keys.map((key) => info?.get(key)).find((value) => value !== undefined);
  // Rates of the last minutes follow.
  return numberOrNull(text?.trim().split(' ')[0]);
}

export function numberOrNull(text: string | undefined): number | null {
  const value = Number(text);
  return text === undefined || Number.isNaN(value) ? null : value;
}

interface BrokerSettings extends Omit<BrokerProcess, 'cluster'> {
  readonly config: Readonly<Record<string, string>>;
}

/** Prints settings of brokers: those named in `keys`, or all if `keys` is empty. */
export async function showConfig(
  invocation: Invocation,
  keys: readonly string[],
  options: BrokerOptions,
): Promise<void> {
  const { runtime, nameServers, form } = invocation;
  invocation.wait(`Asking ${nameServers.join(', ')}`);
  await using admin = Admin.start(runtime, { nameServers });
  const brokers: BrokerSettings[] = [];
  for (const { brokerName, brokerId, address } of await requireBrokers(admin, options)) {
    invocation.wait(`Asking ${address}`);
    const settings = [...(await admin.brokerConfig(address))].toSorted(byKey);
    const chosen = settings.filter(([key]) => keys.length === 0 || keys.includes(key));
    brokers.push({ brokerName, brokerId, address, config: Object.fromEntries(chosen) });
  }
  const unknown = keys.filter((key) => !brokers.some(({ config }) => Object.hasOwn(config, key)));
  if (unknown.length > 0) {
    const message = `No broker here has a setting ${unknown.join(', ')}: without names, all are shown`;
    throw new CommandError('NotFound', message);
  }
  if (form === 'json') {
    invocation.print(rowsText('json', brokers, {}));
    return;
  }
  const rows = brokers.flatMap(({ config, ...broker }) => {
    return Object.entries(config).map(([key, value]) => ({ ...broker, key, value }));
  });
  const text = rowsText(form, rows, {
    BROKER: ({ brokerName, brokerId }) => `${brokerName}:${brokerId}`,
    SETTING: ({ key }) => key,
    VALUE: ({ value }) => value,
  });
  invocation.print(text);
}

/** Changes settings of every process that `options` select, one after another. */
export async function changeConfig(
  invocation: Invocation,
  changes: Readonly<Record<string, string>>,
  options: BrokerOptions,
): Promise<void> {
  if (options.broker === undefined && options.cluster === undefined) {
    throw new CommandError(
      'Usage',
      'Say whose settings to change: --broker NAME or --cluster NAME',
    );
  }
  const { runtime, nameServers, form } = invocation;
  invocation.wait(`Asking ${nameServers.join(', ')}`);
  await using admin = Admin.start(runtime, { nameServers });
  const changed = [];
  for (const { brokerName, brokerId, address } of await requireBrokers(admin, options)) {
    invocation.wait(`Changing ${address}`);
    await admin.updateBrokerConfig(address, changes);
    const now = await admin.brokerConfig(address);
    const settings = Object.keys(changes).map((key) => [key, now.get(key)] as const);
    changed.push({ brokerName, brokerId, address, changes: Object.fromEntries(settings) });
    if (form === 'table') {
      const broker = `${brokerName}:${brokerId}`;
      for (const line of changesText(broker, settings, changes)) invocation.print(line);
    }
  }
  if (form === 'json') invocation.print(rowsText('json', changed, {}));
}

/** Lets a replica take the place of the master that `options` select. */
export async function handOver(
  invocation: Invocation,
  { to, ...options }: BrokerOptions & { readonly to?: number | undefined },
): Promise<void> {
  if (options.broker === undefined) {
    throw new CommandError('Usage', 'Say which group gets another master: --broker NAME');
  }
  const { form, nameServers, runtime } = invocation;
  await using admin = Admin.start(runtime, { nameServers });
  for (const { address, brokerName } of await requireAllMasters(admin, options)) {
    invocation.wait(`Handing over from ${address}`);
    const master = { brokerName, masterBrokerId: await admin.handOver(address, to) };
    const text = rowsText(form, [master], {
      BROKER: () => brokerName,
      MASTER: ({ masterBrokerId }) => String(masterBrokerId),
    });
    invocation.print(text);
  }
}

/** A broker ignores unknown settings, and may store another value than the given one. */
function changesText(
  broker: string,
  settings: readonly (readonly [string, string | undefined])[],
  changes: Readonly<Record<string, string>>,
): string[] {
  const isAsAsked = ([key, value = '']: readonly [string, string | undefined]): boolean =>
    value.toLowerCase() === changes[key]?.trim().toLowerCase();
  const asAsked = settings.filter(isAsAsked).map(([key, value]) => `${key}=${value}`);
  const others = settings.filter((setting) => !isAsAsked(setting));
  return [
    ...(asAsked.length === 0 ? [] : [`${broker} has ${asAsked.join(', ')} now`]),
    ...others.map(([key, value]) =>
      value === undefined
        ? `${broker} has no ${key}: nothing changed`
        : `${broker} has ${key}=${value}, where "${changes[key]}" was asked for`,
    ),
  ];
}

function byKey([left]: readonly [string, string], [right]: readonly [string, string]): number {
  return left < right ? -1 : 1;
}
