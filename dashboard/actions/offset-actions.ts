/** Resets the offsets of a consumer group, and undoes such a reset. */
import Type from 'typebox';
import * as admin from '../../admin/mod.ts';
import { list, name, oneOf, strict, whole } from '../../admin/shapes/mod.ts';
import { isRetryTopic } from '../../protocol/mod.ts';
import { ApiError } from '../api/api-error.ts';
import type { Call } from '../routes/route.ts';
import { action, type Plan } from './action.ts';
import { commandLine } from './command-line.ts';
import { noteDelayedRetries } from './delayed-retries.ts';
import { note } from './notes.ts';

const STUCK: readonly admin.VerdictKind[] = ['memberHangs', 'orderBlocked', 'messageHoldsOffset'];
/** A Java consumer with more buffered messages than this stops pulling, and so misses a reset. */
const HELD_MAX = 1000;

export const offsetActions = {
  'reset-offsets': action({
    doc: 'Move a group to the first message, to the end, or to a time',
    role: 'operator',
    granted: 'Sub',
    input: strict({
      group: name,
      topic: name,
      to: Type.Union([oneOf('first', 'last'), whole(0, 2 ** 47)]),
    }),
    plan: async (call, { group, topic, to }) => {
      const place = typeof to === 'number' ? new Date(to) : to;
      const read = () => admin.previewOffsetReset(call.connection, { group, topic, to: place });
      const text = typeof place === 'string' ? place : place.toISOString();
      // Queues keep growing, so `read` looks the position up again when the action runs, like the CLI.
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
    granted: 'Sub',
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
  { connection, summaries }: Call,
  preview: admin.OffsetResetPreview,
  command: string,
  readAgain = () => Promise.resolve(preview),
): Promise<Plan> {
  const { group, moves } = preview;
  const topic = moves[0]?.topic ?? '';
  const [queues, diagnosis, delayed] = await Promise.all([
    admin.describeQueues(connection, topic),
    summaries.diagnoseGroup(group),
    noteDelayedRetries(summaries, group),
  ]);
  if (diagnosis.messageModel === 'BROADCASTING') {
    throw new ApiError(
      'Conflict',
      `Cannot move group "${group}": each member keeps its own offsets`,
    );
  }
  const effects = moves.map((move) =>
    effectOf(move, queues.find((one) => queueOf(one) === queueOf(move))?.offsetMin ?? 0),
  );
  const sum = (kind: 'skipped' | 'repeated'): number =>
    effects.reduce((total, one) => total + one[kind], 0);
  const notes = [
    ...(sum('skipped') > 0 ? [note('offsetsSkip', { count: sum('skipped') })] : []),
    ...(sum('repeated') > 0 ? [note('offsetsRepeat', { count: sum('repeated') })] : []),
  ];
  return {
    notes: [
      ...(notes.length > 0 ? notes : [note('offsetsStay')]),
      ...limitsOf(diagnosis, topic),
      ...delayed,
    ],
    changes: effects.map(({ change }) => change),
    command,
    apply: async ({ offerUndo }) => {
      // Reads the offsets again for the undo, because the group may have advanced since the preview.
      const now = await admin.previewOffsetReset(connection, { group, topic, to: 'first' });
      const reset = { ...(await readAgain()), onMasters: now.onMasters };
      const offsets = now.moves.map(
        ({ brokerName, queueId, inFlight, offsetBefore, offsetAfter }) => {
          return {
            brokerName,
            queueId,
            offset: inFlight?.oldestOffset ?? offsetBefore ?? offsetAfter,
          };
        },
      );
      offerUndo({ group, topic, offsets });
      await admin.applyOffsetReset(connection, reset);
    },
  };
}

/** The effect of a reset on one queue. If the group has no offset, all messages count as unread. */
function effectOf(move: admin.OffsetMove, offsetMin: number) {
  const { inFlight, offsetAfter, offsetBefore } = move;
  const distance = offsetAfter - Math.max(offsetBefore ?? 0, offsetMin);
  const dropped = inFlight
    ? Math.max(0, Math.min(inFlight.count, offsetAfter - inFlight.oldestOffset))
    : 0;
  const [skipped, repeated] = [Math.max(0, distance) + dropped, Math.max(0, -distance)];
  const before = offsetBefore === null ? null : String(offsetBefore);
  const difference = skipped > 0 ? skipped : 0 - repeated;
  return {
    skipped,
    repeated,
    change: { name: queueOf(move), before, after: String(offsetAfter), difference },
  };
}

/** Notes about the messages that the reset does not affect. */
function limitsOf({ queues, verdicts }: admin.Diagnosis, topic: string): admin.Finding[] {
  const retries = queues.filter(
    (one) => one.lag > 0 && one.topic !== topic && isRetryTopic(one.topic),
  );
  const topics = [...new Set(retries.map((one) => one.topic))].join(', ');
  const count = retries.reduce((sum, { lag }) => sum + lag, 0);
  const isStuck =
    verdicts.some(({ kind }) => STUCK.includes(kind)) ||
    queues.some(({ inFlight, pop }) => pop === null && (inFlight ?? 0) > HELD_MAX);
  return [
    ...(isStuck ? [note('membersHold')] : []),
    ...(count > 0 ? [note('retriesStay', { topics, count })] : []),
  ];
}

function queueOf({
  brokerName,
  queueId,
}: Pick<admin.OffsetMove, 'brokerName' | 'queueId'>): string {
  return `${brokerName}:${queueId}`;
}
