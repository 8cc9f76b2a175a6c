/** Creates, changes and deletes consumer groups, and moves their offsets. */
import Type from 'typebox';
import * as admin from '../../admin/mod.ts';
import { isRetryTopic, isSystemGroup, requireGroupName } from '../../protocol/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { flag, list, name, oneOf, optional, strict, whole } from '../api/shapes.ts';
import type { Call } from '../routes/route.ts';
import { action, changesOf, type Plan } from './action.ts';
import { commandLine } from './command-line.ts';
import { note } from './notes.ts';

const groupInput = strict({
  group: name,
  cluster: optional(name),
  consume: optional(flag),
  broadcast: optional(flag),
  order: optional(flag),
  retries: optional(whole(0, 1_000_000)),
  retryQueues: optional(whole(0, 1024)),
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
      const present = (await admin.describeGroup(connection, group, { cluster })).settings;
      const change = { cluster, ...settings };
      const { consume: enabled, broadcast, order: orderly, retries, retryQueues } = settings;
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
    plan: async ({ connection, managed }, { group, cluster, clean = false }) => {
      if (isSystemGroup(group)) {
        throw new ApiError('Conflict', `Group "${group}" belongs to the brokers`);
      }
      const preview = await admin.previewGroupDeletion(connection, group, { cluster, clean });
      return {
        notes: [
          note(clean ? 'groupCleaned' : 'groupDeleted'),
          ...(preview.hasMembers ? [note('groupHasMembers')] : []),
        ],
        command: commandLine('group delete', [group], { cluster, clean: clean || undefined }),
        managed: { object: managed.find('groups', group) },
        apply: () => admin.applyGroupDeletion(connection, preview),
      };
    },
  }),
  'reset-offsets': action({
    doc: 'Move a group to the first message, to the end, or to a time',
    role: 'operator',
    input: strict({
      group: name,
      topic: name,
      to: Type.Union([oneOf('first', 'last'), whole(0, 2 ** 47)]),
    }),
    plan: async (call, { group, topic, to }) => {
      const place = typeof to === 'number' ? new Date(to) : to;
      const read = () => admin.previewOffsetReset(call.connection, { group, topic, to: place });
      const text = typeof place === 'string' ? place : place.toISOString();
      // Like the command, it looks the place up when it runs: the end of a queue moves.
      return planOfMoves(
        call,
        await read(),
        commandLine('group reset', [group], { topic, to: text }),
        read,
      );
    },
  }),
  'restore-offsets': action({
    doc: 'Move a group to given offsets, such as those before a reset',
    role: 'operator',
    input: strict({
      group: name,
      topic: name,
      offsets: list(strict({ brokerName: name, queueId: whole(0), offset: whole(0) }), {
        minItems: 1,
      }),
    }),
    plan: async (call, { group, topic, offsets }) => {
      const [first, last] = await Promise.all([
        admin.previewOffsetReset(call.connection, { group, topic, to: 'first' }),
        admin.describeQueues(call.connection, topic),
      ]);
      const moves = offsets.map(({ offset, ...queue }) => {
        const move = first.moves.find((one) => queueOf(one) === queueOf(queue));
        const end = last.find((one) => queueOf(one) === queueOf(queue))?.offsetMax ?? -1;
        if (move === undefined || offset > end) {
          throw new ApiError('Conflict', `Queue ${queueOf(queue)} has no offset ${offset}`);
        }
        const offsetAfter = Math.max(offset, move.offsetAfter);
        return { ...move, offsetAfter, lagAfter: end - offsetAfter };
      });
      const commands = moves.map((move) =>
        commandLine('group reset', [group], {
          topic,
          queue: queueOf(move),
          offset: move.offsetAfter,
        }),
      );
      return planOfMoves(call, { ...first, moves }, commands.join('\n'));
    },
  }),
};

async function planOfMoves(
  { connection }: Call,
  preview: admin.OffsetResetPreview,
  command: string,
  readAgain = () => Promise.resolve(preview),
): Promise<Plan> {
  const { group, moves } = preview;
  const topic = moves[0]?.topic ?? '';
  const queues = await admin.describeQueues(connection, topic);
  const retries = (await admin.readGroupLag(connection, group)).queues.filter(
    (queue) => queue.lag > 0 && queue.topic !== topic && isRetryTopic(queue.topic),
  );
  // A group without an offset has all stored messages before it.
  const startOf = (move: admin.OffsetMove): number =>
    queues.find((one) => queueOf(one) === queueOf(move))?.offsetMin ?? 0;
  const changes = moves.map((move) => ({
    name: queueOf(move),
    before: move.offsetBefore === null ? null : String(move.offsetBefore),
    after: String(move.offsetAfter),
    difference: move.offsetAfter - Math.max(move.offsetBefore ?? 0, startOf(move)),
  }));
  const sum = (sign: number): number =>
    changes.reduce((total, { difference }) => total + Math.max(0, sign * difference), 0);
  const notes = [
    ...(sum(1) > 0 ? [note('offsetsSkip', { count: sum(1) })] : []),
    ...(sum(-1) > 0 ? [note('offsetsRepeat', { count: sum(-1) })] : []),
  ];
  return {
    notes: [...(notes.length > 0 ? notes : [note('offsetsStay')]), ...retryNotes(retries)],
    changes,
    command,
    apply: async () => {
      // The group may have moved on since the preview, and the way back must lead there.
      const { moves: now } = await admin.previewOffsetReset(connection, {
        group,
        topic,
        to: 'first',
      });
      await admin.applyOffsetReset(connection, await readAgain());
      const offsets = now.map(({ brokerName, queueId, offsetBefore, offsetAfter }) => {
        return { brokerName, queueId, offset: offsetBefore ?? offsetAfter };
      });
      return { undo: { group, topic, offsets } };
    },
  };
}

function retryNotes(queues: readonly admin.QueueLag[]): admin.Finding[] {
  const topics = [...new Set(queues.map(({ topic }) => topic))].join(', ');
  const count = queues.reduce((sum, { lag }) => sum + lag, 0);
  return count === 0 ? [] : [note('retriesStay', { topics, count })];
}

function queueOf({
  brokerName,
  queueId,
}: Pick<admin.OffsetMove, 'brokerName' | 'queueId'>): string {
  return `${brokerName}:${queueId}`;
}

function flagsOf({ retryQueues, ...rest }: admin.GroupChange) {
  return { ...rest, 'retry-queues': retryQueues };
}
