/** Creates, changes and deletes consumer groups. */
import * as admin from '../../admin/mod.ts';
import { isSystemGroup, requireGroupName, retryTopic } from '../../protocol/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { flag, name, optional, strict, whole } from '../api/shapes.ts';
import { action, changesOf } from './action.ts';
import { commandLine } from './command-line.ts';
import { noteDelayedRetries } from './delayed-retries.ts';
import { note } from './notes.ts';

const groupInput = strict({
  group: name,
  cluster: optional(name),
  consume: optional(flag),
  broadcast: optional(flag),
  order: optional(flag),
  retries: optional(whole(0, 1_000_000)),
  retryQueues: optional(whole(0, 1024)),
  priorityFactor: optional(whole(0, 100)),
  liteParent: optional(name),
  exclusive: optional(flag),
  wildcard: optional(flag),
});

export const groupActions = {
  'create-group': action({
    doc: 'Create a consumer group',
    role: 'operator',
    input: groupInput,
    plan: async ({ collector, connection, managed }, { group, cluster, ...settings }) => {
      requireGroupName(group);
      if (cluster === undefined && collector.snapshot.groups.find(group) !== undefined) {
        throw new ApiError('Conflict', `Group "${group}" exists already`);
      }
      const masters = await admin.requireMasters(connection, { cluster });
      const change = { cluster, ...settings };
      return {
        notes: [note('onBrokers', { brokers: masters.map((one) => one.brokerName).join(', ') })],
        changes: changesOf([], settings),
        command: commandLine('group create', [group], flagsOf(change)),
        managed: { object: managed.find('groups', group) },
        apply: async () => void (await admin.createGroup(connection, group, change)),
      };
    },
  }),
  'update-group': action({
    doc: 'Change a consumer group',
    role: 'operator',
    input: groupInput,
    plan: async ({ connection, managed }, { group, cluster, ...settings }) => {
      requireOwnGroup(group);
      const present = await admin.readGroupSettings(connection, group, { cluster });
      const change = { cluster, ...settings };
      const { consume: enabled, broadcast, order: orderly, retries, retryQueues } = settings;
      const { priorityFactor, liteParent, exclusive, wildcard } = settings;
      const lacking = (await admin.requireMasters(connection, { cluster }))
        .map(({ brokerName }) => brokerName)
        .filter((one) => !present.some(({ brokerName }) => brokerName === one));
      return {
        notes: lacking.length === 0 ? [] : [note('groupCopied', { brokers: lacking.join(', ') })],
        changes: changesOf<keyof typeof settings>(present, settings),
        command: commandLine('group update', [group], flagsOf(change)),
        managed: {
          object: managed.find('groups', group),
          spec: {
            consume: { enabled, broadcast, orderly },
            retry: { maxTimes: retries, queues: retryQueues },
            priorityFactor,
            lite: { topic: liteParent, exclusive, wildcard },
          },
        },
        apply: async () => void (await admin.updateGroup(connection, group, change)),
      };
    },
  }),
  'delete-group': action({
    doc: 'Delete a consumer group; with `clean` also its offsets, retries and dead letters',
    role: 'operator',
    input: strict({ group: name, cluster: optional(name), clean: optional(flag) }),
    plan: async ({ connection, managed, summaries }, { group, cluster, clean = false }) => {
      requireOwnGroup(group);
      const preview = await summaries.previewGroupDeletion(group, { cluster, clean });
      return {
        notes: [
          note(clean ? 'groupCleaned' : 'groupDeleted'),
          ...(preview.hasMembers ? [note('groupHasMembers')] : []),
          ...(clean && !preview.topics.includes(retryTopic(group)) ? [note('retriesShared')] : []),
          ...(await noteDelayedRetries(summaries, group)),
        ],
        command: commandLine('group delete', [group], { cluster, clean: clean || undefined }),
        managed: { object: managed.find('groups', group) },
        apply: () => admin.applyGroupDeletion(connection, preview),
      };
    },
  }),
};

function requireOwnGroup(group: string): void {
  if (!isSystemGroup(group)) return;
  throw new ApiError('Conflict', `Group "${group}" belongs to the brokers`);
}

function flagsOf(change: Omit<admin.GroupChange, 'attributes'>) {
  const { retryQueues, priorityFactor, liteParent, ...rest } = change;
  return {
    ...rest,
    'retry-queues': retryQueues,
    'priority-factor': priorityFactor,
    'lite-parent': liteParent,
  };
}
