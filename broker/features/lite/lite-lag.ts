/**
 * Measures how far a group is behind in the lite topics that it has subscribed to or has an offset in.
 * Measuring looks at every light queue, so it runs in slices.
 */
import { groupAttribute, type LiteLag } from '../../../protocol/bodies/mod.ts';
import { liteQueueOf } from '../../../protocol/mod.ts';
import type { LightQueue } from '../../../store/mod.ts';
import type { LiteConsumers } from './lite-consumers.ts';

/** Lag metrics are cached for this time per light queue: 30 s with a million queues. */
const KEPT_MS_PER_QUEUE = 0.03;

export interface GroupLag {
  readonly messages: number;
  /** The lite topics with the most unread messages, sorted. `oldest` ranks them by age instead. */
  readonly largest: readonly LiteLag[];
  readonly oldest: readonly LiteLag[];
}

interface Behind {
  readonly liteTopic: string;
  readonly consumerOffset: number;
  readonly lagCount: number;
  readonly logOffset: number;
}

export class LiteLags {
  readonly #lite: LiteConsumers;
  #kept = new Map<string, number>();
  #keptUntilMs = 0;
  readonly #recent = new WeakMap<object, { readonly lag: GroupLag; readonly untilMs: number }>();

  constructor(lite: LiteConsumers) {
    this.#lite = lite;
  }

  boundGroups(): Map<string, string[]> {
    const { groups } = this.#lite.parts;
    const byParent = new Map<string, string[]>();
    for (const name of groups.names()) {
      const parent = groupAttribute(groups.peek(name), 'lite.bind.topic');
      if (parent === undefined) continue;
      if (!byParent.has(parent)) byParent.set(parent, []);
      byParent.get(parent)?.push(name);
    }
    return byParent;
  }

  /** The unread messages of all bound groups. Yields undefined where it should pause. */
  *all(): Generator<{ group: string; parent: string; messages: number } | undefined> {
    const { clock, offsets, role, store } = this.#lite.parts;
    if (store.light.count === 0 || !role.isMaster) return;
    const isKept = clock.monotonicMs() < this.#keptUntilMs;
    const measured = new Map<string, number>();
    for (const [parent, groups] of this.boundGroups()) {
      // Skip a group that also reads the parent topic. It already has a series with these labels.
      for (const group of groups.filter((name) => !offsets.has(parent, name))) {
        let messages = isKept ? this.#kept.get(group) : undefined;
        const steps = this.measure(group, parent, 0);
        while (messages === undefined) {
          const step = steps.next();
          if (step.done === true) messages = step.value.messages;
          else yield undefined;
        }
        measured.set(group, messages);
        yield { group, parent, messages };
      }
    }
    this.#kept = measured;
    if (!isKept) this.#keptUntilMs = clock.monotonicMs() + KEPT_MS_PER_QUEUE * store.light.count;
  }

  /** A cached lag, for summaries that are polled often. Undefined if the group has no parent topic. */
  *recent(group: string): Generator<undefined, (GroupLag & { parent: string }) | undefined> {
    const { clock, groups, store } = this.#lite.parts;
    const settings = groups.peek(group);
    const parent = groupAttribute(settings, 'lite.bind.topic');
    if (settings === undefined || parent === undefined) return undefined;
    const known = this.#recent.get(settings);
    if (known !== undefined && clock.monotonicMs() < known.untilMs) return { ...known.lag, parent };
    const steps = this.measure(group, parent, 1);
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) yield undefined;
    const untilMs = clock.monotonicMs() + Math.floor(KEPT_MS_PER_QUEUE * store.light.count);
    this.#recent.set(settings, { lag: step.value, untilMs });
    return { ...step.value, parent };
  }

  /** Names up to `listedMax` lite topics in each list. Throws `DiskError`. */
  *measure(group: string, parent: string, listedMax: number): Generator<'pause', GroupLag> {
    const { store } = this.#lite.parts;
    const prefix = liteQueueOf(parent);
    let messages = 0;
    let largest: Behind[] = [];
    let oldest: Behind[] = [];
    for (const queues of store.light.list(prefix)) {
      const behind = this.#findBehind(queues, group, prefix, listedMax > 0);
      messages += behind.reduce((sum, { lagCount }) => sum + lagCount, 0);
      if (listedMax > 0) {
        largest = [...largest, ...behind]
          .sort((a, b) => b.lagCount - a.lagCount)
          .slice(0, listedMax);
        oldest = [...oldest, ...behind]
          .sort((a, b) => a.logOffset - b.logOffset)
          .slice(0, listedMax);
      }
      yield 'pause';
    }
    const withTime = ({ consumerOffset, lagCount, liteTopic }: Behind): LiteLag => {
      const queue = store.light.find(prefix + liteTopic);
      const timeMs = queue && store.lightStoreTimeOf(queue, consumerOffset);
      return { consumerOffset, lagCount, liteTopic, earliestUnconsumedTimestamp: timeMs ?? -1 };
    };
    return { messages, largest: largest.map(withTime), oldest: oldest.map(withTime) };
  }

  #findBehind(
    queues: readonly LightQueue[],
    group: string,
    prefix: string,
    needsLogOffset: boolean,
  ): Behind[] {
    const lite = this.#lite;
    const { groups, store } = lite.parts;
    const isWildcard = groupAttribute(groups.peek(group), 'lite.sub.wildcard');
    const members = lite.find(group);
    // If retention has removed log files, read the entry to learn whether the message has expired.
    const readsEntry = needsLogOffset || store.minOffset > 0;
    return queues
      .filter((queue) => lite.hasUnread(queue, group))
      .flatMap((queue) => {
        const liteTopic = queue.name.slice(prefix.length);
        const committed = lite.journal.offsetOf(queue, group);
        const isSubscribed = isWildcard || Boolean(members?.subscribersOf(liteTopic).length);
        if (committed === undefined && !isSubscribed) return [];
        const position = { queueOffset: committed ?? 0, logOffset: 0 };
        const isInLog = readsEntry && !queue.isOnlyInTier(position.queueOffset);
        const { logOffset, queueOffset } =
          (isInLog && queue.read(position.queueOffset, 1)[0]) || position;
        return {
          liteTopic,
          consumerOffset: queueOffset,
          lagCount: queue.maxOffset - queueOffset,
          logOffset,
        };
      });
  }
}
