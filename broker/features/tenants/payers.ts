/** Decides which tenants are charged for a record of the log. Only the record itself is used. */
import {
  HOLDING_TOPICS,
  isJournalTopic,
  PROPERTY,
  PropertyList,
  reviveTopic,
} from '../../../protocol/mod.ts';
import type { ScannedRecord } from '../../../store/mod.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import type { Accounts } from './accounts.ts';
import { divideRecord } from './journal-payers.ts';
import { copyBytesOf } from './waiting-messages.ts';

/** Estimates: the entries of a message in its queue and in the index, and the files of a new queue. */
const ENTRY_BYTES = { message: 40, queue: 8192 };

/** `owned` counts for the limit `storedBytes`, the other fields for the share of the disk. */
export type Bytes = Record<'entries' | 'journals' | 'owned' | 'sent', number>;
export type Sums = Map<string, Bytes>;

export function bytesOf(sums: Sums, tenant: string): Bytes {
  let bytes = sums.get(tenant);
  if (bytes === undefined) {
    bytes = { entries: 0, journals: 0, owned: 0, sent: 0 };
    sums.set(tenant, bytes);
  }
  return bytes;
}

export interface PayerParts {
  readonly config: { readonly brokerClusterName: string };
  readonly accounts: Accounts;
  readonly topics: Pick<Topics, 'findBytes'>;
}

export class Payers {
  readonly #parts: PayerParts;
  readonly #reviveTopic: string;
  readonly #properties = new PropertyList();

  constructor(parts: PayerParts) {
    this.#parts = parts;
    this.#reviveTopic = reviveTopic(parts.config.brokerClusterName);
  }

  charge(record: ScannedRecord, sums: Sums): void {
    const { accounts, topics } = this.#parts;
    const { buffer, ownPropertiesEnd, propertiesStart, topicEnd, topicStart } = record;
    const topic = topics.findBytes(buffer, topicStart, topicEnd);
    const name = topic?.name ?? buffer.toString('utf8', topicStart, topicEnd);
    const properties = this.#properties.read(buffer, propertiesStart, ownPropertiesEnd);
    let owner = topic ? accounts.findOfTopic(topic) : accounts.findOwner(name);
    let payer = accounts.findSender(name, properties) ?? owner;
    if (HOLDING_TOPICS.includes(name)) {
      owner = accounts.findOfWaiting(properties);
      payer = accounts.findPayerOfWaiting(properties);
    }
    if (payer === undefined) {
      if (isJournalTopic(name) || this.#isReviveNote(name)) this.#divide(record, sums);
      return;
    }
    bytesOf(sums, (owner ?? payer).storedBytes.tenant).owned += record.size;
    const paid = bytesOf(sums, payer.storedBytes.tenant);
    paid.sent += record.size;
    paid.entries += copyBytesOf(
      ENTRY_BYTES[record.queueOffset === 0 ? 'queue' : 'message'],
      properties,
    );
  }

  #isReviveNote(topic: string): boolean {
    const real = HOLDING_TOPICS.includes(topic) ? this.#properties.get(PROPERTY.REAL_TOPIC) : topic;
    return real === this.#reviveTopic;
  }

  #divide({ buffer, propertiesEnd: end, size }: ScannedRecord, sums: Sums): void {
    for (const [payer, bytes] of divideRecord(
      this.#parts.accounts,
      buffer.subarray(end - size, end),
    )) {
      if (payer !== undefined) bytesOf(sums, payer.storedBytes.tenant).journals += bytes;
    }
  }
}
