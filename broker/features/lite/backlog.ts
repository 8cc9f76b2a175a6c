/**
 * Counts the unread messages in all light queues. A group reads a queue if it has an offset there, or
 * has subscribed to the lite topic. A count may be too high, but 0 always means that all is read.
 */
import { groupAttribute, type LightBacklog } from '../../../protocol/bodies/mod.ts';
import { splitLiteQueue } from '../../../protocol/mod.ts';
import type { LightQueue } from '../../../store/mod.ts';
import type { LiteConsumers } from './lite-consumers.ts';
import { LiteLags } from './lite-lag.ts';

const PLAIN = '%LMQ%';
const GROUPS_MAX = 100;
/** Finding a queue's first offset may need a read. After this many reads, that offset is taken as 0. */
const READS_MAX = 10_000;
/** Limits the names of queues and readers in one answer to about 2 MiB. */
const LISTED_CHARACTERS_MAX = 2_000_000;
/** The size of one entry in the answer, without its names. */
const ENTRY_CHARACTERS = 32;

interface Counts {
  readonly topic: string;
  readonly unread: Map<string, number>;
  received: number;
  unclaimed: number;
  queues: Map<string, { messages: number; readers: string[] }> | undefined;
}

/** Throws `DiskError`. */
export function* countBacklogs(lite: LiteConsumers): Generator<'pause', LightBacklog[]> {
  const bound = new LiteLags(lite).boundGroups();
  const all = new Map<string, Counts>();
  const budget = { reads: READS_MAX, characters: LISTED_CHARACTERS_MAX };
  for (const queues of lite.parts.store.light.list('')) {
    for (const queue of queues) {
      const [topic = PLAIN, liteTopic = ''] = splitLiteQueue(queue.name) ?? [];
      const counts = all.get(topic) ?? {
        topic,
        unread: new Map(),
        received: 0,
        unclaimed: 0,
        queues: new Map(),
      };
      all.set(topic, counts);
      counts.received += queue.maxOffset;
      if (!queue.hasMessages && counts.queues === undefined) continue;
      const subscribed = (bound.get(topic) ?? []).filter((it) => isSubscribed(lite, it, liteTopic));
      const offsets = new Map([
        ...subscribed.map((it) => [it, 0] as const),
        ...queue.listOffsets(),
      ]);
      addToList(counts, queue, [...offsets.keys()], budget);
      if (queue.hasMessages) addUnread(counts, queue, offsets, budget);
    }
    yield 'pause';
  }
  return [...all.values()];
}

function isSubscribed(lite: LiteConsumers, group: string, liteTopic: string): boolean {
  const isWildcard = groupAttribute(lite.parts.groups.peek(group), 'lite.sub.wildcard');
  return isWildcard || Boolean(lite.find(group)?.subscribersOf(liteTopic).length);
}

function addToList(
  counts: Counts,
  queue: LightQueue,
  readers: string[],
  budget: { characters: number },
): void {
  const messages = queue.hasMessages ? queue.maxOffset : 0;
  if (counts.queues === undefined || messages + readers.length === 0) return;
  budget.characters -= ENTRY_CHARACTERS + queue.name.length + readers.join().length;
  if (budget.characters < 0) counts.queues = undefined;
  else counts.queues.set(queue.name, { messages, readers });
}

function addUnread(
  counts: Counts,
  queue: LightQueue,
  offsets: ReadonlyMap<string, number>,
  budget: { reads: number },
): void {
  const { unread } = counts;
  const countFrom = (offset: number): number =>
    queue.maxOffset - Math.max(offset, budget.reads-- > 0 ? queue.servedFrom : 0);
  if (offsets.size === 0) counts.unclaimed += countFrom(0);
  for (const [group, offset] of offsets) {
    if (offset >= queue.maxOffset) continue;
    const name = unread.has(group) || unread.size < GROUPS_MAX ? group : '*';
    unread.set(name, (unread.get(name) ?? 0) + countFrom(offset));
  }
}
