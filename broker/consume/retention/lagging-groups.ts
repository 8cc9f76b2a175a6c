/**
 * What a broker remembers about groups that are behind: since when each has been idle, which of its
 * expired messages are counted already, and what was given up with a deleted group. Each broker of a
 * group watches for itself, so a new master knows this too.
 *
 * The file `gantry-lagging-groups.json` keeps this across restarts. Without it, idle times begin again,
 * so messages only stay longer.
 */
import { laggingGroups } from '../../../protocol/bodies/mod.ts';
import { MalformedFrame } from '../../../protocol/mod.ts';
import {
  DiskError,
  type Runtime,
  readBytes,
  replaceFile,
  SampledWarning,
} from '../../../runtime/mod.ts';
import type { Backlog } from './backlogs.ts';

/** An idle time is worth saving once it is this long. */
const SAVED_IDLE_MS = 1_800_000;
const UNUSABLE = 'Cannot read or save which groups are idle: their messages may stay longer';

interface Lagging {
  readonly progress: number;
  /** Since when the group has had neither members nor progress in the topic. */
  readonly sinceMs: number;
  /** By queue id: the offset up to which expired messages are counted. */
  readonly counted: Map<number, number>;
  isSaved: boolean;
}

export class LaggingGroups {
  readonly #runtime: Pick<Runtime, 'clock' | 'disk' | 'log'>;
  readonly #path: string;
  readonly #warning: SampledWarning;
  /** By `topic@group`. */
  #all = new Map<string, Lagging>();
  /** By topic: the end of the log when a blocking group was deleted. */
  #givenUp = new Map<string, number>();
  #isUnsaved = false;

  constructor(runtime: Pick<Runtime, 'clock' | 'disk' | 'log'>, folder: string) {
    this.#runtime = runtime;
    this.#path = `${folder}/gantry-lagging-groups.json`;
    this.#warning = new SampledWarning(runtime, UNUSABLE);
    this.#attempt(() => this.#load());
  }

  /** Takes the result of a survey. Groups that it does not list are forgotten. */
  update(backlogs: readonly Backlog[], hasMembers: (backlog: Backlog) => boolean): void {
    const nowMs = this.#runtime.clock.wallMs();
    const former = this.#all;
    this.#all = new Map();
    for (const backlog of backlogs) {
      const key = keyOf(backlog);
      const entry = renewed(former.get(key), backlog.progress, nowMs, hasMembers(backlog));
      this.#all.set(key, entry);
      this.#isUnsaved ||= !entry.isSaved && nowMs - entry.sinceMs >= SAVED_IDLE_MS;
    }
    // The file must not claim an idle time that has ended.
    for (const [key, entry] of former) {
      this.#isUnsaved ||= entry.isSaved && this.#all.get(key) !== entry;
    }
  }

  /** Whether the group was idle at `timeMs`, and has been ever since. */
  isIdleSince(backlog: Backlog, timeMs: number): boolean {
    return (this.#all.get(keyOf(backlog))?.sinceMs ?? Number.POSITIVE_INFINITY) < timeMs;
  }

  /** The number of the backlog's expired messages that no earlier call has returned. */
  takeExpired(backlog: Backlog): number {
    const { counted } = this.#all.get(keyOf(backlog)) as Lagging;
    let count = 0;
    for (const [queueId, { end, start }] of backlog.expired ?? []) {
      const more = end - Math.max(start, counted.get(queueId) ?? 0);
      if (more <= 0) continue;
      count += more;
      counted.set(queueId, end);
      this.#isUnsaved = true;
    }
    return count;
  }

  /** The topic's messages before `logEnd` then await no new group. */
  giveUp(topic: string, logEnd: number): void {
    this.#givenUp.set(topic, logEnd);
    this.#isUnsaved = true;
  }

  givenUpEndOf(topic: string): number {
    return this.#givenUp.get(topic) ?? 0;
  }

  forgetBefore(logStart: number): void {
    for (const [topic, end] of this.#givenUp) if (end <= logStart) this.#givenUp.delete(topic);
  }

  save(): void {
    if (!this.#isUnsaved) return;
    const nowMs = this.#runtime.clock.wallMs();
    const kept = [...this.#all].filter(
      ([, { counted, sinceMs }]) => counted.size > 0 || nowMs - sinceMs >= SAVED_IDLE_MS,
    );
    const groups = kept.map(([key, entry]) => ({ key, ...entry }));
    this.#attempt(() => {
      const bytes = laggingGroups.encode({ givenUp: this.#givenUp, groups }, 'standard');
      replaceFile(this.#runtime.disk, this.#path, bytes);
      for (const [, entry] of kept) entry.isSaved = true;
      this.#isUnsaved = false;
    });
  }

  #load(): void {
    const bytes = readBytes(this.#runtime.disk, this.#path);
    if (bytes.length === 0) return;
    const { givenUp, groups } = laggingGroups.decode(bytes);
    this.#givenUp = new Map(givenUp);
    for (const { key, counted, ...rest } of groups) {
      this.#all.set(key, { ...rest, counted: new Map(counted), isSaved: true });
    }
  }

  #attempt(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof MalformedFrame)) throw error;
      this.#warning.raise({ path: this.#path, error });
    }
  }
}

/** Returns `known` itself if the group is still idle. */
function renewed(
  known: Lagging | undefined,
  progress: number,
  nowMs: number,
  hasMembers: boolean,
): Lagging {
  if (known?.progress === progress && known.sinceMs <= nowMs && !hasMembers) return known;
  return {
    progress,
    sinceMs: nowMs,
    counted: known?.counted ?? new Map<number, number>(),
    isSaved: false,
  };
}

function keyOf({ group, topic }: Backlog): string {
  return `${topic}@${group}`;
}
