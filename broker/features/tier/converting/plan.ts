/**
 * Decides which messages of each queue are converted: those that are newer than the catalog and older
 * than the local log. If the ranges overlapped, the topic would seem to have been recreated.
 */
import type { Disk } from '../../../../runtime/mod.ts';
import type { StoppedStore } from '../../../../store/mod.ts';
import { type QueueRow, type QueueRows, queueKey, topicKey } from '../directory.ts';
import { type TieredQueue, TieredQueueReader } from './rocketmq-tier.ts';

export interface Span {
  readonly queue: TieredQueue;
  readonly first: number;
  readonly end: number;
}

/** Messages that consumers will not get. `reason` continues a sentence, such as "are damaged". */
export interface Loss extends Span {
  readonly reason: string;
}

export interface Plan {
  readonly spans: Span[];
  readonly losses: Loss[];
  /** The topics that have messages in RocketMQ's tier, but no message to convert. */
  readonly leftOut: Set<string>;
}

export interface PlanParts {
  readonly disk: Disk;
  readonly store: Pick<StoppedStore, 'rangeOf'>;
  readonly brokerName: string;
  /** The table of the last file of the catalog. */
  readonly converted: QueueRows;
  readonly keptMsOf: (topic: string) => number | undefined;
}

const REASONS = {
  renamed: 'were tiered under another brokerName',
  notTiered: 'left the log before RocketMQ had tiered them',
  beyond: 'are in the tier, but the local queue is missing or ends before them',
};

export function planConversion(parts: PlanParts, queues: readonly TieredQueue[]): Plan {
  const plan: Plan = { spans: [], losses: [], leftOut: new Set() };
  for (const queue of queues) {
    using reader = new TieredQueueReader(parts.disk, queue);
    const tiered = { queue, ...reader.findRange() };
    if (tiered.first >= tiered.end) continue;
    if (parts.keptMsOf(queue.topic) === undefined) plan.leftOut.add(queue.topic);
    else if (queue.brokerName === parts.brokerName) addQueue(parts, plan, tiered, reader);
    else plan.losses.push({ ...tiered, reason: REASONS.renamed });
  }
  return plan;
}

export function describeLoss({ end, first, queue, reason }: Loss): string {
  return `the offsets ${first} to ${end - 1} of queue ${queue.queueId} of ${queue.topic} ${reason}`;
}

function addQueue(parts: PlanParts, plan: Plan, tiered: Span, reader: TieredQueueReader): void {
  const { queue } = tiered;
  const { max, min } = parts.store.rangeOf(queue.topic, queue.queueId);
  const row = parts.converted.get(queueKey(topicKey(queue.topic), queue.queueId));
  const first = Math.max(tiered.first, row && continuesRow(row, tiered, reader) ? row.end : 0);
  const add = <T extends Span>(list: T[], span: T): void => {
    if (span.first < span.end) list.push(span);
  };
  add(plan.spans, { queue, first, end: Math.min(tiered.end, min) });
  const gapStart = Math.max(first, tiered.end);
  const beyondStart = Math.max(first, max);
  add(plan.losses, { queue, first: gapStart, end: min, reason: REASONS.notTiered });
  add(plan.losses, { queue, first: beyondStart, end: tiered.end, reason: REASONS.beyond });
}

/** Whether `row` and `tiered` are of the same topic. RocketMQ may have recreated it in between. */
function continuesRow(row: QueueRow, tiered: Span, reader: TieredQueueReader): boolean {
  return (reader.find(Math.min(row.end, tiered.end) - 1)?.storeTimestamp ?? 0) <= row.lastMs;
}
