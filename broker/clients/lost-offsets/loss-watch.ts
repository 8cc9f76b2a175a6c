/** Pure functions that decide where in the log, and for how long, a master checks consumer offsets. */
import { generationOf, type LossEntry } from '../../../protocol/bodies/mod.ts';

/** How long the checks last after a loss within a site. Consumers find the new master much sooner. */
const WATCH_MS = 600_000;

/** A master has taken over with a log that may lack messages which consumers have read. */
export interface LogLoss {
  readonly logEnd: number;
  readonly wallMs: number;
  /** False if the takeover happened before this broker last restarted. */
  readonly isNew: boolean;
}

export interface Takeover {
  readonly lastLoss: LogLoss | undefined;
  /** Set after a planned switchover in this process: the generation that began without any loss. */
  readonly switchedGeneration: number | undefined;
  /** The site and the generation that the broker has saved, if it has two sites. */
  readonly siteName?: string | undefined;
  readonly generation?: number | undefined;
  readonly epochs: readonly { readonly epoch: number; readonly start: number }[];
}

/**
 * Decides which offset checks a new master runs. A generation that is missing from the journal counts
 * as a promotion, because the generation's first master may have died before recording it. After a
 * promotion, consumers may stay at the former primary for a long time. So the checks last until the
 * first messages that those consumers would skip have expired.
 */
export function lossAfter(
  before: LossEntry,
  takeover: Takeover,
  nowMs: number,
  retentionMs: number,
): LossEntry {
  const { epochs, lastLoss } = takeover;
  const { generation, isPromotion } = findGeneration(before, takeover);
  const first = epochs.find(({ epoch }) => isPromotion && generationOf(epoch) === generation);
  const watches = [
    before.watch?.isPromotion === true ? before.watch : undefined,
    lastLoss && {
      isPromotion: false,
      logEnd: lastLoss.logEnd,
      untilMs: lastLoss.wallMs + WATCH_MS,
    },
    first && { isPromotion, logEnd: first.start, untilMs: Number.POSITIVE_INFINITY },
  ].flatMap((watch) => (watch !== undefined && watch.untilMs > nowMs ? watch : []));
  if (watches.length === 0) return { generation };
  const logEnd = Math.min(...watches.map((watch) => watch.logEnd));
  // Cap the end time, because it may have been set by a clock that was ahead.
  const endsMs = watches.map((it) =>
    Math.min(it.untilMs, nowMs + Math.max(WATCH_MS, it.isPromotion ? retentionMs : 0)),
  );
  const untilMs = Math.floor(Math.max(...endsMs));
  return {
    generation,
    watch: { isPromotion: watches.some((it) => it.isPromotion), logEnd, untilMs },
  };
}

/** The generation is 0 if the group has no second site, even for large epochs such as DLedger's. */
function findGeneration(before: LossEntry, takeover: Takeover) {
  const { epochs, siteName, switchedGeneration } = takeover;
  if (siteName === undefined) return { generation: 0, isPromotion: false };
  const generation = Math.max(0, generationOf(epochs.at(-1)?.epoch ?? 0));
  const isNew = ![0, before.generation, switchedGeneration].includes(generation);
  return { generation, isPromotion: isNew && takeover.generation !== undefined };
}
