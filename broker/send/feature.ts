/** Sends, replies, recalls, and the messages that consumers send back. */

import { formatAddress } from '../../runtime/mod.ts';
import type { Feature } from '../kernel/hooks.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { openQuotas } from '../security/quotas/feature.ts';
import { AddedProperties, BornHosts, UniqueKeys } from './additions.ts';
import { openDelays } from './delays/feature.ts';
import { fastBatch } from './fast-batch.ts';
import { fastSend } from './fast-send.ts';
import { Duplicates } from './idempotence/duplicates.ts';
import { recallHandlers } from './recall.ts';
import { replyHandlers } from './reply.ts';
import { sendBackHandlers } from './retries/send-back.ts';
import { sendHandlers } from './send.ts';
import { openTimers } from './timers/feature.ts';
import { openTransactions } from './transactions/feature.ts';

export function openSend(kernel: Kernel): Feature {
  const { config, features, host, store } = kernel;
  const addedProperties = new AddedProperties(config);
  const parts = {
    ...kernel,
    ...features.require(openDelays),
    ...features.require(openTimers),
    ...features.require(openTransactions),
    address: formatAddress(kernel.address),
    lightQueues: store.light,
    quotas: features.require(openQuotas).sendQuotas,
    limits: kernel.findLimits().send,
    duplicates: new Duplicates(kernel),
    bornHosts: new BornHosts(),
    uniqueKeys: new UniqueKeys(kernel, host.address.subarray(-4)),
    addedProperties,
  };
  return {
    handlers: {
      ...sendHandlers(parts),
      ...replyHandlers(parts),
      ...recallHandlers(parts),
      ...sendBackHandlers(parts),
    },
    fastHandlers: { SEND_MESSAGE_V2: fastSend(parts), SEND_BATCH_MESSAGE: fastBatch(parts) },
    onSettingsChanged: () => addedProperties.follow(config),
  };
}
