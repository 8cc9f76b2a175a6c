/** `gantry admin broker config get|set`. */

import * as admin from '../../../admin/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { jsonText, rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

export async function showConfig(
  invocation: Invocation,
  keys: readonly string[],
  selection: admin.BrokerSelection,
): Promise<void> {
  const brokers = await withConnection(invocation, (it) =>
    admin.readBrokerSettings(it, keys, selection),
  );
  if (invocation.form === 'json') {
    invocation.print(jsonText(brokers));
    return;
  }
  const rows = brokers.flatMap(({ config, ...broker }) => {
    return Object.entries(config).map(([key, value]) => ({ ...broker, key, value }));
  });
  const text = rowsText('table', rows, {
    BROKER: ({ brokerName, brokerId }) => `${brokerName}:${brokerId}`,
    SETTING: ({ key }) => key,
    VALUE: ({ value }) => value,
  });
  invocation.print(text);
}

export async function changeConfig(
  invocation: Invocation,
  settings: Readonly<Record<string, string>>,
  selection: admin.BrokerSelection,
): Promise<void> {
  if (selection.broker === undefined && selection.cluster === undefined) {
    throw new CommandError(
      'Usage',
      'Say whose settings to change: --broker NAME or --cluster NAME',
    );
  }
  const rows: object[] = [];
  await withConnection(invocation, async (connection) => {
    for await (const broker of admin.changeBrokerSettings(connection, settings, selection)) {
      const changes = Object.fromEntries(broker.changes.map(({ key, value }) => [key, value]));
      rows.push({ ...broker, changes });
      if (invocation.form === 'json') continue;
      for (const line of changeLines(broker)) invocation.print(line);
    }
  });
  if (invocation.form === 'json') invocation.print(jsonText(rows));
}

function changeLines({ brokerName, brokerId, changes }: admin.ChangedBroker): string[] {
  const broker = `${brokerName}:${brokerId}`;
  const asRequested = changes
    .filter(({ isAsRequested }) => isAsRequested)
    .map(({ key, value }) => `${key}=${value}`);
  const others = changes.filter(({ isAsRequested }) => !isAsRequested);
  return [
    ...(asRequested.length === 0 ? [] : [`${broker} has ${asRequested.join(', ')} now`]),
    ...others.map(({ key, value, requested }) =>
      value === undefined
        ? `${broker} has no ${key}: nothing changed`
        : `${broker} has ${key}=${value}, where "${requested}" was asked for`,
    ),
  ];
}
