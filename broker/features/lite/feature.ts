/** Light queues, and lite topics, which are light queues with a parent topic. */

import { requestSeries } from '../../../network/remoting/mod.ts';
import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { remembered } from '../../kernel/request-times.ts';
import type { BrokerMeter } from '../../metrics.ts';
import { openQuotas } from '../../security/quotas/feature.ts';
import { openTier } from '../tier/feature.ts';
import { liteConsumerHandlers, withLiteConsumers } from './consumer-handlers.ts';
import { type FastLiteParts, fastLiteAck, fastLitePop } from './fast-requests.ts';
import { liteInfoHandlers } from './info-handlers.ts';
import type { LightOffsets } from './light/light-offsets.ts';
import { openOffsetsFile } from './light/offsets-file.ts';
import { withQueueHandlers } from './light/queue-handlers.ts';
import { LightService } from './light-service.ts';
import { LiteLags } from './lite-lag.ts';
import type { LiteOrder } from './lite-order.ts';

interface Shared {
  readonly lightOffsets: LightOffsets;
  readonly liteOrder: LiteOrder;
}

export async function openLite(kernel: Kernel): Promise<Sharing<Shared>> {
  const { features, journal, metadata, metrics, otherBrokers, role, schedule, store } = kernel;
  const lightExport = await openOffsetsFile(kernel);
  const tiering = features.find(openTier)?.tiering;
  const light = new LightService({
    ...kernel,
    tiering: tiering ?? { light: undefined },
    quotas: features.require(openQuotas).receiveQuotas,
    requireShare: kernel.findLimits().requireShare,
    findSlaveCommits: () => features.answer('findSlaveCommits')?.(),
    whenOffsetsSafe: () => (journal.isOn ? journal.safe() : metadata.saved()),
  });
  const { lite, pulls } = light;
  tiering?.onLightLoaded((name) => {
    pulls.onArrival(name);
    pulls.wake();
    schedule();
  });
  role.whileMaster(light);
  role.onChange(() => lite.wakeAll());
  kernel.consumers.observeLeaving((group, connection) => {
    lite.held.giveUpSome(connection, ({ groupName }) => groupName === group);
  });
  kernel.sendPath.on('afterCommit', (turn) => lite.wakeUnlessGathering(turn));
  metrics.gantry_light_queues.observe(() => [{ labels: {}, value: store.light.count }]);
  metrics.gantry_lite_subscriptions.observe(() => [{ labels: {}, value: lite.subscriptions }]);
  const queueParts = {
    parts: light.parts,
    journal: light.journal,
    pulls,
    lightOffsets: light.offsets,
    restartLite: (name: string, group: string) => lite.restart(name, group),
    remove: (name: string) => light.remove([['remove', name, '', 0]]),
  };
  const fast = { lite, onDone: timeFastRequests(metrics) };
  return {
    shared: { lightOffsets: light.offsets, liteOrder: lite.order },
    handlers: { ...liteConsumerHandlers(lite), ...liteInfoHandlers(lite, otherBrokers) },
    intercept: (next) => ({
      ...withQueueHandlers(queueParts, next),
      ...withLiteConsumers(lite, next),
    }),
    fastHandlers: { POP_LITE_MESSAGE: fastLitePop(fast), ACK_MESSAGE: fastLiteAck(fast) },
    services: { lastAnswers: { stop: () => lite.wakeAll() } },
    isBusy: () => light.journal.hasUnsaved,
    releaseHeld: (connection) => lite.held.giveUpOn(connection),
    deleteTopic: (name) => light.forgetTopic(name),
    forgetGroup: (group) => light.forgetGroup(group),
    deleteProgress: (group) => light.removeOffsets(group),
    prepareCopy: () => light.prepareReplica(),
    storePolicy: { lightExport },
    otherLags: new LiteLags(lite),
    listSubscribers: (parent, name) => lite.groupsOf(parent, name),
  };
}

function timeFastRequests(metrics: BrokerMeter): FastLiteParts['onDone'] {
  const seriesOf = remembered((code, isPop) =>
    requestSeries(metrics, isPop ? 'POP_LITE_MESSAGE' : 'ACK_MESSAGE', code),
  );
  return (name, code, durationMs) => seriesOf(code, name !== 'ACK_MESSAGE').observe(durationMs);
}
