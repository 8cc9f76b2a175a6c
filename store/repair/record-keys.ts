/** Finds the keys of records in the log, to add old messages to the index. */

import { hasBytesAt, PropertyScan } from '../../protocol/mod.ts';
import { AssertionError } from '../../runtime/mod.ts';
import {
  DispatchRequests,
  RecordPosition,
  type RecordProperties,
} from '../dispatch/dispatch-requests.ts';
import type { ScannedRecord } from '../log/log-scan.ts';
import { NO_QUEUE, PendingRing } from '../queues/pending-ring.ts';
import { StoredTopic } from '../queues/stored-topic.ts';

export class RecordKeys {
  readonly #pending: PendingRing = new PendingRing(1);
  readonly #requests: DispatchRequests;
  readonly #position = new RecordPosition();
  readonly #properties: RecordProperties = { buffer: Buffer.alloc(0), scan: new PropertyScan() };
  /** The topic of the last record. The next record often has the same topic. */
  #topic: StoredTopic = topicNamed('');

  constructor() {
    // The delay levels are only needed for tags codes, which are not used here.
    const options = { isIndexed: true, delayLevelsMs: [] };
    this.#requests = new DispatchRequests({ pending: this.#pending }, options);
  }

  each(record: ScannedRecord, visit: (hash: number, record: ScannedRecord) => void): void {
    const pending = this.#pending;
    this.#position.sysFlag = record.sysFlag;
    this.#properties.buffer = record.buffer;
    this.#properties.scan.run(record.buffer, record.propertiesStart, record.ownPropertiesEnd);
    this.#requests.add(NO_QUEUE, this.#topicOf(record), this.#position, this.#properties);
    for (let left = pending.firstKeyCount; left > 0; left--) visit(pending.takeKey(), record);
    pending.shift();
  }

  #topicOf({ buffer, topicEnd, topicStart }: ScannedRecord): StoredTopic {
    const { nameBytes } = this.#topic;
    const isLast =
      nameBytes.length === topicEnd - topicStart && hasBytesAt(nameBytes, buffer, topicStart);
    if (!isLast) this.#topic = topicNamed(buffer.toString('utf8', topicStart, topicEnd));
    return this.#topic;
  }
}

/** A topic handle that provides only the topic's name. */
function topicNamed(name: string): StoredTopic {
  return new StoredTopic(name, () => {
    throw new AssertionError(`Expected no queue of ${name} to be opened`);
  });
}
