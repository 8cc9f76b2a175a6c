/** Creates, changes and deletes consumer groups. */
import * as admin from '../../admin/mod.ts';
import { flag, name, optional, strict, text, whole } from '../../admin/shapes/mod.ts';
import { isSystemGroup, requireGroupName, retryTopic } from '../../protocol/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { action, type Change, changesOf } from './action.ts';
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
  'start-canary': action({
    doc: 'Start a canary in a consumer group, or replace the rule of its canary',
    role: 'operator',
    input: strict({
      group: name,
      cluster: optional(name),
      messages: text,
      consumers: text,
      timeoutSeconds: optional(whole(1, 86_400)),
    }),
    plan: async ({ connection, managed }, { group, ...start }) => {
      requireOwnGroup(group);
      const preview = await admin.previewCanaryStart(connection, group, start);
      const { cluster, messages, consumers, timeoutSeconds: timeout } = start;
      return {
        notes: [note('canaryStarts'), note('onBrokers', { brokers: preview.brokers.join(', ') })],
        changes: await canaryChangesOf(connection, preview),
        command: commandLine('group canary start', [group], {
          cluster,
          messages,
          consumers,
          timeout,
        }),
        managed: {
          object: managed.find('groups', group),
          spec: { canary: { messages, consumers, timeout: timeout && `${timeout}s` } },
        },
        apply: () => admin.applyCanaryChange(connection, preview),
      };
    },
  }),
  'end-canary': action({
    doc: 'End the canary of a consumer group',
    role: 'operator',
    input: strict({ group: name, cluster: optional(name) }),
    plan: async ({ connection, managed }, { group, cluster }) => {
      requireOwnGroup(group);
      const preview = await admin.previewCanaryEnd(connection, group, { cluster });
      if (preview.brokers.length === 0) {
        throw new ApiError('Conflict', `Group "${group}" has no canary`);
      }
      return {
        notes: [note('canaryEnds'), note('onBrokers', { brokers: preview.brokers.join(', ') })],
        changes: await canaryChangesOf(connection, preview),
        command: commandLine('group canary end', [group], { cluster }),
        managed: { object: managed.find('groups', group), spec: { canary: null } },
        apply: () => admin.applyCanaryChange(connection, preview),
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

async function canaryChangesOf(
  connection: admin.Connection,
  { attributes, cluster, group }: admin.CanaryPreview,
): Promise<Change[]> {
  const settings = await admin.readGroupSettings(connection, group, { cluster });
  const present = settings.map((one) => one.attributes ?? {});
  const wanted = Object.entries(attributes).map(([key, value]) => [key, value ?? ''] as const);
  return changesOf(present, Object.fromEntries(wanted)).map((change) => {
    return { ...change, after: change.after || null };
  });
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
