/**
 * Decides when the producer of an open transaction is asked. The first checks come in each round, later
 * ones more and more rarely. A producer that connects is asked at once about the transactions of its
 * group, except those whose last check was answered: restarts must not use up the checks.
 *
 * Bound: `GROUPS_MAX` groups. Further groups wait for their regular checks.
 */
import type { BrokerConfig } from '../../config.ts';
import type { HalfMessage } from './half-messages.ts';

/** After this many checks, the pause doubles with each check. */
const QUICK_CHECKS = 3;
/** The longest pause, in multiples of `transactionCheckInterval`. */
const INTERVALS_MAX = 10;
const GROUPS_MAX = 10_000;

export class CheckTimes {
  readonly #config: Pick<BrokerConfig, 'transactionCheckInterval'>;
  /** When a producer of each group last connected. */
  readonly #joinedMs = new Map<string, number>();

  constructor(config: Pick<BrokerConfig, 'transactionCheckInterval'>) {
    this.#config = config;
  }

  noteJoin(group: string, nowMs: number): void {
    const joined = this.#joinedMs;
    if (joined.size < GROUPS_MAX || joined.has(group)) joined.set(group, nowMs);
  }

  /** Forgets the producers that connected so long ago that all their checks are due anyway. */
  forgetOldJoins(nowMs: number): void {
    const pauseMsMax = INTERVALS_MAX * this.#config.transactionCheckInterval;
    for (const [group, joinedMs] of this.#joinedMs) {
      if (Math.abs(nowMs - joinedMs) > pauseMsMax) this.#joinedMs.delete(group);
    }
  }

  /** Whether the pause after the last check ends in this round, rather than in the next one. */
  isDue(half: HalfMessage, nowMs: number): boolean {
    const intervals = intervalsAfter(half);
    const pauseMs = (intervals - 0.5) * this.#config.transactionCheckInterval;
    return intervals === 1 || Math.abs(nowMs - half.askedMs) >= pauseMs;
  }

  /** Whether a producer has connected since a check was missed or left without an answer. */
  hasNewProducer({ askedMs, group, isAnswered }: HalfMessage): boolean {
    if (group === undefined || isAnswered) return false;
    return (this.#joinedMs.get(group) ?? -1) > askedMs;
  }
}

/** Whether the next check changes the state. So a producer that never answers does not fill the log. */
export function needsCopy(half: HalfMessage): boolean {
  return half.isAnswered || intervalsAfter(half) < INTERVALS_MAX;
}

function intervalsAfter({ state }: HalfMessage): number {
  return Math.min(2 ** Math.max(0, (state?.checks ?? 0) - QUICK_CHECKS), INTERVALS_MAX);
}
