/** Decides when the oldest file of the log may go, and reports what keeps the disk full. */

import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { parseTime } from '../../storing/times.ts';
import type { Forecast } from './forecast.ts';
import { observeBlocker, observeLosses } from './gauges.ts';
import { Removals } from './removals.ts';
import { Review } from './review.ts';

export function openRetention(kernel: Kernel): Feature {
  const { features, journal, losses, metrics, store, tables } = kernel;
  const review = new Review({
    ...kernel,
    listLiteSubscribers: (parent, name) => features.answer('listSubscribers')?.(parent, name) ?? [],
  });
  const hasJournal = (): boolean => journal.isOn;
  const removals = new Removals({ ...kernel, group: kernel, hasJournal, review });
  tables.declareInJournal({ removals });
  observeLosses(metrics, losses);
  observeBlocker(metrics, store, review.trend);
  return {
    storePolicy: removals.storePolicy,
    info: () => ({
      ...roomInfo(kernel, review.trend.findForecast()),
      ...agingInfo(kernel),
      ...losses.runtimeInfo,
    }),
  };
}

/** When the fullest disk refuses sends, and who would keep the oldest file of the log then. */
function roomInfo({ store }: Kernel, forecast: Forecast | undefined) {
  const { freeBytes, totalBytes } = store.disks.fullest;
  const { blocker } = store.retention;
  return {
    diskFillRatio: (totalBytes === 0 ? 1 : 1 - freeBytes / totalBytes).toFixed(4),
    diskRefuseRatio: store.refuseRatio.toFixed(4),
    diskTotalBytes: String(totalBytes),
    ...(blocker !== undefined && { retentionBlockedBy: blocker.text }),
    ...(forecast !== undefined && {
      diskFullInSeconds: String(Math.round(forecast.fullInMs / 1000)),
      diskFillBytesPerSecond: String(Math.round(forecast.bytesPerMs * 1000)),
    }),
  };
}

/** Messages do not age during the pauses, or before the start. */
function agingInfo({ config, store }: Kernel) {
  const pauses = store.expiry.read().gaps.map(({ fromMs, toMs }) => `${fromMs}:${toMs}`);
  const startMs = parseTime(config.retentionStartsAt);
  return {
    ...(pauses.length > 0 && { retentionPauses: pauses.join(' ') }),
    ...(startMs !== undefined && { retentionStartTimestamp: String(startMs) }),
  };
}
