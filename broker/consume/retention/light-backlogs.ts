/**
 * Like `backlogs.ts`, for light queues. There may be millions, so their backlogs are added up for each
 * group and parent topic.
 */
import { groupAttribute } from '../../../protocol/bodies/mod.ts';
import { isSystemGroup, splitLiteQueue } from '../../../protocol/mod.ts';
import { type LightQueue, searchQueue } from '../../../store/mod.ts';
import type { Backlog, BacklogParts, LogRange } from './backlogs.ts';

/** Stands for the topic of light queues that have no parent. */
const PLAIN = '%LMQ%';

export interface LightBacklogParts extends Pick<BacklogParts, 'groups' | 'store'> {
  readonly listLiteSubscribers: (parent: string, liteTopic: string) => string[];
}

/** One survey. Subscribers and wildcard groups wait for a lite topic even before their first offset. */
export class LightBacklogs {
  readonly #parts: LightBacklogParts;
  /** By parent topic. */
  #wildcardGroups = new Map<string, string[]>();

  constructor(parts: LightBacklogParts) {
    this.#parts = parts;
  }

  /** The names of the light queues that may have unread messages in the log, in parts. */
  *list(): Generator<string[]> {
    const { groups, store } = this.#parts;
    if (store.light.count === 0) return;
    this.#wildcardGroups = listWildcardGroups(groups);
    for (const queues of store.light.list('')) {
      yield queues.filter((queue) => this.#mayHaveUnread(queue)).map(({ name }) => name);
    }
  }

  measure(name: string, range: LogRange): Backlog[] {
    const { groups, store } = this.#parts;
    const queue = store.light.find(name);
    if (queue === undefined) return [];
    const [topic = PLAIN] = splitLiteQueue(name) ?? [];
    const firstFrom = (offset: number, logOffset: number): number => {
      const isBefore = (at: number) => (queue.read(at, 1)[0]?.logOffset ?? Infinity) < logOffset;
      return isBefore(offset) ? searchQueue(offset, queue.maxOffset, isBefore) : offset;
    };
    const measure = (group: string | undefined, offset: number): Backlog => {
      const [first] = queue.read(firstFrom(offset, store.minOffset), 1);
      const { logOffset: from = Infinity, queueOffset = 0 } = first ?? {};
      const isCounted = group !== undefined && from < range.end;
      const count = isCounted
        ? firstFrom(queueOffset, range.end) - firstFrom(queueOffset, range.start)
        : 0;
      return { topic, group, from, count, progress: offset };
    };
    const readers = queue
      .listOffsets()
      .filter(([group]) => !isSystemGroup(group) && groups.peek(group) !== undefined);
    const backlogs = [
      ...readers.map(([group, offset]) => measure(group, offset)),
      ...this.#listNewReaders(queue).map((group) => ({
        ...measure(group, queue.minOffset),
        progress: 0,
      })),
    ];
    // A plain light queue has only entries. Its messages belong to an ordinary topic, which decides.
    return backlogs.length > 0 || topic === PLAIN
      ? backlogs
      : [measure(undefined, queue.minOffset)];
  }

  #mayHaveUnread(queue: LightQueue): boolean {
    if (!queue.hasMessages) return false;
    const offsets = queue.listOffsets();
    if (offsets.length === 0 || offsets.some(([, offset]) => offset < queue.maxOffset)) return true;
    return this.#listNewReaders(queue).length > 0;
  }

  /** The subscribers and wildcard groups that have no offset in the queue yet. */
  #listNewReaders(queue: LightQueue): string[] {
    const [parent = PLAIN, liteTopic = ''] = splitLiteQueue(queue.name) ?? [];
    const subscribers = this.#parts.listLiteSubscribers(parent, liteTopic);
    const readers = [...(this.#wildcardGroups.get(parent) ?? []), ...subscribers];
    if (readers.length === 0) return [];
    const known = new Map(queue.listOffsets());
    return [...new Set(readers)].filter((group) => !known.has(group));
  }
}

/** Adds the backlog to the sum for its group and topic. */
export function addUp(sums: Map<string, Backlog>, backlog: Backlog): void {
  const key = `${backlog.topic}@${backlog.group ?? ''}`;
  const { count = 0, from = Infinity, progress = 0 } = sums.get(key) ?? {};
  sums.set(key, {
    ...backlog,
    from: Math.min(from, backlog.from),
    count: count + backlog.count,
    progress: progress + backlog.progress,
  });
}

function listWildcardGroups(groups: LightBacklogParts['groups']): Map<string, string[]> {
  const byParent = new Map<string, string[]>();
  for (const name of groups.names()) {
    const settings = groups.peek(name);
    const parent = groupAttribute(settings, 'lite.bind.topic');
    if (parent === undefined || !groupAttribute(settings, 'lite.sub.wildcard')) continue;
    byParent.set(parent, [...(byParent.get(parent) ?? []), name]);
  }
  return byParent;
}
