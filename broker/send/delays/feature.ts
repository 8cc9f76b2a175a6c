/** Delay levels: a message waits in the queue of its level, and is then copied to its topic. */
import { delayOffsetTable } from '../../../protocol/bodies/mod.ts';
import { SCHEDULE_TOPIC } from '../../../protocol/mod.ts';
import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { delayLevelsOf } from '../../storing/delay-levels.ts';
import { DelayProgress } from './delay-progress.ts';
import { DelayTopic } from './delay-topic.ts';
import { DelayService } from './delayed-queue.ts';

interface Shared {
  readonly delays: DelayProgress;
  readonly delayTopic: DelayTopic;
}

export function openDelays(kernel: Kernel): Sharing<Shared> {
  const { clock, config, logTables, role, sendPath, store, tables, topics } = kernel;
  const delays = new DelayProgress(() => clock.wallMs());
  tables.declare({
    table: delays,
    file: 'delayOffset.json',
    codec: delayOffsetTable,
    saved: 'periodically',
    exists: 'withJournal',
    journal: { delays },
  });
  const delayTopic = new DelayTopic(topics, delayLevelsOf(config));
  const service = new DelayService({ ...kernel, delayTopic, progress: delays });
  sendPath.on('afterRelease', () => delays.settle(store));
  logTables.add('delayed messages', service);
  role.whileMaster(service);
  return {
    shared: { delays, delayTopic },
    handlers: {
      GET_ALL_DELAY_OFFSET: () => ({ body: delayOffsetTable.encode(delays.toBody()) }),
    },
    info: () => progressInfo(kernel, delays, delayTopic),
    services: { serving: { stop: () => service.stop() } },
    // The progress must be saved at a stop, so that no message is delivered twice.
    isBusy: () => !delays.isSettled,
  };
}

/** For each delay level, the offset of the next message to deliver and the end of its queue. */
function progressInfo({ store }: Kernel, delays: DelayProgress, delayTopic: DelayTopic) {
  // Levels that are no longer configured may still have messages.
  const stored = store.queuesOf(SCHEDULE_TOPIC).map(({ queueId }) => queueId + 1);
  const info: Record<string, string> = {};
  for (let level = 1; level <= Math.max(delayTopic.levels, ...stored); level++) {
    const end = delayTopic.queueOf(level).maxOffset;
    if (end > 0) info[`scheduleMessageOffset_${level}`] = `${delays.next(level)},${end}`;
  }
  return info;
}
