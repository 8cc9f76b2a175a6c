/**
 * Gives each kind of metadata the interface `Table`. A replica changes its metadata only through this
 * interface, whether it reads the journal or polls its master. A new kind of metadata needs a `Table`
 * here and a member in `journalRecord`.
 */
import { isDeepStrictEqual } from 'node:util';
import type { JournalRecord } from '../../protocol/bodies/mod.ts';
import { halvesOf } from '../../protocol/mod.ts';
import type { RequestModes } from '../clients/request-modes.ts';
import type { SubscriptionGroups } from '../clients/subscription-groups.ts';
import type { DelayProgress } from '../delays/delay-progress.ts';
import { Changes } from '../metadata/recent-changes.ts';
import type { UsersTable } from '../metadata/users-table.ts';
import type { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import type { QueueMappings } from '../static-topics/queue-mappings.ts';
import type { Timers } from '../timers/timers.ts';
import type { Topics } from '../topics/topics.ts';
import type { Users } from '../users/users.ts';

export const TIMERS_KEY = 'checkpoint';
const TIMERS_IDLE_MS = 60_000;

export interface Table<V = unknown> {
  readonly changes: Changes;
  /** May be iterated over several turns, while the table changes. */
  keys(): Iterable<string>;
  entryOf(key: string): V | undefined;
  /** If `value` is undefined, the key is removed. */
  setEntry(key: string, value: V | undefined): void;
  /** Called after `setEntry`, with the log offset of the record that has the entry. */
  noteRecord?(key: string, logOffset: number): void;
}

type ValueOf<Entries> = Entries extends readonly { readonly value?: infer V }[] ? V : never;
type Rows = { [N in keyof JournalRecord]-?: Table<ValueOf<JournalRecord[N]>> };
export type Tables = ReturnType<typeof tablesOf>;

export interface TableParts {
  readonly topics: Topics;
  readonly mappings: QueueMappings;
  readonly groups: SubscriptionGroups;
  readonly modes: RequestModes;
  readonly users: Users;
  readonly offsets: ConsumerOffsets;
  readonly delays: DelayProgress;
  readonly removals: Rows['removals'];
  readonly losses: Rows['removedUnread'];
  readonly tier: Rows['tier'];
  readonly timers: Timers | undefined;
  /** Undefined if no other broker can become the master. */
  readonly groupLocks: Rows['locks'] | undefined;
  /** The topics that this broker's own settings create. The master may not have them. */
  readonly ownTopics: readonly string[];
  /** Removes the topic and all state that the broker keeps for it, except for its queues. */
  readonly dropTopic: (name: string) => void;
}

/** The tables, in the order that they have in a record. */
export function tablesOf(parts: TableParts) {
  const { delays, groups, groupLocks: locks, modes, offsets, removals, timers, users } = parts;
  return {
    delays,
    timers: timers && timersTable(timers),
    topics: topicsTable(parts),
    groups,
    modes: {
      changes: modes.changes,
      keys: () => modes.keys(),
      entryOf: (key) => modes.find(...halvesOf(key)),
      setEntry: (key, mode) => (mode ? modes.put(mode) : modes.remove(...halvesOf(key))),
    },
    offsets,
    losses: offsets.lossTables.losses,
    positions: offsets.lossTables.positions,
    locks,
    access: usersTable(users, users.tables.access),
    tenants: usersTable(users, users.tables.tenants),
    deletedUsers: usersTable(users, users.tables.deletedUsers),
    users: usersTable(users, users.tables.users),
    brokerGroups: usersTable(users, users.tables.brokerGroups),
    tier: parts.tier,
    removals,
    removedUnread: parts.losses,
  } satisfies { [N in keyof Rows]?: Rows[N] | undefined };
}

/**
 * The progress of timed messages. It is written with each delivery, and again when that delivery's slot
 * has ended. Progress that comes only from the passing of time is written once a minute.
 */
function timersTable(timers: Timers) {
  const changes = new Changes();
  /** The slot of the last delivery; reset when the progress past that slot has been written. */
  let deliveredMs = Number.POSITIVE_INFINITY;
  let written = { readMs: 0, queueOffset: 0 };
  timers.onDelivered = () => {
    deliveredMs = timers.newest.readMs;
    changes.note(TIMERS_KEY);
  };
  return {
    changes,
    keys: () => [TIMERS_KEY],
    entryOf(): string {
      written = timers.newest;
      return timers.checkpoint(timers.newest).toString('hex');
    },
    setEntry(_key: string, checkpoint: string | undefined): void {
      if (checkpoint !== undefined) timers.adopt(Buffer.from(checkpoint, 'hex'));
    },
    isSaved: () => timers.isSaved,
    tickAsReplica: () => timers.settleAdopted(),
    tickAsMaster(): void {
      const { readMs, queueOffset } = timers.newest;
      const hasSlotEnded = readMs > deliveredMs;
      if (hasSlotEnded) deliveredMs = Number.POSITIVE_INFINITY;
      const isDue = hasSlotEnded || readMs - written.readMs >= TIMERS_IDLE_MS;
      if (isDue || queueOffset !== written.queueOffset) changes.note(TIMERS_KEY, false);
    },
  };
}

function topicsTable({ topics, mappings, ownTopics, dropTopic }: TableParts) {
  return {
    changes: topics.changes,
    keys: () => topics.toBody().topicConfigTable.keys(),
    entryOf(name: string) {
      const topic = topics.find(name);
      return topic && { ...topic.config, mappingDetail: topic.mapping };
    },
    setEntry(name: string, value: ValueOf<JournalRecord['topics']> | undefined): void {
      if (value === undefined) {
        if (!ownTopics.includes(name)) dropTopic(name);
        return;
      }
      const { mappingDetail, ...config } = value;
      if (mappingDetail === undefined) mappings.remove(name);
      else if (!isDeepStrictEqual(mappingDetail, mappings.find(name))) {
        mappings.put(mappingDetail);
        topics.announce(config);
      }
      topics.put(config);
    },
    own: ownTopics,
    drop: dropTopic,
  };
}

function usersTable<V>(users: Users, table: UsersTable<V>): Table<V> {
  return {
    changes: table.changes,
    keys: () => table.entries.keys(),
    entryOf: (key) => table.entries.get(key),
    setEntry(key, value) {
      if (table.set(key, value)) for (const run of users.journalListeners) run();
    },
  };
}
