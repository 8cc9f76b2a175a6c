/** Reads and changes the settings of running brokers. Values that may be secret are hidden. */
import { shownValue } from '../../runtime/config/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Connection } from '../connection.ts';
import { type BrokerProcess, type BrokerSelection, requireBrokers } from './masters.ts';

export interface BrokerSettings extends Omit<BrokerProcess, 'cluster'> {
  readonly config: Readonly<Record<string, string>>;
}

/** The result of a change. A broker ignores unknown settings, and may adjust a requested value. */
export interface SettingChange {
  readonly key: string;
  readonly requested: string;
  /** The value after the change; undefined if the broker has no such setting. */
  readonly value: string | undefined;
  readonly isAsRequested: boolean;
}

export interface ChangedBroker extends Omit<BrokerProcess, 'cluster'> {
  readonly changes: readonly SettingChange[];
}

/** Reads the settings in `keys`, or all if `keys` is empty. Throws for a key that no broker has. */
export async function readBrokerSettings(
  connection: Connection,
  keys: readonly string[],
  selection: BrokerSelection = {},
): Promise<BrokerSettings[]> {
  const brokers: BrokerSettings[] = [];
  for (const { brokerName, brokerId, address } of await requireBrokers(connection, selection)) {
    connection.onProgress(`Asking ${address}`);
    const settings = [...(await connection.admin.brokerConfig(address))].toSorted(byKey);
    const wanted = settings.filter(([key]) => keys.length === 0 || keys.includes(key));
    const shown = wanted.map(([key, value]) => [key, shownValue(key, value)] as const);
    brokers.push({ brokerName, brokerId, address, config: Object.fromEntries(shown) });
  }
  const unknown = keys.filter((key) => !brokers.some(({ config }) => Object.hasOwn(config, key)));
  if (unknown.length === 0) return brokers;
  throw new AdminError('UnknownSetting', `No broker here has a setting ${unknown.join(', ')}`);
}

export async function* changeBrokerSettings(
  connection: Connection,
  settings: Readonly<Record<string, string>>,
  selection: BrokerSelection,
): AsyncGenerator<ChangedBroker, void, void> {
  const { admin } = connection;
  for (const { brokerName, brokerId, address } of await requireBrokers(connection, selection)) {
    connection.onProgress(`Changing ${address}`);
    await admin.updateBrokerConfig(address, settings);
    const after = await admin.brokerConfig(address);
    const changes = Object.entries(settings).map(([key, requested]) => {
      const value = after.get(key);
      const isAsRequested = (value ?? '').toLowerCase() === requested.trim().toLowerCase();
      return {
        key,
        requested: shownValue(key, requested),
        value: value && shownValue(key, value),
        isAsRequested,
      };
    });
    yield { brokerName, brokerId, address, changes };
  }
}

function byKey([left]: readonly [string, string], [right]: readonly [string, string]): number {
  return left < right ? -1 : 1;
}
