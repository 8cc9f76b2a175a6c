/**
 * Wakes held pops and notifications (`clients/held-requests.ts`). They wait in one list, a `Line`, for
 * each group and topic. A list is woken when its topic or a retry topic gets messages, or when an order
 * lock ends. The options `popPollingSize` and `maxPopPollingSize` limit the lists.
 */

import type { ServerConnection } from '../../../network/remoting/mod.ts';
import { realTopicOf } from '../../../protocol/mod.ts';
import type { Timer } from '../../../runtime/mod.ts';
import {
  dueClockOf,
  dueSleepMs,
  SlicedJob,
  type Slices,
  visitInSlices,
} from '../../../runtime/mod.ts';
import { type FilterKind, FilterTurns } from '../../clients/filters/filter-turns.ts';
import { FILTER_BYTES_PER_CHARACTER } from '../../clients/held-memory.ts';
import { HeldRequest, HeldRequests } from '../../clients/held-requests.ts';
import type { PopParts } from './parts.ts';
import { READERS_PER_SLICE } from './state.ts';

export interface Poll {
  readonly topic: string;
  readonly group: string;
  readonly queueId: number;
  /** If one poll in a list finds nothing, the other polls of the same kind are not tried. */
  readonly kind: string;
  /** The polls of each version of a group are a kind of their own. A client's version can change. */
  versionOf(): string;
  readonly connection: ServerConnection;
  readonly filter: FilterKind;
  readonly filterLength: number;
  /** Searches again. If the poll keeps waiting, returns the milliseconds until its next search. */
  attempt(): 'ended' | number;
  giveUp(): void;
}

type PollsParts = Pick<PopParts, 'clock' | 'config' | 'heldMemory'>;

interface Line {
  readonly key: string;
  readonly group: string;
  /** The topic and its retry topics. */
  readonly topics: readonly string[];
  /** The oldest poll is first. */
  readonly polls: Set<HeldPoll>;
  filter: FilterKind;
  alarm: { readonly timer: Timer; readonly atMs: number } | undefined;
}

/** The memory of a poll without its filter. */
const POLL_BYTES = 2048;

export class Polls {
  readonly held: HeldRequests<HeldPoll>;
  readonly #parts: PollsParts;
  readonly #lines = new Map<string, Line>();
  readonly #byTopic = new Map<string, Set<Line>>();
  readonly #waking: SlicedJob;
  readonly #filtering: FilterTurns<Line>;
  #mustWakeAll = false;

  constructor(parts: PollsParts) {
    this.#parts = parts;
    const countMax = (): number => parts.config.maxPopPollingSize;
    this.held = new HeldRequests(parts, countMax, (held) => this.#remove(held));
    this.#waking = new SlicedJob(parts.clock);
    this.#filtering = new FilterTurns(parts.clock, (line) => this.#wake(line));
  }

  count(topic: string, group: string, queueId: number): number {
    const polls = this.#lines.get(`${topic}@${group}`)?.polls ?? [];
    return [...polls].filter(({ poll }) => poll.queueId === queueId).length;
  }

  /** Returns false if too many polls wait. `againMs` is the delay until the next search. */
  hold(poll: Poll, waitMs: number, againMs: number): boolean {
    const { clock, config, heldMemory } = this.#parts;
    const known = this.#lines.get(`${poll.topic}@${poll.group}`);
    if ((known?.polls.size ?? 0) >= config.popPollingSize) return false;
    const held = new HeldPoll(poll, known ?? newLine(poll));
    const tenant = heldMemory.findOwners().findOwner(poll.group);
    if (!this.held.hold(held, clock.monotonicMs() + waitMs, tenant)) return false;
    const { line } = held;
    if (known === undefined) this.#addLine(line);
    line.polls.add(held);
    line.filter = poll.filter;
    this.#setAlarm(line, againMs);
    return true;
  }

  wake(topic: string): void {
    const lines = this.#byTopic.get(topic);
    if (lines !== undefined) for (const line of lines) this.#wakeInTurn(line);
  }

  wakeGroup(topic: string, group: string): void {
    for (const line of this.#byTopic.get(topic) ?? []) if (line.group === group) this.#wake(line);
  }

  /** For members that have stopped before a message which another member has taken now. */
  wakeSoon(topic: string, group: string): void {
    const line = this.#lines.get(`${topic}@${group}`);
    if (line !== undefined) this.#setAlarm(line, 0);
  }

  /** Wakes some polls at once, and the others in the next turns. */
  wakeAll(): void {
    this.#mustWakeAll = true;
    this.#waking.start(this.#wakeInSlices());
  }

  /** Wakes all polls in this turn. For a stopping broker, which closes its connections next. */
  wakeAllAtOnce(): void {
    for (const line of this.#lines.values()) this.#wake(line);
  }

  /** If `wakeAll` is called during a pause, another pass follows for the polls already visited. */
  *#wakeInSlices(): Slices {
    while (this.#mustWakeAll) {
      this.#mustWakeAll = false;
      yield* visitInSlices(
        [...this.#lines.values()],
        (line) => this.#wakeInTurn(line),
        READERS_PER_SLICE,
      );
    }
  }

  #wakeInTurn(line: Line): void {
    if (line.filter === 'none') this.#wake(line);
    else this.#filtering.add(line, line.filter, line.topics[0]);
  }

  #wake(line: Line): void {
    const emptyKinds = new Set<string>();
    for (const held of line.polls) {
      const { poll } = held;
      const kind = `${poll.versionOf()} ${poll.kind}`;
      if (emptyKinds.has(kind)) continue;
      const outcome = poll.attempt();
      if (outcome === 'ended') this.held.release(held);
      else {
        emptyKinds.add(kind);
        this.#setAlarm(line, outcome);
      }
    }
  }

  #setAlarm(line: Line, againMs: number): void {
    if (againMs === Number.POSITIVE_INFINITY) return;
    const clock = dueClockOf(this.#parts.clock);
    const delayMs = dueSleepMs(this.#parts.clock, againMs);
    const atMs = clock.monotonicMs() + delayMs;
    if (line.alarm !== undefined && line.alarm.atMs <= atMs) return;
    line.alarm?.timer.cancel();
    const timer = clock.after(delayMs, () => {
      line.alarm = undefined;
      this.#wakeInTurn(line);
    });
    line.alarm = { timer, atMs };
  }

  #addLine(line: Line): void {
    this.#lines.set(line.key, line);
    for (const name of line.topics) {
      this.#byTopic.set(name, (this.#byTopic.get(name) ?? new Set()).add(line));
    }
  }

  #remove(held: HeldPoll): void {
    const { line } = held;
    line.polls.delete(held);
    if (line.polls.size > 0) return;
    line.alarm?.timer.cancel();
    this.#lines.delete(line.key);
    for (const name of line.topics) {
      const lines = this.#byTopic.get(name);
      lines?.delete(line);
      if (lines?.size === 0) this.#byTopic.delete(name);
    }
  }
}

class HeldPoll extends HeldRequest {
  override readonly connection: ServerConnection;
  override readonly heldBytes: number;
  readonly poll: Poll;
  readonly line: Line;

  constructor(poll: Poll, line: Line) {
    super();
    this.connection = poll.connection;
    this.heldBytes = POLL_BYTES + FILTER_BYTES_PER_CHARACTER * poll.filterLength;
    this.poll = poll;
    this.line = line;
  }

  override giveUp(): void {
    this.poll.giveUp();
  }
}

function newLine({ topic, group }: Poll): Line {
  const topics = [topic, realTopicOf(topic, group, 1), realTopicOf(topic, group, 2)];
  const key = `${topic}@${group}`;
  return { key, group, topics, polls: new Set(), filter: 'none', alarm: undefined };
}
