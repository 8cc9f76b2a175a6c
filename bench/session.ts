/**
 * Runs the chosen parts against one broker process from start to stop. The totals of every load are
 * checked: every sent request was answered, and every accepted message is in the store.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { storedCount } from './admin.ts';
import type { Figures } from './figures.ts';
import { othersCpuSeconds, settleDisk, settleMemory } from './machine.ts';
import { type PartName, parts } from './parts.ts';
import { warmUpProxy } from './proxy.ts';
import { type Run, type Size, sessions, type Totals, warmUp } from './run.ts';
import { type Bench, onlySends, type SideName, startSide } from './sides.ts';

/** The message is stored, but the disk did not confirm it in time. */
const FLUSH_DISK_TIMEOUT = '10';

export interface SessionPlan {
  readonly session: keyof typeof sessions;
  readonly side: SideName;
  readonly parts: readonly PartName[];
  readonly size: Size;
  readonly folder: string;
}

export interface SessionResult {
  readonly figures: Figures;
  /** One sentence for each mismatch of totals; empty if there is none. */
  readonly disagreements: readonly string[];
}

export async function runSession(plan: SessionPlan): Promise<SessionResult> {
  const folder = join(plan.folder, 'run');
  const disagreements: string[] = [];
  const figures: Figures = {};
  try {
    await using bench = await startSide(plan.side, sessions[plan.session], folder);
    const loads: Totals[] = [];
    const run: Run = {
      bench,
      size: plan.size,
      folder: plan.folder,
      ran: (load) => loads.push(load),
    };
    const stored = async (): Promise<number> =>
      onlySends(plan.side) ? NaN : await storedCount(bench.address);
    let isWarm = false;
    for (const part of plan.parts) {
      const warmsUp = !isWarm && !('isCold' in parts[part]);
      if (warmsUp) isWarm = true;
      await (bench.proxy ? prepareProxy : prepareBroker)(run, warmsUp);
      loads.length = 0;
      const before = await settled(stored);
      const others = await otherCoresDuring(bench, async () => {
        const measured = await parts[part].run(run).catch((error: unknown) => {
          throw new Error(`${String(error)}\n${bench.stateAndOutput}`, { cause: error });
        });
        Object.assign(figures, measured);
      });
      const accepted = loads.reduce((sum, load) => sum + load.accepted, 0);
      const late = loads.reduce(
        (sum, { refused, uncertain = 0 }) => sum + uncertain + (refused?.[FLUSH_DISK_TIMEOUT] ?? 0),
        0,
      );
      disagreements.push(
        ...loads
          .filter((load) => load.sent !== load.answered)
          .map((load) => `${label(plan, part)}: sent ${load.sent}, answered ${load.answered}`),
        ...(await findMissingMessages(stored, before + accepted, late)).map(
          (text) => `${label(plan, part)}: ${text}`,
        ),
      );
      console.log(
        `  ${label(plan, part)}: ${accepted} sends accepted; other processes used ${Math.round(others * 100)} % of a core`,
      );
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return { figures, disagreements };
}

async function prepareBroker(run: Run, warmsUp: boolean): Promise<void> {
  if (warmsUp) await warmUp(run);
  settleDisk();
  if (run.size.pauseSeconds > 0) await settleMemory(run.size.pauseSeconds);
}

/** These parts write little, so memory is touched once and the long warm-up serves as the pause. */
async function prepareProxy(run: Run, warmsUp: boolean): Promise<void> {
  if (warmsUp && run.size.pauseSeconds > 0) await settleMemory(0);
  if (warmsUp) await warmUpProxy(run);
  settleDisk();
}

const label = (plan: SessionPlan, part: PartName): string => `${plan.side} ${part}`;

/** Number of cores that other processes used while `body` ran, to recognize disturbed runs. */
async function otherCoresDuring({ pid, proxy }: Bench, body: () => Promise<void>): Promise<number> {
  // Loads are children of this process, and their CPU time counts as its own once they have ended.
  const ours = new Set([pid, proxy?.pid ?? pid, process.pid]);
  const startedMs = performance.now();
  const before = othersCpuSeconds(ours);
  await body();
  const seconds = (performance.now() - startedMs) / 1000;
  return Math.max(0, othersCpuSeconds(ours) - before) / seconds;
}

/** The count once it no longer grows: what the warm-up sent may still be on its way to the queues. */
async function settled(stored: () => Promise<number>): Promise<number> {
  for (let last = await stored(); ; ) {
    await new Promise((resolve) => setTimeout(resolve, 250));
    const count = await stored();
    if (Object.is(count, last)) return count;
    last = count;
  }
}

/**
 * Consume queues are written a moment after the log. Waits for them, then reports missing messages.
 * There may be up to `late` messages more than expected.
 */
async function findMissingMessages(
  stored: () => Promise<number>,
  expected: number,
  late: number,
): Promise<string[]> {
  if (Number.isNaN(expected)) return [];
  const deadline = performance.now() + 20_000;
  for (;;) {
    const count = await stored();
    if (count >= expected && count <= expected + late) return [];
    const isFinal = count > expected || performance.now() > deadline;
    if (isFinal) return [`accepted ${expected} in all, stored ${count}`];
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
