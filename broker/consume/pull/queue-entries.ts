/** The entries of a queue as tools show them. Entries of tiered messages are made from their records. */
import {
  type DecodedRecord,
  decodeRecords,
  Failure,
  javaHash,
  PROPERTY,
  parseProperties,
} from '../../../protocol/mod.ts';
import { andThen } from '../../../runtime/mod.ts';
import {
  type ConsumeQueue,
  QueueEntries,
  type RecordStore,
  type StoredTopic,
  type TopicTier,
} from '../../../store/mod.ts';

const ENTRIES_MAX = 1000;

interface Wanted {
  readonly queueId: number;
  readonly index: number;
  readonly count: number;
}

/** May return fewer than `count` entries, even if the queue has more. */
export function listEntries(store: RecordStore, topic: StoredTopic, wanted: Wanted) {
  const count = Math.min(Math.max(wanted.count, 0), ENTRIES_MAX);
  const readDisk = () => {
    const queue = topic.queue(wanted.queueId);
    const { maxOffset: maxQueueIndex, minOffset } = queue;
    const tier = queue.topic.cleanup?.tier;
    const minQueueIndex = tier === undefined ? minOffset : Math.min(minOffset, queue.servedFrom);
    const first = Math.max(wanted.index, minQueueIndex);
    const ends = { minQueueIndex, maxQueueIndex };
    if (tier === undefined || first >= minOffset) {
      return { ends, list: listOnDisk(queue, first, count) };
    }
    return { ends, list: listTiered(tier, queue, first, count) };
  };
  return andThen(store.whenLoaded(readDisk), ({ ends, list }) =>
    andThen(list, (queueData) => ({ ...ends, queueData })),
  );
}

function listOnDisk(queue: ConsumeQueue, first: number, count: number) {
  const run = new QueueEntries();
  queue.entries(first, count, run);
  return Array.from({ length: run.count }, (_, entry) => ({
    physicOffset: run.logOffset(entry),
    physicSize: run.size(entry),
    tagsCode: run.tagsCode(entry),
    eval: false,
  }));
}

async function listTiered(tier: TopicTier, queue: ConsumeQueue, first: number, count: number) {
  await new Promise<void>((resolve) => void (tier.loads(queue, first, resolve) || resolve()));
  const found = tier.find(queue, first, false);
  if (found === undefined) {
    throw new Failure('SystemBusy', 'Cannot read tiered storage now: ask again');
  }
  const records: DecodedRecord[] = [];
  for (const record of decodeRecords(found.records)) if (records.push(record) > count) break;
  return records.slice(0, count).map(({ logOffset, properties, size }) => ({
    physicOffset: logOffset,
    physicSize: size,
    tagsCode: javaHash(parseProperties(properties).get(PROPERTY.TAGS) ?? ''),
    eval: false,
  }));
}
