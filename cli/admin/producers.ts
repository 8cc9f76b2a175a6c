/** `gantry admin producer …`. */
import * as admin from '../../admin/mod.ts';
import type { Columns } from '../../admin/operations/mod.ts';
import { showText } from '../../runtime/mod.ts';
import { jsonText, rowsText } from '../table.ts';
import { type CommandTable, command, word } from './command-table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';
import { showTime } from './times.ts';

export const producerCommands: CommandTable = {
  list: command({
    doc: 'show the producers that send heartbeats to brokers',
    options: {
      topic: word('-t, --topic <topic>', 'those that have sent its newest messages'),
    },
    isWatched: true,
    run: listProducers,
  }),
};

const producerColumns: Columns<admin.ProducerSummary> = {
  GROUP: ({ group }) => showText(group),
  PRODUCER: ({ clientId }) => showText(clientId),
  ADDRESS: ({ address }) => address,
  CLIENT: ({ language, version }) => showText(`${language} ${admin.versionName(version)}`),
  BROKERS: ({ brokerNames }) => brokerNames.join(' '),
  'LAST SEEN': ({ lastSeenTimestamp }) => showTime(lastSeenTimestamp ?? 0),
};

const senderColumns: Columns<admin.RecentSender> = {
  'SENT FROM': ({ host }) => showText(host),
  'LAST MESSAGE': ({ lastStoreTimestamp }) => showTime(lastStoreTimestamp),
};

export async function listProducers(
  invocation: Invocation,
  query: admin.ProducerQuery,
): Promise<void> {
  const list = await withConnection(invocation, (it) => admin.listProducers(it, query));
  if (invocation.form === 'json') {
    invocation.print(jsonText(list));
    return;
  }
  const { producers, senders, gaps } = list;
  if (producers.length === 0) {
    invocation.note('No producer is known: gRPC producers are seen only if they use transactions');
  }
  const tables = [
    rowsText('table', producers, producerColumns),
    ...(senders.length === 0 ? [] : [rowsText('table', senders, senderColumns)]),
  ];
  invocation.print(tables.filter((text) => text !== '').join('\n\n'));
  for (const { brokerName, error } of gaps) {
    invocation.note(`The list is without ${brokerName}: ${error}`);
  }
}
