/** Sends, resends, redelivers and recalls messages, and triggers transaction checks. */

import Type from 'typebox';
import * as admin from '../../admin/mod.ts';
import {
  dictionary,
  list,
  name,
  oneOf,
  optional,
  strict,
  text,
  whole,
} from '../../admin/shapes/mod.ts';
import { showQueue } from '../../client/mod.ts';
import { PROPERTY } from '../../protocol/mod.ts';
import { ApiError } from '../api/api-error.ts';
import type { TopicUse } from '../api/roles.ts';
import { placeFields, requireMessage } from '../routes/message-place.ts';
import type { Call } from '../routes/route.ts';
import { action, type Progress } from './action.ts';
import { commandLine } from './command-line.ts';
import { note } from './notes.ts';

/** A longer body is left out of the command that the preview shows. */
const COMMAND_BODY_MAX = 500;
const time = whole(0, 2 ** 47);
const ids = list(name, { minItems: 1, maxItems: 200 });

export const messageActions = {
  'send-message': action({
    doc: 'Send a message. With `deliverAt` it is delayed; a FIFO message has a message group and a queue',
    role: 'operator',
    granted: 'Pub',
    isLocal: true,
    input: strict({
      topic: name,
      body: Type.String({ minLength: 1 }),
      tag: optional(name),
      keys: optional(list(name, { maxItems: 100 })),
      properties: optional(dictionary(text)),
      messageGroup: optional(name),
      priority: optional(whole(0, 1023)),
      deliverAt: optional(time),
      brokerName: optional(name),
      queueId: optional(whole(0)),
    }),
    secrets: ['body', 'properties'],
    plan: async (call, { brokerName, queueId, tag, ...rest }) => {
      const { connection } = call;
      const { topic, body, keys, properties = {}, deliverAt } = rest;
      requireTopics(call, lightQueuesOf(properties));
      if (brokerName !== undefined && queueId === undefined) {
        throw new ApiError('BadRequest', 'Cannot use this input: brokerName needs a queueId');
      }
      if (rest.messageGroup !== undefined && queueId === undefined) {
        throw new ApiError(
          'BadRequest',
          'Choose the queue in which the other messages of this message group are',
        );
      }
      // Throws if the topic does not exist. Otherwise the send would create it.
      await admin.describeRoute(connection, topic);
      const message = { ...rest, ...(tag !== undefined && { tags: tag }) };
      const queue = queueId === undefined ? undefined : { brokerName, queueId };
      return {
        notes: [note('messageSends', { topic, bodyBytes: Buffer.byteLength(body) })],
        command: commandLine('send', [], {
          topic,
          tag,
          key: keys,
          property: Object.entries(properties).map((pair) => pair.join('=')),
          'message-group': rest.messageGroup,
          priority: rest.priority,
          at: isoOf(deliverAt),
          queue: queue && [brokerName ?? [], queueId].flat().join(':'),
          ...(body.length > COMMAND_BODY_MAX ? { file: 'body.txt' } : { body }),
        }),
        apply: async () => {
          const notes = [];
          for await (const sent of admin.sendMessages(connection, { message, count: 1, queue })) {
            const { messageId, queueOffset: offset, recallHandle: handle } = sent;
            notes.push(
              note(
                (deliverAt ?? 0) > connection.runtime.clock.wallMs()
                  ? 'messageHeld'
                  : 'messageSent',
                {
                  messageId,
                  offset,
                  queue: showQueue(sent.queue),
                },
              ),
            );
            if (handle !== undefined) notes.push(note('recallHandle', { handle }));
          }
          return { notes };
        },
      };
    },
  }),
  'resend-dead-letters': action({
    doc: 'Send dead letters to their topics again, each once: those with these ids, or all that match',
    role: 'operator',
    granted: 'Pub',
    input: strict({
      group: name,
      ids: optional(ids),
      topic: optional(name),
      from: optional(time),
      to: optional(time),
    }),
    plan: async (call, { group, ids: chosen, topic, from, to }) => {
      const dateOf = (timestamp?: number) =>
        timestamp === undefined ? undefined : new Date(timestamp);
      const filter = { topic, from: dateOf(from), to: dateOf(to) };
      const preview = await admin.previewResend(
        call.connection,
        group,
        chosen ? { ids: chosen } : filter,
      );
      requireTopics(call, preview.topics, 'Pub');
      // Needs read access, because the resend searches these topics for originals and earlier copies.
      requireTopics(call, preview.topics, 'Get');
      const flags = { topic, from: isoOf(from), to: isoOf(to) };
      const all = Object.values(flags).every((value) => value === undefined) || undefined;
      return {
        notes: [
          note('resends', { count: preview.countMax, group, topics: preview.topics.join(', ') }),
        ],
        command: commandLine(
          'dead-letter send',
          [group, ...(chosen ?? [])],
          chosen ? {} : { ...flags, all },
        ),
        topics: preview.topics,
        apply: (progress) => resend(call, preview, progress),
      };
    },
  }),
  'redeliver-message': action({
    doc: 'Hand a message to one member of a group now',
    role: 'operator',
    granted: 'Sub',
    isLocal: true,
    input: strict({ ...placeFields, group: name, clientId: optional(name) }),
    plan: async (call, { group, clientId, ...place }) => {
      const { offsetMessageId } = await requireMessage(call, place);
      const { members } = await call.summaries.diagnoseGroup(group);
      if (members.length === 0) throw new ApiError('Conflict', `Group "${group}" has no members`);
      const isGrpc = members.some(({ protocol }) => protocol === 'grpc');
      return {
        notes: [note('redelivers', { group }), ...(isGrpc ? [note('mayNotRedeliver')] : [])],
        command: commandLine('message redeliver', [offsetMessageId], {
          group,
          member: clientId,
        }),
        apply: async () => {
          const message = await requireMessage(call, place);
          const answer = await admin.consumeNow(call.connection, { group, clientId, message });
          const { clientId: member, result, remark, spentMs } = answer;
          return {
            notes: [note('redelivered', { member, result, spentMs, remark: remark ?? '' })],
          };
        },
      };
    },
  }),
  'recall-message': action({
    doc: 'Take a timer message back before it is due',
    role: 'operator',
    isLocal: true,
    input: strict({ handle: Type.String({ maxLength: 2000 }) }),
    plan: async (call, { handle }) => {
      const preview = admin.previewRecall(handle);
      requireTopics(call, [preview.topic]);
      const brokers = await admin.readBrokerSettings(call.connection, [], {
        broker: preview.brokerName,
      });
      if (brokers.every(({ config }) => config['recallMessageEnable'] !== 'true')) {
        throw new ApiError(
          'Conflict',
          `${preview.brokerName} allows no recall: set recallMessageEnable=true`,
        );
      }
      return {
        notes: [note('recalls', { messageId: preview.messageId, topic: preview.topic })],
        command: commandLine('delayed recall', [handle]),
        apply: () => admin.applyRecall(call.connection, preview),
      };
    },
  }),
  'check-transactions': action({
    doc: 'Make brokers ask the producers again how transactions ended',
    role: 'operator',
    isLocal: true,
    input: strict({ ids, state: oneOf('open', 'given up') }),
    plan: async (call, check) => {
      const preview = await call.summaries.previewTransactionCheck(check);
      requireTopics(
        call,
        preview.messages.map(({ topic }) => topic),
      );
      return {
        notes: [note('transactionsChecked', { count: preview.messages.length })],
        command: commandLine('transaction ask', check.ids, {
          'given-up': check.state !== 'open' || undefined,
        }),
        apply: () => admin.applyTransactionCheck(call.connection, preview),
      };
    },
  }),
};

async function resend({ connection }: Call, preview: admin.ResendPreview, progress: Progress) {
  const counts = { sent: 0, skipped: 0, refused: 0 };
  let reason: string | undefined;
  for await (const result of admin.applyResend(connection, preview, progress.signal)) {
    counts[result.outcome]++;
    if (result.outcome === 'refused') reason ??= result.reason;
    progress.advance(preview.countMax);
  }
  const refusals =
    reason === undefined ? [] : [note('resendRefused', { count: counts.refused, reason })];
  return { notes: [note('resent', counts), ...refusals] };
}

function requireTopics({ person }: Call, topics: readonly string[], use?: TopicUse): void {
  const other = topics.find((topic) => !person.mayUse('operator', topic, use));
  if (other === undefined) return;
  const grant =
    use && person.isConfined ? `, and it is not granted to your tenant with ${use}` : '';
  throw new ApiError(
    'Forbidden',
    `Cannot write to topics of others: you are no operator of "${other}"${grant}`,
  );
}

function lightQueuesOf(properties: Readonly<Record<string, string>>): string[] {
  return properties[PROPERTY.INNER_MULTI_DISPATCH]?.split(',') ?? [];
}

function isoOf(timestamp: number | undefined): string | undefined {
  return timestamp === undefined ? undefined : new Date(timestamp).toISOString();
}
