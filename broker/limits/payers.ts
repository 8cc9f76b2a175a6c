/** Finds the tenant for which a record of the log counts, from the record alone. */
import {
  isJournalTopic,
  PROPERTY,
  PropertyList,
  reviveTopic,
  TRANSACTION_EXPIRED_TOPIC,
} from '../../protocol/mod.ts';
import type { ScannedRecord } from '../../store/mod.ts';
import type { Topics } from '../topics/topics.ts';
import type { Account, Accounts } from './accounts.ts';
import { divideRecord } from './journal-payers.ts';
import { WAITING_TOPICS } from './waiting-messages.ts';

/** Elsewhere a client can set the property that names the real topic. */
const FOR_OTHER_TOPICS = new Set([...WAITING_TOPICS, TRANSACTION_EXPIRED_TOPIC]);

/** Gets the name of a tenant for a message, and its `journalKeyOf` for any other record. */
type Add = (key: string, bytes: number) => void;

export const journalKeyOf = (tenant: string): string => `${tenant} journals`;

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

  charge(record: ScannedRecord, add: Add): void {
    const { accounts, topics } = this.#parts;
    const { buffer, topicEnd, topicStart } = record;
    const topic = topics.findBytes(buffer, topicStart, topicEnd);
    const name = topic?.name ?? buffer.toString('utf8', topicStart, topicEnd);
    const owner = topic ? accounts.findOfTopic(topic) : accounts.findOwner(name);
    const payer = owner ?? this.#findByProperties(name, record);
    if (payer !== undefined) add(payer.storedBytes.tenant, record.size);
    else if (isJournalTopic(name) || this.#isReviveNote(name)) this.#divide(record, add);
  }

  /** Call it after `#findByProperties`. */
  #isReviveNote(topic: string): boolean {
    const real = FOR_OTHER_TOPICS.has(topic) ? this.#properties.get(PROPERTY.REAL_TOPIC) : topic;
    return real === this.#reviveTopic;
  }

  #divide({ buffer, propertiesEnd: end, size }: ScannedRecord, add: Add): void {
    for (const [payer, bytes] of divideRecord(
      this.#parts.accounts,
      buffer.subarray(end - size, end),
    )) {
      if (payer !== undefined) add(journalKeyOf(payer.storedBytes.tenant), bytes);
    }
  }

  #findByProperties(topic: string, record: ScannedRecord): Account | undefined {
    const { accounts } = this.#parts;
    const { buffer, ownPropertiesEnd, propertiesStart } = record;
    const properties = this.#properties.read(buffer, propertiesStart, ownPropertiesEnd);
    return FOR_OTHER_TOPICS.has(topic)
      ? accounts.findOfWaiting(properties)
      : accounts.findSender(topic, properties);
  }
}
