/** Delivery times: a message waits on the timer wheel, and is then copied to its topic. */
import { timerMetrics } from '../../../protocol/bodies/mod.ts';
import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { type Table, TIMERS_KEY } from '../../storing/journal/tables.ts';
import { Changes } from '../../tables/files/recent-changes.ts';
import { TimerCounts } from './timer-counts.ts';
import { observeTimers } from './timer-gauges.ts';
import { timerHandlers } from './timer-handlers.ts';
import { TimerTopic } from './timer-topic.ts';
import { Timers } from './timers.ts';

const IDLE_MS = 60_000;

interface Shared {
  readonly timers: Timers | undefined;
  readonly timerCounts: TimerCounts;
  readonly timerTopic: TimerTopic;
}

export function openTimers(kernel: Kernel): Sharing<Shared> {
  const { clock, config, logTables, metrics, role, tables, users } = kernel;
  const timerCounts = new TimerCounts(() => clock.wallMs());
  tables.declare({
    table: timerCounts,
    file: 'timermetrics',
    codec: timerMetrics,
    saved: 'periodically',
    exists: 'onceUsed',
  });
  const timerTopic = new TimerTopic({ ...kernel, tenants: users.tenants });
  const timers = config.timerWheelEnable ? new Timers({ ...kernel, timerCounts }) : undefined;
  if (timers !== undefined) {
    tables.declareInJournal({ timers: progressTable(timers) });
    logTables.add('timed messages', timers);
    role.whileMaster(timers);
    observeTimers(metrics, timers, timerCounts);
  }
  return {
    shared: { timers, timerCounts, timerTopic },
    handlers: timerHandlers({ timers, timerCounts }),
    info() {
      const { lateMs = 0, notOnWheel = 0 } = timers?.facts() ?? {};
      return {
        timerReadBehind: String(Math.floor(lateMs / 1000)),
        timerOffsetBehind: String(notOnWheel),
        timerCongestNum: String(timerCounts.waiting),
      };
    },
    services: {
      files: { start: () => timers?.open(), stop: () => timers?.close() },
      serving: { stop: () => timers?.beginClose() },
    },
  };
}

/**
 * The progress of timed messages. It is written with each delivery, and again when that delivery's slot
 * has ended. Progress that comes only from the passing of time is written once a minute.
 */
function progressTable(timers: Timers): Table<string> {
  const changes = new Changes();
  /** The slot of the last delivery; reset when the progress past that slot has been written. */
  let deliveredMs = Number.POSITIVE_INFINITY;
  let written = { readMs: 0, queueOffset: 0 };
  timers.onDelivered(() => {
    deliveredMs = timers.newest.readMs;
    changes.note(TIMERS_KEY);
  });
  return {
    changes,
    keys: () => [TIMERS_KEY],
    entryOf() {
      written = timers.newest;
      return timers.checkpoint(timers.newest).toString('hex');
    },
    setEntry(_key, checkpoint) {
      if (checkpoint !== undefined) timers.adopt(Buffer.from(checkpoint, 'hex'));
    },
    get isSettled() {
      return timers.isSaved;
    },
    tick(isMaster) {
      if (!isMaster) {
        timers.settleAdopted();
        return;
      }
      const { readMs, queueOffset } = timers.newest;
      const hasSlotEnded = readMs > deliveredMs;
      if (hasSlotEnded) deliveredMs = Number.POSITIVE_INFINITY;
      const isDue = hasSlotEnded || readMs - written.readMs >= IDLE_MS;
      if (isDue || queueOffset !== written.queueOffset) changes.note(TIMERS_KEY, false);
    },
  };
}
