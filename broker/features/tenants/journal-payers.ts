/** Divides the size of a journal record among the tenants that its entries belong to. */
import {
  decodeRecord,
  halvesOf,
  LIGHT_JOURNAL_TOPIC,
  METADATA_JOURNAL_TOPIC,
  POP_JOURNAL_TOPIC,
} from '../../../protocol/mod.ts';
import type { Account, Accounts } from './accounts.ts';

/** An entry of a record, with a name that identifies its tenant: a topic, a group or the tenant. */
type Item = readonly [entry: unknown, name: string | undefined, tenant?: string | undefined];
type Entry = {
  readonly key: string;
  readonly value?: Partial<Record<'consumerGroup' | 'tenant', string>>;
};

const byKey = (entry: Entry): Item => [entry, entry.key];
const byGroup = (entry: Entry): Item => [entry, halvesOf(entry.key)[1]];

/** How to find the tenant of an entry, for each table. Other tables are charged to no tenant. */
const TABLES = new Map<string, (entry: never) => Item>([
  ['deletedTopics', (name: string) => [name, name]],
  ['topics', byKey],
  ['groups', byKey],
  ['modes', (entry: Entry) => [entry, entry.value?.consumerGroup]],
  ['offsets', byGroup],
  ['locks', (entry: Entry) => [entry, (JSON.parse(entry.key) as string[])[0]]],
  // A grant is charged to the owner of the granted topic.
  ['tenants', (entry: Entry) => [entry, entry.key.split(' ')[1]]],
  ['users', (entry: Entry) => [entry, undefined, entry.value?.tenant]],
]);

const JOURNALS = new Map<string, (body: never) => Item[]>([
  [
    METADATA_JOURNAL_TOPIC,
    (tables: Record<string, never[]>) =>
      [...TABLES].flatMap(([name, itemOf]) => tables[name]?.map(itemOf) ?? []),
  ],
  [
    POP_JOURNAL_TOPIC,
    ({ entries }: { entries: { group: string }[] }) => entries.map((one) => [one, one.group]),
  ],
  [LIGHT_JOURNAL_TOPIC, (changes: string[][]) => changes.map((one) => [one, one[2] || one[1]])],
]);

const itemsOfNote = (note: { c: string }): Item[] => [[note, note.c]];

/** Returns the bytes of each tenant. `record` is from a journal, or from the revive topic of POP. */
export function divideRecord(accounts: Accounts, record: Buffer): [Account | undefined, number][] {
  const items = itemsIn(record);
  const payers = items.map(([, name, tenant]) =>
    tenant === undefined
      ? accounts.findOwner(typeof name === 'string' ? name : '')
      : accounts.all.get(tenant),
  );
  if (payers.every((one) => one === payers[0])) return [[payers[0], record.length]];
  const sizes = items.map(([entry]) => JSON.stringify(entry).length);
  const factor = record.length / sizes.reduce((sum, one) => sum + one);
  return sizes.map((size, index) => [payers[index], Math.round(size * factor)]);
}

/** Uses `JSON.parse`, because the codecs are too slow. A damaged or unknown body has no items. */
function itemsIn(record: Buffer): Item[] {
  try {
    const { body, flag, topic } = decodeRecord(record);
    // A nonzero flag marks a snapshot, which is not charged to any tenant.
    if (flag !== 0) return [];
    return (JOURNALS.get(topic) ?? itemsOfNote)(JSON.parse(body.toString()) as never);
  } catch {
    return [];
  }
}
