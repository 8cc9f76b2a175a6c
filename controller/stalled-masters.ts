/**
 * Replaces a stalled master. Such a master reaches the controllers, but reaches too few replicas. The
 * other brokers may still reach each other. The controllers cannot see which links work, so they try
 * one eligible broker after another. Each attempt gets more time, because the brokers may only be slow.
 */
import { backOffMs } from '../runtime/mod.ts';
import type { BrokerGroup } from './commands.ts';
import { chooseBest, chooseSafely } from './election-rules.ts';
import { markLagging } from './fencing.ts';
import type { Heartbeat } from './live-brokers.ts';
import { safetyOf } from './safety.ts';

const WAITS = { firstMs: 750, maxMs: 30_000 };
/** Delay before replacing a master that lost its replicas. Short, as the master has already waited. */
const WAIT_AFTER_LOSS_MS = 250;
const TRIED_MAX = 32;

export class StalledMasters {
  /** The brokers that have been the master during the stall, the most recent last. */
  #tried: number[] = [];
  #untilMs = 0;
  /** The last master epoch that had enough replicas. */
  #servedEpoch: number | undefined;

  /** Returns the broker to try next as master. Call this regularly while the master is alive. */
  findSuccessor(group: BrokerGroup, alive: readonly Heartbeat[], nowMs: number) {
    const { masterEpoch, masterId = 0 } = group;
    const isServing = safetyOf(group).eligible.length === 0;
    if (isServing) this.#servedEpoch = masterEpoch;
    const candidates = isServing ? [] : candidatesOf(group, alive);
    if (candidates.length === 0) this.#tried = [];
    else if (this.#tried.at(-1) !== masterId) {
      const waitMs = backOffMs(WAITS, this.#tried.length);
      this.#untilMs = nowMs + (this.#servedEpoch === masterEpoch ? WAIT_AFTER_LOSS_MS : waitMs);
      this.#tried = [...this.#tried, masterId].slice(-TRIED_MAX);
    }
    if (nowMs < this.#untilMs) return undefined;
    const lastTry = ({ brokerId }: Heartbeat): number => this.#tried.lastIndexOf(brokerId);
    const earliest = Math.min(...candidates.map(lastTry));
    return chooseBest(candidates.filter((candidate) => lastTry(candidate) === earliest));
  }
}

/** The other brokers with every confirmed record. Empty if too few others are alive to confirm. */
function candidatesOf(group: BrokerGroup, alive: readonly Heartbeat[]): readonly Heartbeat[] {
  const others = alive.filter(({ brokerId }) => brokerId !== group.masterId);
  if (others.length < safetyOf(group).requiredCopies) return [];
  const eligible = markLagging({ group, alive }).filter(({ brokerId }) =>
    safetyOf(group).eligible.includes(brokerId),
  );
  const certain = eligible.filter(({ logState }) => logState === 'complete');
  if (certain.length > 0) return certain;
  // Also consider restarted brokers, because they can never catch up with an unreachable master.
  const best = chooseSafely({ group, alive: others, waitedMs: 0 });
  if (typeof best !== 'string') return [best];
  // A master with a full disk cannot serve. Below, its log only shows how long a complete log is.
  if (alive.some(({ isMaster }) => isMaster)) return [];
  const whole = chooseSafely({ group, alive, waitedMs: 0 });
  if (typeof whole === 'string' || whole.epoch < 0) return [];
  return eligible.filter((it) => it.epoch === whole.epoch && it.maxOffset >= whole.maxOffset);
}
