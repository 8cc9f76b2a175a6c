/**
 * Revive notes: checkpoints and acknowledgements in RocketMQ's format. They are timed messages, and
 * arrive in the revive topic when the popped messages are about to be visible again.
 */
import type { ReviveNote } from '../../../protocol/bodies/mod.ts';
import { formatProperties, PROPERTY, reviveTopic, TIMER_TOPIC } from '../../../protocol/mod.ts';
import { outOf, setRollTime } from '../../send/timers/timed-message.ts';
import { ownRecord } from '../../storing/journal/own-records.ts';
import { storeMessage } from '../../storing/store-message.ts';
import { ownTopic } from '../../storing/waiting.ts';
import { offsetsIn } from './message-bits.ts';
import type { PopParts } from './parts.ts';
import { type Checkpoint, visibleMsOf } from './state.ts';

export const NOTE_TAGS = ['ck', 'ack', 'bAck'] as const;
/** A checkpoint arrives this much earlier than its acknowledgements. */
export const CHECKPOINT_LEAD_MS = 1000;

interface Note {
  readonly tag: (typeof NOTE_TAGS)[number];
  readonly body: ReviveNote;
}

/** Stores a note for the part of `checkpoint` that has no note yet. False if the store refuses. */
export function storeNote(parts: PopParts, checkpoint: Checkpoint): boolean {
  const { clock, config, metrics, topics } = parts;
  const { tag, body } = noteOf(checkpoint, config.brokerName);
  const { t, q, c, pt, so, ao = so } = body;
  const kind = tag === 'ck' ? 'ck' : 'ack';
  const leadMs = tag === 'ck' ? CHECKPOINT_LEAD_MS : 0;
  // Even overdue notes go through the timer, so that no ack arrives before its checkpoint.
  const dueMs = Math.max(visibleMsOf(checkpoint) - leadMs, clock.wallMs() + 1);
  const properties = new Map<string, string>([
    [PROPERTY.TAGS, tag],
    [PROPERTY.UNIQUE_KEY, [t, q, ao, c, pt, config.brokerName, kind].join('@')],
    [PROPERTY.TIMER_DELIVER_MS, String(dueMs)],
    [PROPERTY.TIMER_OUT_MS, String(outOf(dueMs, config.timerPrecisionMs))],
    [PROPERTY.REAL_TOPIC, reviveTopic(config.brokerClusterName)],
    [PROPERTY.REAL_QUEUE_ID, String(checkpoint.reviveQueueId)],
  ]);
  setRollTime(properties, config, clock.wallMs());
  const note = ownRecord(
    parts,
    ownTopic(topics, TIMER_TOPIC),
    Buffer.from(JSON.stringify(body)),
    Buffer.from(formatProperties(properties)),
  );
  if (storeMessage(parts.intake, note) !== 'stored') return false;
  metrics.rocketmq_pop_revive_in_message_total
    .labelled({
      topic: t,
      consumer_group: c,
      revive_message_type: kind.toUpperCase(),
      put_status: 'PUT_OK',
    })
    .add(1);
  return true;
}

function noteOf(checkpoint: Checkpoint, bn: string): Note {
  const { acked: bm, invisibleMs: it, noted, offsets, popMs: pt, startOffset: so } = checkpoint;
  const { group: c, queueId: q, topic: t } = checkpoint.queue;
  if (noted === undefined) {
    const d = offsets.map((offset) => offset - so);
    const sp = checkpoint.isSuspended === true || undefined;
    return {
      tag: 'ck',
      body: { bm, bn, c, d, it, n: d.length, pt, q, reviveTime: pt + it, ro: 0, so, sp, t },
    };
  }
  const aol = offsetsIn(offsets, bm & ~noted);
  return aol.length === 1
    ? { tag: 'ack', body: { ao: aol[0], bn, c, pt, q, so, t } }
    : { tag: 'bAck', body: { ao: -1, aol, bn, c, pt, q, so, t } };
}
