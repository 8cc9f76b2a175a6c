/** `gantry admin group retries`: how often and when a group gets a message again that it failed. */
import type { BrokerProcess } from '../broker-choice.ts';
import { type GroupOptions, type GroupPlace, requirePlaces } from '../group-places.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { type Columns, rowsText } from '../rows.ts';
import { delayMs } from '../waiting-messages.ts';

/** Level of the first wait; each further one has the next level. */
const FIRST_LEVEL = 3;

interface RetryRow {
  readonly group: string;
  readonly brokerName: string;
  readonly retries: number;
  readonly retryQueues: number;
  readonly order: boolean;
  /** Before each retry, such as 10s; those after the last are like it. */
  readonly waits: readonly string[];
  readonly totalMs: number;
}

const columns: Columns<RetryRow> = {
  BROKER: ({ brokerName }) => brokerName,
  RETRIES: ({ retries }) => String(retries),
  'WAITS BEFORE EACH': ({ waits }) => waits.join(' ') || '-',
  'IN ALL': ({ totalMs }) => showDuration(totalMs),
  THEN: ({ retryQueues }) => (retryQueues > 0 ? 'dead letter' : 'dropped at the first failure'),
};

export async function showRetries(
  invocation: Invocation,
  group: string,
  options: GroupOptions,
): Promise<void> {
  await using masters = await Masters.find(invocation, options);
  const places = await requirePlaces(masters, group, 'show the retries of');
  const rows = await Promise.all(places.map((place) => retryRows(masters, place)));
  const all = rows.flat();
  invocation.print(rowsText(invocation.form, all, columns));
  if (all.some(({ order }) => order)) {
    invocation.note(
      'It consumes in order: its consumers try again themselves, and wait as they like',
    );
  }
  invocation.note(`\`${invocation.gantry} admin group update ${group} --retries N\` changes it`);
  invocation.note(
    'Clients that name a limit themselves keep theirs: those of Java and Node, 16 if nothing else is set',
  );
}

async function retryRows(masters: Masters, { config, master }: GroupPlace): Promise<RetryRow[]> {
  if (config === undefined) return [];
  const { groupName: group, retryMaxTimes: retries, retryQueueNums: retryQueues } = config;
  const levels = await delayLevels(masters, master);
  const waits = waitsOf(levels, retryQueues > 0 ? retries : 0);
  const last = delayMs(levels.at(-1) ?? '');
  const more = retryQueues > 0 ? Math.max(0, retries - waits.length) : 0;
  const totalMs = waits.reduce((sum, wait) => sum + delayMs(wait), more * last);
  const order = config.consumeMessageOrderly;
  return [{ group, brokerName: master.brokerName, retries, retryQueues, order, waits, totalMs }];
}

async function delayLevels({ admin }: Masters, { address }: BrokerProcess): Promise<string[]> {
  const settings = await admin.brokerConfig(address);
  return (settings.get('messageDelayLevel') ?? '').split(' ').filter((level) => level !== '');
}

/** The waits before the retries, up to the longest one. */
export function waitsOf(levels: readonly string[], retries: number): string[] {
  const waits = levels.slice(FIRST_LEVEL - 1);
  return waits.slice(0, retries);
}

/** For example `4 h 46 min`. */
export function showDuration(ms: number): string {
  const minutes = Math.round(ms / 60_000);
  if (minutes < 1) return `${Math.round(ms / 1000)} s`;
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.round(hours / 24)} days`;
}
