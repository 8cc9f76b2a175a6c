/** The requests of administrators and their tools, with the statistics and gauges that they show. */
import { formatAddress } from '../../runtime/mod.ts';
import { openPop } from '../consume/pop/feature.ts';
import { openQueues } from '../consume/queues/feature.ts';
import { forgetGroup, forgetTopic, removeQueues } from '../kernel/deletions.ts';
import type { Feature } from '../kernel/hooks.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { followSettings } from '../kernel/settings.ts';
import { openUsers } from '../security/users/feature.ts';
import { openTimers } from '../send/timers/feature.ts';
import { observeKernel } from './gauges.ts';
import { groupHandlers } from './group-handlers.ts';
import { listDeletionHandlers } from './list-deletions.ts';
import { operationHandlers } from './operation-handlers.ts';
import { popStateHandlers } from './pop-state-handlers.ts';
import { relayHandlers } from './relay-handlers.ts';
import { resetHandlers } from './reset-handlers.ts';
import { rocksDbHandlers } from './rocksdb-handlers.ts';
import { runtimeInfo } from './runtime-info.ts';
import { Statistics, totals } from './statistics.ts';
import { statsHandlers } from './stats-handlers.ts';
import { summaryHandlers } from './summary-handlers.ts';
import { topicHandlers } from './topic-handlers.ts';

export function openAdmin(kernel: Kernel): Feature {
  const { clock, features, options, role, server, store, topics } = kernel;
  const { firstOffsets, pop } = features.require(openPop);
  const counted = { ...kernel, timerCounts: features.require(openTimers).timerCounts };
  const statistics = new Statistics(clock, (key) => totals(counted, key));
  const parts = {
    ...kernel,
    address: formatAddress(kernel.address),
    bootMs: clock.wallMs(),
    wallMs: () => clock.wallMs(),
    pop,
    statistics,
  };
  observeKernel(kernel, pop);
  return {
    handlers: {
      ...topicHandlers({
        ...parts,
        firstOffsets,
        queueRemovals: features.require(openQueues).queueRemovals,
        forgetTopic: (topic) => forgetTopic(kernel, topic),
        removeQueues: (name) => removeQueues(kernel, name),
      }),
      ...groupHandlers({
        ...parts,
        forgetGroup: (group, withOffsets) => forgetGroup(kernel, group, withOffsets),
      }),
      ...listDeletionHandlers(parts, () => server.handlers),
      ...resetHandlers(parts),
      ...relayHandlers(parts),
      ...summaryHandlers({ ...parts, findOtherLags: () => features.answer('otherLags') }),
      ...popStateHandlers(parts),
      ...statsHandlers(parts),
      ...rocksDbHandlers(parts),
      ...operationHandlers({
        ...parts,
        configFile: options.configFile,
        overridden: options.overridden,
        info: () => Object.assign({}, ...features.all('info').map((info) => info())) as Info,
        lacksServerIdentity: features.require(openUsers).lacksServerIdentity,
        onConfigChanged: (names) => followSettings(kernel, names),
        removeUnusedTopics() {
          // A replica may get a topic's messages before the topic's settings.
          if (!role.isMaster) return;
          for (const name of store.topicNames) if (!topics.find(name)) removeQueues(kernel, name);
        },
      }),
    },
    info: () => runtimeInfo(parts),
    services: { background: statistics },
    forgetTopic: ({ name }) => statistics.forgetTopic(name),
  };
}

type Info = Record<string, string>;
