/** Decides from which log offset on, and for how long, a master doubts the offsets of consumers. Pure. */
import { generationOf, type LossEntry } from '../../protocol/bodies/mod.ts';

/** Within a site, running consumers find the new master long before this time has passed. */
const WATCH_MS = 600_000;

/** A master has taken over with a log that may lack messages which consumers have read. */
export interface LogLoss {
  readonly logEnd: number;
  readonly wallMs: number;
  /** False if the takeover happened in an earlier process. */
  readonly isNew: boolean;
}

export interface Takeover {
  readonly lastLoss: LogLoss | undefined;
  /** The generation that this process has begun with the whole log of the other site. */
  readonly switchedGeneration: number | undefined;
  readonly state: {
    readonly saved: {
      readonly generation?: number | undefined;
      readonly siteName?: string | undefined;
    };
  };
  readonly epochs: { readonly all: readonly { readonly epoch: number; readonly start: number }[] };
}

/**
 * A generation that the journal does not name counts as a promotion, because its first master may have
 * died before it could record it. Consumers may stay at the former primary, so the watch then lasts
 * until the first messages that they would skip have expired.
 */
export function lossAfter(
  before: LossEntry,
  takeover: Takeover,
  nowMs: number,
  retentionMs: number,
): LossEntry {
  const { epochs, lastLoss } = takeover;
  const { generation, isPromotion } = findGeneration(before, takeover);
  const first = epochs.all.find(({ epoch }) => isPromotion && generationOf(epoch) === generation);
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
  // An earlier clock may have been ahead.
  const endsMs = watches.map((it) =>
    Math.min(it.untilMs, nowMs + Math.max(WATCH_MS, it.isPromotion ? retentionMs : 0)),
  );
  const untilMs = Math.floor(Math.max(...endsMs));
  return {
    generation,
    watch: { isPromotion: watches.some((it) => it.isPromotion), logEnd, untilMs },
  };
}

/** Epochs are also large without sites: the terms of DLedger come from the clock. */
function findGeneration(before: LossEntry, { epochs, state, switchedGeneration }: Takeover) {
  if (state.saved.siteName === undefined) return { generation: 0, isPromotion: false };
  const generation = Math.max(0, generationOf(epochs.all.at(-1)?.epoch ?? 0));
  const isNew = ![0, before.generation, switchedGeneration].includes(generation);
  return { generation, isPromotion: isNew && state.saved.generation !== undefined };
}
