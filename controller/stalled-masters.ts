/**
 * Finds masters that reach the controllers but too few replicas, while the other brokers may reach
 * each other. The controllers cannot see which links work, so they try one eligible broker after
 * another. Each attempt gets more time, because the brokers may only be slow.
 */
import type { BrokerGroup } from './commands.ts';
import { chooseBest, chooseSafely } from './election-rules.ts';
import type { Heartbeat } from './live-brokers.ts';
import { safetyOf } from './safety.ts';

const WAIT_MS = 750;
/** A master that has lost its replicas has waited for them already. */
const WAIT_AFTER_LOSS_MS = 250;
const WAIT_MS_MAX = 30_000;

interface Stall {
  sinceMs: number;
  attempts: number;
  /** The brokers that have been the master during the stall, the most recent last. */
  tried: readonly number[];
}

export class StalledMasters {
  readonly #stalls = new Map<string, Stall>();
  /** For each group, the last master epoch that had enough replicas. */
  readonly #servedEpochs = new Map<string, number>();

  /** Call it regularly for each group with a live master. Returns the broker to try next. */
  findSuccessor(
    group: BrokerGroup,
    alive: readonly Heartbeat[],
    nowMs: number,
  ): Heartbeat | undefined {
    const { brokerName, masterId = 0 } = group;
    const { eligible, requiredCopies } = safetyOf(group);
    if (eligible.length === 0) this.#servedEpochs.set(brokerName, group.masterEpoch);
    const others = alive.filter(({ brokerId }) => brokerId !== masterId);
    const candidates = eligible.length === 0 ? [] : candidatesOf(group, alive, others);
    if (candidates.length === 0 || others.length < requiredCopies) {
      this.#stalls.delete(brokerName);
      return undefined;
    }
    const stall = this.#stalls.get(brokerName) ?? { sinceMs: nowMs, attempts: 0, tried: [] };
    this.#stalls.set(brokerName, stall);
    if (stall.tried.at(-1) !== masterId) {
      stall.tried = [...stall.tried.filter((id) => id !== masterId), masterId];
      stall.sinceMs = nowMs;
      stall.attempts++;
    }
    if (nowMs - stall.sinceMs < this.#waitMsOf(group, stall)) return undefined;
    const lastTry = ({ brokerId }: Heartbeat): number => stall.tried.indexOf(brokerId);
    const earliest = Math.min(...candidates.map(lastTry));
    return chooseBest(candidates.filter((candidate) => lastTry(candidate) === earliest));
  }

  clear(): void {
    this.#stalls.clear();
    this.#servedEpochs.clear();
  }

  #waitMsOf({ brokerName, masterEpoch }: BrokerGroup, { attempts }: Stall): number {
    if (attempts === 1 && this.#servedEpochs.get(brokerName) === masterEpoch) {
      return WAIT_AFTER_LOSS_MS;
    }
    return Math.min(WAIT_MS_MAX, WAIT_MS * 2 ** (attempts - 1));
  }
}

/** The brokers beside the master that have every confirmed record. */
function candidatesOf(
  group: BrokerGroup,
  alive: readonly Heartbeat[],
  others: readonly Heartbeat[],
): readonly Heartbeat[] {
  const eligible = others.filter(({ brokerId }) => safetyOf(group).eligible.includes(brokerId));
  const certain = eligible.filter(({ logState }) => logState === 'complete');
  if (certain.length > 0) return certain;
  // Brokers that have restarted cannot catch up with a master that they do not reach.
  const best = chooseSafely({ group, alive: others, waitedMs: 0 });
  if (typeof best !== 'string') return [best];
  // A master whose full disk refuses its epoch still shows how long a complete log is.
  if (alive.some(({ isMaster }) => isMaster)) return [];
  const whole = chooseSafely({ group, alive, waitedMs: 0 });
  if (typeof whole === 'string' || whole.epoch < 0) return [];
  return eligible.filter((it) => it.epoch === whole.epoch && it.maxOffset >= whole.maxOffset);
}
