/** Decides whether a recall frees one of a tenant's timers. A repeated or unmatched recall does not. */
import { PROPERTY, parseProperties, recallKey, TIMER_TOPIC } from '../../../protocol/mod.ts';
import type { SearchStore } from '../../../store/mod.ts';
import { readTimed, slotOf } from '../../send/timers/timed-message.ts';
import { findMessage } from '../../storing/store-message.ts';

/** If this many records share a key, the recall is ignored, and the timer counts until it is due. */
const HITS_MAX = 16;

type Store = SearchStore;

/** Whether the recall is the first for its message, and the message's slot is `firstMs` or later. */
export function freesTimer(
  store: Store,
  logOffset: number,
  slotMs: number,
  firstMs: number,
): boolean {
  const recall = findTimed(store, logOffset, slotMs);
  if (recall === undefined || recall.recalls !== recallKey(recall.topic, recall.key)) return false;
  const { key, outMs, topic } = recall;
  const endMs = Number.MAX_SAFE_INTEGER;
  const hits = store.keys.find({ topic: TIMER_TOPIC, key, hitsMax: HITS_MAX, beginMs: 0, endMs });
  if (hits.length >= HITS_MAX) return false;
  const earlier = hits
    .filter((offset) => offset < logOffset)
    .flatMap((offset) => findTimed(store, offset, slotMs) ?? [])
    .filter((one) => one.key === key && one.topic === topic && one.outMs === outMs)
    .filter((one) => !one.isRepeated && slotOf(one) >= firstMs);
  return earlier.length > 0 && earlier.every(({ recalls }) => recalls === undefined);
}

function findTimed(store: Store, logOffset: number, slotMs: number) {
  const record = findMessage(store, logOffset);
  if (record?.topic !== TIMER_TOPIC) return undefined;
  const properties = parseProperties(record.properties);
  const timed = readTimed(record, properties, slotMs);
  return timed && { ...timed, key: properties.get(PROPERTY.UNIQUE_KEY) ?? '' };
}
