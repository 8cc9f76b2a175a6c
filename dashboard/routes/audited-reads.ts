/** Records which messages a person reads, even if the result came from a cache shared with others. */
import { type ReadRanges, widenRange } from '../../network/access/mod.ts';
import type { Call } from './route.ts';

interface Place {
  readonly topic: string;
  readonly brokerName: string;
  readonly queueId: number;
  readonly queueOffset: number;
}

const MESSAGES_PER_RECORD = 10_000;

export function auditRead(call: Call, action: string, places: readonly Place[], more = {}): void {
  for (const [topic, own] of Map.groupBy(places, (place) => place.topic)) {
    const ranges: ReadRanges = new Map();
    for (const { brokerName, queueId, queueOffset } of own) {
      widenRange(ranges, `${brokerName}:${queueId}`, queueOffset);
    }
    const details = { ...more, count: own.length };
    call.audit({ action, result: 'done', details, read: { topic, ranges } });
  }
}

/**
 * Records reads that have no offsets. All unknown topics are recorded as `*`, because a person can
 * invent any number of names.
 */
export function auditTopics(
  { audit, collector }: Call,
  action: string,
  rows: readonly Pick<Place, 'topic'>[],
  more = {},
): void {
  for (const topic of new Set(rows.map((row) => row.topic))) {
    const read = { topic: collector.snapshot.topics.find(topic) ? topic : '*', ranges: new Map() };
    audit({ action, result: 'done', details: { topic, ...more }, read });
  }
}

/** Records that a person has viewed a list. A list with body previews gets its own audit action. */
export function auditList<List extends { messages: readonly (Place & { preview: unknown })[] }>(
  call: Call,
  list: List,
): List {
  const byAction = Map.groupBy(list.messages, ({ preview }) =>
    preview === null ? 'view-messages' : 'view-previews',
  );
  for (const [action, places] of byAction) {
    auditRead(call, action, places, { topics: [...new Set(places.map(({ topic }) => topic))] });
  }
  return list;
}

/** Records the exported messages, even if the export is aborted. */
export async function* auditExport<Message extends Place>(
  call: Call,
  messages: AsyncIterable<Message>,
): AsyncGenerator<Message> {
  const places: Place[] = [];
  try {
    for await (const message of messages) {
      const { topic, brokerName, queueId, queueOffset } = message;
      if (places.push({ topic, brokerName, queueId, queueOffset }) >= MESSAGES_PER_RECORD) {
        auditRead(call, 'export-messages', places.splice(0));
      }
      yield message;
    }
  } finally {
    auditRead(call, 'export-messages', places);
  }
}
