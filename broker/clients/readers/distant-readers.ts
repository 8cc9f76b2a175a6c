/**
 * Remembers which groups read a topic on its other broker groups. If one of those is silent or has left
 * the route, its last answer stands for a retention time. There is at most one entry for each topic.
 */
import { type Clock, inParts } from '../../../runtime/mod.ts';
import type { Elsewhere, GroupsElsewhere } from './groups-elsewhere.ts';

const FRESH_MS = 30_000;
/** The pause before a broker group is asked again, if its readers are unknown. */
const RETRY_MS = 5000;
/** A name server that has just started knows no topics. So its denial is believed only after this time. */
const DENIED_MS_MIN = 150_000;
const TOPICS_AT_ONCE = 256;

interface Known {
  /** By broker group. */
  readonly answers: Map<string, { readonly groups: Set<string>; readonly atMs: number }>;
  /** Who has not said who reads the topic. */
  silent: string | undefined;
  /** Monotonic, like `deniedMs`. */
  dueMs: number;
  /** Since when the name servers say that the topic is in no route. */
  deniedMs: number | undefined;
}

export class DistantReaders {
  readonly #clock: Clock;
  readonly #elsewhere: Pick<GroupsElsewhere, 'ask' | 'mayExist'>;
  /** Messages that were stored up to this time have expired. */
  readonly #cutoffMs: () => number;
  readonly #known = new Map<string, Known>();

  constructor(
    clock: Clock,
    elsewhere: Pick<GroupsElsewhere, 'ask' | 'mayExist'>,
    cutoffMs: () => number,
  ) {
    this.#clock = clock;
    this.#elsewhere = elsewhere;
    this.#cutoffMs = cutoffMs;
  }

  get mayExist(): boolean {
    return this.#elsewhere.mayExist;
  }

  /** Asks about those of the topics whose answers are not fresh. */
  async refresh(topics: readonly string[]): Promise<void> {
    if (!this.#elsewhere.mayExist) return;
    const nowMs = this.#clock.monotonicMs();
    const due = topics.filter((topic) => (this.#known.get(topic)?.dueMs ?? 0) <= nowMs);
    for (const some of inParts(due, TOPICS_AT_ONCE)) {
      await Promise.all(
        some.map(async (topic) => this.#note(topic, await this.#elsewhere.ask(topic))),
      );
    }
  }

  groupsOf(topic: string): string[] {
    return [...(this.#known.get(topic)?.answers.values() ?? [])].flatMap(({ groups }) => [
      ...groups,
    ]);
  }

  findSilent(topic: string): string | undefined {
    return this.#known.get(topic)?.silent;
  }

  forgetTopic(topic: string): void {
    this.#known.delete(topic);
  }

  forgetGroup(group: string): void {
    for (const { answers } of this.#known.values()) {
      for (const { groups } of answers.values()) groups.delete(group);
    }
  }

  /** Only an answer ends a doubt: without a route, the former doubt stands. */
  #note(topic: string, { answers, route, silent }: Elsewhere): void {
    const nowMs = this.#clock.monotonicMs();
    const known: Known = this.#known.get(topic) ?? {
      answers: new Map(),
      silent: 'the name server',
      dueMs: 0,
      deniedMs: undefined,
    };
    this.#known.set(topic, known);
    for (const [name, { atMs }] of known.answers) {
      if (atMs < this.#cutoffMs()) known.answers.delete(name);
    }
    for (const [name, { groupList }] of answers) {
      known.answers.set(name, { groups: new Set(groupList), atMs: this.#clock.wallMs() });
    }
    known.deniedMs = route === 'denied' ? (known.deniedMs ?? nowMs) : undefined;
    const isInNoRoute = nowMs - (known.deniedMs ?? nowMs) >= DENIED_MS_MIN;
    if (route === 'found' || isInNoRoute) {
      known.silent = silent.find((name) => !known.answers.has(name));
    }
    known.dueMs = nowMs + (known.silent === undefined ? FRESH_MS : RETRY_MS);
  }
}
