/** `gantry admin cluster …` and `gantry admin broker …`. */
import * as admin from '../../admin/mod.ts';
import type { Columns } from '../../admin/operations/mod.ts';
import type { Replication } from '../../client/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { jsonText, rowsText } from '../table.ts';
import { assignment } from './arguments.ts';
import { argumentOf, type CommandTable, command, FROM_OPERATION, word } from './command-table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';
import { showTime } from './times.ts';

export const clusterCommands: CommandTable = {
  list: command({
    doc: 'show every broker and its state',
    isWatched: true,
    run: listCluster,
  }),
};

export const brokerCommands: CommandTable = {
  status: command({
    doc: 'show the traffic, disk and replication of brokers',
    options: {
      broker: word('-b, --broker <broker>', 'of this one, by name or host:port'),
      cluster: word('-c, --cluster <cluster>', 'of the brokers of this cluster'),
    },
    isWatched: true,
    run: showBrokers,
  }),
  'hand-over': FROM_OPERATION,
  'force-election': FROM_OPERATION,
  config: {
    doc: 'settings of running brokers',
    commands: {
      get: command({
        doc: 'show settings',
        arguments: {
          settings: argumentOf<string[]>('[setting...]', 'their names; all when left out'),
        },
        options: {
          broker: word(
            '-b, --broker <broker>',
            'of this one, by name or host:port; of all when left out',
          ),
          cluster: word('-c, --cluster <cluster>', 'of the brokers of this cluster'),
        },
        run: (it, { settings, ...options }) => showConfig(it, settings, options),
      }),
      set: command({
        doc: 'change settings of running brokers: all of them or none',
        arguments: {
          changes: argumentOf(
            '<setting=value...>',
            'those that may change while a broker runs',
            assignment,
          ),
        },
        options: {
          broker: word('-b, --broker <broker>', 'of this one, by name or host:port'),
          cluster: word('-c, --cluster <cluster>', 'of all brokers of this cluster'),
        },
        run: (it, { changes, ...options }) => changeConfig(it, changes, options),
      }),
    },
  },
};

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
