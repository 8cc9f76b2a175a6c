/**
 * Long polling: pops and notifications that found nothing wait here, in one line for each group and
 * topic. A line wakes when its topic or a retry topic grows, or when an order lock ends. The options
 * `popPollingSize` and `maxPopPollingSize` bound the lines.
 */
import { realTopicOf } from '../../protocol/mod.ts';
import type { ServerConnection } from '../../remoting/mod.ts';
import type { Timer } from '../../runtime/mod.ts';
import { SlicedJob, type Slices, visitInSlices } from '../../runtime/mod.ts';
import { FILTER_BYTES_PER_CHARACTER, type Share } from '../clients/held-memory.ts';
import { type FilterKind, FilterTurns } from '../filters/filter-turns.ts';
import type { PopParts } from './parts.ts';
import { READERS_PER_SLICE } from './state.ts';

export interface Poll {
  readonly topic: string;
  readonly group: string;
  readonly queueId: number;
  /** If one poll of a line finds nothing, so do the others of its kind. */
  readonly kind: string;
  /** The same holds only within a version, which changes with the canary of the group. */
  isCanary(): boolean;
  readonly connection: ServerConnection;
  readonly filter: FilterKind;
  readonly filterLength: number;
  /**
   * Searches again. If the poll continues: the milliseconds until the next search without a
   * wake-up.
   */
  attempt(): 'ended' | number;
  /** Ends the poll without messages. */
  giveUp(): void;
}

type PollsParts = Pick<PopParts, 'clock' | 'config' | 'heldMemory'>;

interface Held {
  readonly deadline: Timer;
  readonly share: Share;
}

interface Line {
  readonly key: string;
  readonly group: string;
  /** The topic and its retry topics. */
  readonly topics: readonly string[];
  /** The oldest first. */
  readonly polls: Map<Poll, Held>;
  /** The kind of filter of its newest poll. */
  filter: FilterKind;
  alarm: { readonly timer: Timer; readonly atMs: number } | undefined;
}

/** Locks end by the wall clock, which may be changed meanwhile. */
const ALARM_MS_MAX = 1000;
/** The memory of a poll without its filter. */
const POLL_BYTES = 2048;

export class Polls {
  readonly #parts: PollsParts;
  readonly #lines = new Map<string, Line>();
  readonly #byTopic = new Map<string, Set<Line>>();
  readonly #byConnection = new Map<ServerConnection, Set<Poll>>();
  readonly #waking: SlicedJob;
  readonly #filtering: FilterTurns<Line>;
  #mustWakeAll = false;
  #held = 0;

  constructor(parts: PollsParts) {
    this.#parts = parts;
    this.#waking = new SlicedJob(parts.clock);
    this.#filtering = new FilterTurns(parts.clock, (line) => this.#wake(line));
  }

  get held(): number {
    return this.#held;
  }

  count(topic: string, group: string, queueId: number): number {
    const polls = this.#lines.get(`${topic}@${group}`)?.polls.keys() ?? [];
    return [...polls].filter((poll) => poll.queueId === queueId).length;
  }

  /** Returns false if too many polls wait. `againMs` is the result of the first attempt. */
  hold(poll: Poll, waitMs: number, againMs: number): boolean {
    const { clock, config, heldMemory } = this.#parts;
    const known = this.#findLine(poll);
    if (
      this.#held >= config.maxPopPollingSize ||
      (known?.polls.size ?? 0) >= config.popPollingSize
    ) {
      return false;
    }
    const tenant = heldMemory.tenants?.findOwner(poll.group);
    const free = config.maxPopPollingSize - this.#held;
    const share = heldMemory.take(poll.connection.remote, bytesOf(poll), tenant, free);
    if (share === undefined) return false;
    const line = known ?? this.#addLine(poll);
    line.polls.set(poll, { deadline: clock.after(waitMs, () => this.#giveUp(poll)), share });
    line.filter = poll.filter;
    addTo(this.#byConnection, poll.connection, poll);
    this.#held++;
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

  /** Wakes some lines at once, and the others in the next turns. */
  wakeAll(): void {
    this.#mustWakeAll = true;
    this.#waking.start(this.#wakeInSlices());
  }

  /** For a stop, which closes the connections next. */
  wakeAllAtOnce(): void {
    for (const line of this.#lines.values()) this.#wake(line);
  }

  disconnect(connection: ServerConnection): void {
    for (const poll of this.#byConnection.get(connection) ?? []) this.#giveUp(poll);
  }

  /** A call of `wakeAll` in a pause causes another pass, for the lines that this one has passed. */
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
    for (const poll of line.polls.keys()) {
      const kind = poll.isCanary() ? `canary ${poll.kind}` : poll.kind;
      if (emptyKinds.has(kind)) continue;
      const outcome = poll.attempt();
      if (outcome === 'ended') this.#remove(poll);
      else {
        emptyKinds.add(kind);
        this.#setAlarm(line, outcome);
      }
    }
  }

  #setAlarm(line: Line, againMs: number): void {
    if (againMs === Number.POSITIVE_INFINITY) return;
    const { clock } = this.#parts;
    const delayMs = Math.min(againMs, ALARM_MS_MAX);
    const atMs = clock.monotonicMs() + delayMs;
    if (line.alarm !== undefined && line.alarm.atMs <= atMs) return;
    line.alarm?.timer.cancel();
    const timer = clock.after(delayMs, () => {
      line.alarm = undefined;
      this.#wakeInTurn(line);
    });
    line.alarm = { timer, atMs };
  }

  #findLine({ topic, group }: Pick<Poll, 'topic' | 'group'>): Line | undefined {
    return this.#lines.get(`${topic}@${group}`);
  }

  #addLine({ topic, group }: Poll): Line {
    const topics = [topic, realTopicOf(topic, group, 1), realTopicOf(topic, group, 2)];
    const line: Line = {
      key: `${topic}@${group}`,
      group,
      topics,
      polls: new Map(),
      filter: 'none',
      alarm: undefined,
    };
    this.#lines.set(line.key, line);
    for (const name of topics) addTo(this.#byTopic, name, line);
    return line;
  }

  #giveUp(poll: Poll): void {
    this.#remove(poll);
    poll.giveUp();
  }

  #remove(poll: Poll): void {
    const line = this.#findLine(poll);
    const held = line?.polls.get(poll);
    if (line === undefined || held === undefined) return;
    line.polls.delete(poll);
    held.deadline.cancel();
    this.#parts.heldMemory.giveBack(held.share, bytesOf(poll));
    removeFrom(this.#byConnection, poll.connection, poll);
    this.#held--;
    if (line.polls.size > 0) return;
    line.alarm?.timer.cancel();
    this.#lines.delete(line.key);
    for (const name of line.topics) removeFrom(this.#byTopic, name, line);
  }
}

function bytesOf({ filterLength }: Poll): number {
  return POLL_BYTES + FILTER_BYTES_PER_CHARACTER * filterLength;
}

function addTo<K, V>(sets: Map<K, Set<V>>, key: K, value: V): void {
  sets.set(key, (sets.get(key) ?? new Set<V>()).add(value));
}

function removeFrom<K, V>(sets: Map<K, Set<V>>, key: K, value: V): void {
  const set = sets.get(key);
  set?.delete(value);
  if (set?.size === 0) sets.delete(key);
}
