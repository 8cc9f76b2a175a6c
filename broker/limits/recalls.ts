/** Decides whether a recall frees a timer. It does not if it is a repeat or matches no message. */
import { PROPERTY, parseProperties, recallKey, TIMER_TOPIC } from '../../protocol/mod.ts';
import type { SearchStore } from '../../store/mod.ts';
import { findMessage } from '../storing/store-message.ts';
import { readTimed, slotOf } from '../timers/timed-message.ts';

/** If more records than this have its key, a recalled message counts until its delivery time. */
const HITS_MAX = 16;

type Store = SearchStore;

/** Whether this is the first recall of a message that waits in the slot at `firstMs` or a later one. */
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
