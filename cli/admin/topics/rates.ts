/** `gantry admin topic rates`: what comes into each topic, and what each group takes out of it. */
import { isOwnGroup, type Rates } from '../../../client/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { type Columns, rowsText } from '../rows.ts';
import { topicsByKind } from './list.ts';

interface RateRow {
  readonly topic: string;
  readonly inPerSecond: number;
  readonly inLastDay: number;
  /** Null if no group consumes the topic. */
  readonly group: string | null;
  readonly outPerSecond: number;
  readonly outLastDay: number;
}

const columns: Columns<RateRow> = {
  TOPIC: ({ topic }) => topic,
  'IN/S': ({ inPerSecond }) => inPerSecond.toFixed(1),
  'IN 24 H': ({ inLastDay }) => String(inLastDay),
  GROUP: ({ group }) => group ?? '-',
  'OUT/S': ({ outPerSecond }) => outPerSecond.toFixed(1),
  'OUT 24 H': ({ outLastDay }) => String(outLastDay),
};

export interface RateOptions {
  readonly topic?: string | undefined;
  readonly all?: boolean | undefined;
}

/** Prints the busiest topics first; without `all` only those that were used in the last day. */
export async function showRates(
  invocation: Invocation,
  { all = false, topic: only }: RateOptions,
): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  const groups = await groupsByTopic(masters);
  const rows: RateRow[] = [];
  for (const topic of await wantedTopics(masters, only)) {
    invocation.wait(`Asking for ${topic}`);
    const into = await sum(masters, 'TOPIC_PUT_NUMS', topic);
    const inside = { topic, inPerSecond: into.perSecond, inLastDay: into.lastDay };
    const found = [...(groups.get(topic) ?? [])].toSorted();
    for (const group of found.length === 0 ? [null] : found) {
      const out =
        group === null ? NOTHING : await sum(masters, 'GROUP_GET_NUMS', `${topic}@${group}`);
      rows.push({ ...inside, group, outPerSecond: out.perSecond, outLastDay: out.lastDay });
    }
  }
  const isShown = (row: RateRow): boolean =>
    all || only !== undefined || row.inLastDay > 0 || row.outLastDay > 0;
  const shown = rows
    .filter(isShown)
    .toSorted(
      (left, right) => right.inPerSecond - left.inPerSecond || right.inLastDay - left.inLastDay,
    );
  if (shown.length === 0) {
    invocation.note('No traffic was counted in the last day; --all shows all topics');
  }
  invocation.print(rowsText(invocation.form, shown, columns));
}

const NOTHING: Rates = { perSecond: 0, lastDay: 0 };

/** Over all masters. */
async function sum(masters: Masters, statistic: string, key: string): Promise<Rates> {
  const found = await masters.ask(({ address }) => {
    return masters.inspector.findRates(address, statistic, key);
  });
  return found.reduce<Rates>((total, rates = NOTHING) => {
    const perSecond = total.perSecond + rates.perSecond;
    return { perSecond, lastDay: total.lastDay + rates.lastDay };
  }, NOTHING);
}

/** The groups that have an offset in a topic. */
async function groupsByTopic(masters: Masters): Promise<Map<string, Set<string>>> {
  const offsets = await masters.ask(({ address }) => masters.direct.consumerOffsets(address, {}));
  const groups = new Map<string, Set<string>>();
  for (const { group, topic } of offsets.flat()) {
    if (isOwnGroup(group)) continue;
    const those = groups.get(topic) ?? new Set();
    groups.set(topic, those.add(group));
  }
  return groups;
}

async function wantedTopics({ admin }: Masters, only: string | undefined): Promise<string[]> {
  if (only === undefined) {
    const topics = await topicsByKind(admin);
    return topics.filter(({ kind }) => kind === 'normal').map(({ topic }) => topic);
  }
  if ((await admin.findRoute(only)) !== undefined) return [only];
  throw new Failure('TopicNotFound', `Cannot show the rates of "${only}": no broker has it`);
}
