/** Creates, changes and deletes topics. */
import * as admin from '../../admin/mod.ts';
import {
  flag,
  name,
  object,
  oneOf,
  optional,
  type Shape,
  strict,
  whole,
} from '../../admin/shapes/mod.ts';
import type { TopicDetails } from '../../client/mod.ts';
import { requireTopicName } from '../../protocol/mod.ts';
import { ApiError } from '../api/api-error.ts';
import type { Call } from '../routes/route.ts';
import { action, changesOf } from './action.ts';
import { commandLine } from './command-line.ts';
import { note } from './notes.ts';

const PERMISSIONS = { r: 4, w: 2, rw: 6 } as const;
const MANIFEST_PERMISSIONS = { r: 'ReadOnly', w: undefined, rw: 'ReadWrite' } as const;

const NEW_TOPIC = { readQueues: 8, writeQueues: 8 };

const settingFields = {
  readQueues: optional(whole(1, 1024)),
  writeQueues: optional(whole(1, 1024)),
  perm: optional(oneOf('r', 'w', 'rw')),
  order: optional(flag),
  retentionHours: optional(whole(0, 999_999)),
  liteExpirationMinutes: optional(whole(0, 43_200)),
};
const settingsShape = object(settingFields);
const target = { topic: name, cluster: optional(name), broker: optional(name) };

type Settings = Shape<typeof settingsShape>;

export const topicActions = {
  'create-topic': action({
    doc: 'Create a topic',
    role: 'operator',
    input: strict({
      ...target,
      ...settingFields,
      messageType: optional(oneOf(...admin.MESSAGE_TYPES)),
      compacted: optional(flag),
    }),
    plan: async ({ connection, managed }, input) => {
      const { topic, cluster, broker, messageType, compacted, ...settings } = input;
      requireTopicName(topic);
      if (compacted && (settings.retentionHours || messageType === 'LITE')) {
        const message = 'A compacted topic cannot have a retention time or the type LITE';
        throw new ApiError('BadRequest', message);
      }
      const masters = await admin.requireMastersOfOneCluster(connection, { cluster, broker });
      const routed = (await connection.admin.findRoute(topic))?.brokers ?? [];
      if (routed.some((one) => masters.some(({ brokerName }) => brokerName === one.brokerName))) {
        throw new ApiError('Conflict', `Topic "${topic}" exists already`);
      }
      const fixed = { messageType, compacted: compacted || undefined };
      const change = { ...changeOf(settings), ...fixed, cluster, broker };
      return {
        notes: [
          ...stillWritten([NEW_TOPIC], settings),
          note('onBrokers', { brokers: masters.map((one) => one.brokerName).join(', ') }),
        ],
        changes: changesOf([], { ...settings, ...fixed }),
        command: commandLine('topic create', [topic], {
          cluster,
          broker,
          ...flagsOf(settings),
          type: messageType,
          compacted: fixed.compacted,
        }),
        managed: { object: managed.find('topics', topic) },
        apply: async () => void (await admin.createTopic(connection, topic, change)),
      };
    },
  }),
  'update-topic': action({
    doc: 'Change a topic',
    role: 'operator',
    input: strict({ ...target, ...settingFields }),
    plan: async ({ collector, connection, managed }, { topic, cluster, broker, ...settings }) => {
      requireOwnTopic(collector, topic);
      const masters = await admin.requireMastersOfOneCluster(connection, { cluster, broker });
      const found = await Promise.all(
        masters.map(({ address }) => connection.direct.findTopic(address, topic)),
      );
      const present = found.flatMap((one) => (one ? presentOf(one) : []));
      if (present.length === 0) throw new ApiError('NotFound', `There is no topic "${topic}"`);
      const { readQueues: read, writeQueues: write, perm } = settings;
      const isShrunk = present.some(({ readQueues }) => readQueues > (read ?? readQueues));
      const change = { ...changeOf(settings), cluster, broker };
      return {
        notes: [
          ...(isShrunk ? [note('queuesKept', { first: read ?? 0 })] : []),
          ...stillWritten(present, settings),
          ...losses(settings),
        ],
        changes: changesOf<keyof Settings>(present, settings),
        command: commandLine('topic update', [topic], { cluster, broker, ...flagsOf(settings) }),
        managed: {
          object: managed.find('topics', topic),
          spec: {
            queues: (read ?? write) && { read, write },
            permission: perm && MANIFEST_PERMISSIONS[perm],
            retentionHours: settings.retentionHours || undefined,
            liteExpirationMinutes: settings.liteExpirationMinutes || undefined,
          },
        },
        apply: async () => void (await admin.updateTopic(connection, topic, change)),
      };
    },
  }),
  'delete-topic': action({
    doc: 'Delete a topic with its messages',
    role: 'operator',
    input: strict({ topic: name, cluster: optional(name) }),
    plan: async ({ collector, connection, managed, person }, { topic, cluster }) => {
      requireOwnTopic(collector, topic);
      const preview = await admin.previewTopicDeletion(connection, topic, { cluster });
      const masters = await admin.requireMasters(connection, { cluster });
      const brokerNames = preview.brokerNames.filter((one) =>
        masters.some(({ brokerName }) => brokerName === one),
      );
      if (brokerNames.length === 0) {
        throw new ApiError(
          'NotFound',
          `None of the selected masters that answer has topic "${topic}"`,
        );
      }
      const row = collector.snapshot.topics.find(topic);
      const inQueues = (await admin.describeQueues(connection, topic))
        .filter(({ brokerName }) => brokerNames.includes(brokerName))
        .reduce((sum, queue) => sum + queue.messages, 0);
      // Also use the survey's message count. It can be higher, because it includes removed queues.
      const isWhole = row?.brokerNames.every((one) => brokerNames.includes(one)) === true;
      const messages = Math.max(inQueues, (isWhole && row.messages) || 0);
      const groups = (row?.groups ?? [])
        .map((group) => (person.may('viewer', group) ? group : '…'))
        .slice(0, 20);
      return {
        notes: [
          note('topicDeleted', { brokers: brokerNames.join(', '), messages }),
          ...(row?.unreadQueues ? [note('unreadDeleted', { queues: row.unreadQueues })] : []),
          ...(groups.length > 0 ? [note('topicInUse', { groups: groups.join(', ') })] : []),
          note('timersStay'),
        ],
        command: commandLine('topic delete', [topic], { cluster }),
        managed: { object: managed.find('topics', topic) },
        apply: async () => void (await admin.applyTopicDeletion(connection, preview)),
      };
    },
  }),
};

function requireOwnTopic({ snapshot }: Call['collector'], topic: string): void {
  if (snapshot.topics.find(topic)?.kind !== 'system') return;
  throw new ApiError('Conflict', `Topic "${topic}" belongs to the brokers`);
}

function changeOf({ perm, ...rest }: Settings): admin.TopicChange {
  return { ...rest, perm: perm && PERMISSIONS[perm] };
}

function stillWritten(present: readonly (typeof NEW_TOPIC)[], wanted: Settings): admin.Finding[] {
  const sizes = present.map((one) => ({
    read: wanted.readQueues ?? one.readQueues,
    write: wanted.writeQueues ?? one.writeQueues,
  }));
  const wrong = sizes.find(({ read, write }) => write > read);
  return wrong === undefined ? [] : [note('queuesStillWritten', wrong)];
}

function losses({ retentionHours: hours, liteExpirationMinutes: minutes }: Settings) {
  return [
    ...(hours ? [note('retentionSet', { hours })] : []),
    ...(minutes ? [note('liteTopicsExpire', { minutes })] : []),
  ];
}

function presentOf({ attributes, perm, ...rest }: TopicDetails) {
  const { retentionHours = 0 } = admin.cleanupOf(attributes);
  const liteExpirationMinutes = admin.liteExpirationOf(attributes);
  return { ...rest, perm: letterOf(perm), retentionHours, liteExpirationMinutes };
}

function flagsOf({ readQueues, writeQueues, perm, order, ...times }: Settings) {
  return {
    'read-queues': readQueues,
    'write-queues': writeQueues,
    perm,
    order,
    'retention-hours': times.retentionHours,
    'lite-expiration-minutes': times.liteExpirationMinutes,
  };
}

function letterOf(perm: number): string {
  return `${perm & PERMISSIONS.r ? 'r' : ''}${perm & PERMISSIONS.w ? 'w' : ''}` || '-';
}
