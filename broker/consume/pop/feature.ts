/** POP: the broker hands out single messages, and repeats those that nobody acknowledges. */
import { orderInfoTable, requestModeTable } from '../../../protocol/bodies/mod.ts';
import { REVIVE_GROUP, reviveTopic } from '../../../protocol/mod.ts';
import { openClients } from '../../clients/feature.ts';
import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openQuotas } from '../../security/quotas/feature.ts';
import { openTimers } from '../../send/timers/feature.ts';
import { modeLines } from '../../tables/files/line-formats.ts';
import { withJavaNumbers } from '../../tables/files/metadata-file.ts';
import { FirstOffsets } from '../queues/first-offsets.ts';
import { ackHandlers } from './ack-handlers.ts';
import { assignmentHandlers } from './assignment-handlers.ts';
import { OrderTable } from './order-table.ts';
import { filterNoteHandler } from './pop-client.ts';
import { popHandlers } from './pop-handlers.ts';
import { PopService } from './pop-service.ts';
import { RequestModes } from './request-modes.ts';
import { visibleMsOf } from './state.ts';

interface Shared {
  readonly pop: PopService;
  readonly firstOffsets: FirstOffsets;
}

export function openPop(kernel: Kernel): Sharing<Shared> {
  const { features, internalErrors, role } = kernel;
  const { modes, orders } = declareTables(kernel);
  const { filters, versions } = features.require(openClients);
  const firstOffsets = new FirstOffsets({
    ...kernel,
    findShared: () => features.answer('beginnings'),
  });
  const pop = new PopService({
    ...kernel,
    ...features.require(openTimers),
    quotas: features.require(openQuotas).receiveQuotas,
    diskLimits: kernel.findLimits().disk,
    filters,
    versions,
    orders,
  });
  // After the timers, whose state it needs.
  role.whileMaster(pop);
  observePop(pop);
  // Otherwise the pop could take messages that the closing client never reads.
  kernel.consumers.observeLeaving((group, connection) => {
    pop.polls.held.giveUpSome(connection, ({ poll }) => poll.group === group);
  });
  return {
    shared: { pop, firstOffsets },
    handlers: {
      ...popHandlers(pop, firstOffsets),
      ...ackHandlers(pop),
      ...filterNoteHandler(pop),
      ...assignmentHandlers({ ...kernel, versions, modes }),
    },
    info() {
      const { unacked } = pop;
      if (unacked === undefined) return undefined;
      return { popUnackedMessages: String(unacked), popTimerNotes: String(pop.waitingNotes) };
    },
    services: { serving: { stop: () => void pop.finish() } },
    listOtherReaders: () => pop.state?.byReader,
    isBusy: () => !pop.finish(),
    releaseHeld: (connection) => pop.polls.held.giveUpOn(connection),
    forgetTopic: ({ name }) => modes.forgetTopic(name),
    deleteTopic(name) {
      // Do not await it. If POP fails to record the deletion, its next load finds the topic missing.
      const restarted = pop.restart((queue) => queue.topic === name);
      internalErrors.watch('end the pops of a deleted topic', restarted);
    },
    forgetGroup(group) {
      modes.forgetGroup(group);
      pop.polls.wakeAll();
    },
    deleteProgress: (name) => pop.restart(({ group }) => group === name),
  };
}

function declareTables({ tables }: Kernel) {
  const modes = new RequestModes();
  tables.declare({
    table: modes,
    file: 'messageRequestMode.json',
    codec: requestModeTable,
    lines: modeLines(modes),
    saved: 'atOnce',
    exists: 'withJournal',
    journal: { modes },
  });
  const orders = new OrderTable();
  tables.declare({
    table: orders,
    file: 'consumerOrderInfo.json',
    codec: withJavaNumbers(orderInfoTable),
    saved: 'periodically',
    exists: 'onceUsed',
  });
  return { modes, orders };
}

/** The gauges of POP, read at each scrape. */
function observePop(pop: PopService): void {
  const { clock, config, metrics, offsets, store } = pop.parts;
  const revive = reviveTopic(config.brokerClusterName);
  const one = (value: () => number) => () => [{ labels: {}, value: value() }];
  const byQueue = (value: (queueId: number) => number) => () =>
    Array.from({ length: config.reviveQueueNum }, (_, queueId) => ({
      labels: { queue_id: String(queueId) },
      value: pop.state === undefined ? 0 : Math.max(0, value(queueId)),
    }));
  metrics.gantry_held_pops.observe(one(() => pop.polls.held.count));
  metrics.rocketmq_pop_checkpoint_buffer_size.observe(one(() => pop.state?.openCount ?? 0));
  metrics.rocketmq_pop_offset_buffer_size.observe(one(() => pop.state?.unexported.moved.size ?? 0));
  metrics.rocketmq_pop_revive_lag_milliseconds.observe(
    byQueue(
      (queueId) =>
        store.topic(revive).queue(queueId).maxOffset -
        1 -
        (offsets.find(revive, REVIVE_GROUP, queueId) ?? -1),
    ),
  );
  metrics.rocketmq_pop_revive_latency_milliseconds.observe(
    byQueue((queueId) => {
      const first = pop.state?.firstDue;
      return first?.reviveQueueId === queueId ? clock.wallMs() - visibleMsOf(first) : 0;
    }),
  );
}
