/**
 * Decides where a group begins in a queue in which it has no offset. A group that has an offset in the
 * topic, on any broker group, has been waiting for that queue's messages, so it must skip none of them.
 * Only a new group may choose its start.
 *
 * The members of a new group do not reach all queues at the same moment. So the broker remembers when a
 * group began, and older messages do not count as awaited. These times are only in memory: a group
 * whose time is forgotten may get old messages, but misses none.
 */
import { Failure, GROUP_LENGTH_MAX, isRetryTopic } from '../../../protocol/mod.ts';
import { andThen, BoundedMap, type Clock } from '../../../runtime/mod.ts';
import type { ConsumeQueue, SearchStore } from '../../../store/mod.ts';
import { queuesOf } from '../../clients/progress.ts';
import type { GroupsElsewhere } from '../../clients/readers/groups-elsewhere.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import type { Topic } from '../../tables/topics/topic.ts';

export interface FirstOffsetsParts {
  readonly clock: Clock;
  readonly store: SearchStore;
  readonly offsets: Pick<ConsumerOffsets, 'groupsOf' | 'has'>;
  readonly elsewhere: GroupsElsewhere;
}

/** The age of a group whose beginning is not known. It is longer than any message is kept. */
const OLD_MS = Number.MAX_SAFE_INTEGER;
/** The time in which the members of a new group ask for their first offsets. */
const NEW_MS = 60_000;
/** Name servers drop a dead broker within this time. A broker that stays silent longer is ignored. */
const SILENT_MS_MAX = 150_000;
/** The size of each table below. If a table is full, its oldest entry is forgotten. */
const ENTRIES_MAX = 10_000;

export class FirstOffsets {
  readonly #parts: FirstOffsetsParts;
  /** By `topic@group`: when the group last came without any offset in the topic (monotonic). */
  readonly #beganMs = new BoundedMap<string, number>(ENTRIES_MAX);
  /** By topic: since when one of its broker groups does not answer (monotonic). */
  readonly #silentSinceMs = new BoundedMap<string, number>(ENTRIES_MAX);

  constructor(parts: FirstOffsetsParts) {
    this.#parts = parts;
  }

  /** Call this when a consumer looks for its start in a topic that exists. */
  noteArrival(topic: string, group: string): void {
    const { clock, offsets } = this.#parts;
    if (offsets.has(topic, group) || group.length > GROUP_LENGTH_MAX) return;
    this.#beganMs.renew(`${topic}@${group}`, clock.monotonicMs());
  }

  /** For each group with an offset in the topic: how many milliseconds ago it began. */
  agesIn(topic: string): Map<string, number> {
    const groups = this.#parts.offsets.groupsOf(topic);
    return new Map(groups.map((group) => [group, this.#ageOf(topic, group)]));
  }

  /** Whether a pulling group must begin at the queue's first message. If not, its client chooses. */
  awaitsAll(queue: ConsumeQueue, group: string): boolean | Promise<boolean> {
    return andThen(this.#findAge(queue.topic.name, group), (ageMs) => {
      if (ageMs === undefined || ageMs > NEW_MS) return ageMs !== undefined;
      return andThen(this.#offsetsSince([queue], ageMs), ([start = 0]) =>
        this.#parts.store.whenLoaded(() => start <= queue.servedFrom),
      );
    });
  }

  /** By queue id, the first message that a popping group waits for. Empty if the group is new. */
  findAwaited(topic: Topic, group: string): readonly number[] | Promise<readonly number[]> {
    const { store } = this.#parts;
    const readQueues = (): ConsumeQueue[] => {
      const queues = queuesOf(topic);
      return queues.some(({ maxOffset, servedFrom }) => maxOffset > servedFrom) ? queues : [];
    };
    return andThen(store.whenLoaded(readQueues), (queues) => {
      if (queues.length === 0) return [];
      return andThen(this.#findAge(topic.name, group), (ageMs) =>
        ageMs === undefined ? [] : this.#offsetsSince(queues, ageMs),
      );
    });
  }

  #ageOf(topic: string, group: string): number {
    const beganMs = this.#beganMs.get(`${topic}@${group}`);
    return beganMs === undefined ? OLD_MS : Math.ceil(this.#parts.clock.monotonicMs() - beganMs);
  }

  /** The group's highest age on any broker group; undefined if it has no offset in the topic. */
  #findAge(topic: string, group: string): number | undefined | Promise<number | undefined> {
    const { elsewhere, offsets } = this.#parts;
    const own = offsets.has(topic, group) ? [this.#ageOf(topic, group)] : [];
    if (own[0] === OLD_MS || isRetryTopic(topic) || !elsewhere.mayExist) return own[0];
    return elsewhere.ask(topic).then(({ answers, silent }) => {
      const others = [...answers.values()].flatMap(({ agesMs }) => agesMs?.get(group) ?? []);
      const ages = [...own, ...others];
      if (silent.length === 0) this.#silentSinceMs.delete(topic);
      else if (ages.length === 0) this.#requireNoWait(topic, silent);
      return ages.length === 0 ? undefined : Math.max(...ages);
    });
  }

  #requireNoWait(topic: string, silent: readonly string[]): void {
    const nowMs = this.#parts.clock.monotonicMs();
    const sinceMs = this.#silentSinceMs.get(topic) ?? nowMs;
    this.#silentSinceMs.renew(topic, sinceMs);
    if (nowMs - sinceMs >= SILENT_MS_MAX) return;
    throw new Failure(
      'ServiceNotAvailable',
      `Cannot tell whether the group is new in ${topic}: no answer from ${silent.join(', ')}, ask again`,
    );
  }

  #offsetsSince(queues: readonly ConsumeQueue[], ageMs: number): number[] | Promise<number[]> {
    const { clock, store } = this.#parts;
    return store.times.search(queues, Math.max(0, clock.wallMs() - ageMs), 'LOWER');
  }
}
