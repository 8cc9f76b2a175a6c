/** The tables that the journal keeps, one row each. A new kind of metadata needs only a row here. */

import type { JournalRecord } from '../../protocol/bodies/mod.ts';
import { halvesOf } from '../../protocol/mod.ts';
import type { QueueLocks } from '../clients/queue-locks.ts';
import type { RequestModes } from '../clients/request-modes.ts';
import type { SubscriptionGroups } from '../clients/subscription-groups.ts';
import type { DelayProgress } from '../delays/delay-progress.ts';
import type { OnChange } from '../metadata/recent-changes.ts';
import type { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import type { QueueMappings } from '../static-topics/queue-mappings.ts';
import type { Topics } from '../topics/topics.ts';
import type { Users, UsersTable } from '../users/users.ts';
import type { TimerTable } from './timer-table.ts';

/** In the order of a record. */
export const tableNames = [
  'delays',
  'timers',
  'topics',
  'groups',
  'modes',
  'offsets',
  'locks',
  'deletedUsers',
  'users',
  'brokerGroups',
  'removals',
] as const;
export type TableName = (typeof tableNames)[number];

export interface Table<V> {
  /** Calls `onChange` for each change from now on. */
  watch(onChange: OnChange): void;
  /** May be iterated over several turns, while the table changes. */
  keys(): Iterable<string>;
  get(key: string): V | undefined;
  /** Undefined removes the key. */
  set(key: string, value: V | undefined): void;
}

type ValueOf<N extends TableName> = NonNullable<NonNullable<JournalRecord[N]>[number]['value']>;
export type Tables = { readonly [N in TableName]: Table<ValueOf<N>> };

export interface TableParts {
  readonly topics: Topics;
  readonly mappings: QueueMappings;
  readonly groups: SubscriptionGroups;
  readonly modes: RequestModes;
  readonly users: Users;
  readonly offsets: ConsumerOffsets;
  readonly delays: DelayProgress;
  readonly removals: Tables['removals'];
  readonly timers: TimerTable;
  /** Undefined if no other broker can become the master. */
  readonly locks: QueueLocks | undefined;
  /** The topics that this broker's own settings create. The master may not have them. */
  readonly ownTopics: readonly string[];
  /** Port to all parts: removes the topic and what they keep for it, except for its queues. */
  readonly dropTopic: (name: string) => void;
}

export function tablesOf(parts: TableParts): Tables {
  const { groups, offsets, delays, timers, users } = parts;
  return {
    timers,
    removals: parts.removals,
    topics: topicsTable(parts),
    modes: modesTable(parts),
    locks: locksTable(parts),
    delays: {
      watch: (onChange) => void (delays.onChange = onChange),
      keys: () => Array.from(delays.appendedLevels().values(), String),
      get: (level) => delays.appended(Number(level)),
      set: (level, offset = 0) => delays.adopt(Number(level), offset),
    },
    deletedUsers: usersTable(users, users.tables.deletedUsers),
    users: usersTable(users, users.tables.users),
    brokerGroups: usersTable(users, users.tables.brokerGroups),
    groups: {
      watch: (onChange) => void (groups.changes.onChange = onChange),
      keys: () => groups.keys(),
      get: (group) => groups.entryOf(group),
      set: (group, entry) => groups.setEntry(group, entry),
    },
    offsets: {
      watch: (onChange) => void (offsets.changes.onChange = onChange),
      keys: () => offsets.toBody().offsetTable.keys(),
      get: (key) => offsets.entryOf(key),
      set: (key, entry) => offsets.setEntry(key, entry),
    },
  };
}

function usersTable<V>(users: Users, table: UsersTable<V>): Table<V> {
  return {
    watch: (onChange) => void (table.onChange = onChange),
    keys: () => table.entries.keys(),
    get: (key) => table.entries.get(key),
    set(key, value) {
      if (table.set(key, value)) users.onJournalChange();
    },
  };
}

function topicsTable({ topics, mappings, ownTopics, dropTopic }: TableParts): Tables['topics'] {
  return {
    watch: (onChange) => void (topics.changes.onChange = onChange),
    keys: () => topics.toBody().topicConfigTable.keys(),
    get(name) {
      const topic = topics.find(name);
      return topic && { ...topic.config, mappingDetail: topic.mapping };
    },
    set(name, value) {
      if (value === undefined) {
        if (!ownTopics.includes(name)) dropTopic(name);
        return;
      }
      const { mappingDetail, ...config } = value;
      if (mappingDetail === undefined) mappings.remove(name);
      else mappings.put(mappingDetail);
      if (mappingDetail === undefined) topics.put(config);
      else topics.announce(config);
    },
  };
}

function modesTable({ modes }: TableParts): Tables['modes'] {
  return {
    watch: (onChange) => void (modes.onChange = onChange),
    keys: () => modes.keys(),
    get: (key) => modes.find(...halvesOf(key)),
    set: (key, mode) => (mode === undefined ? modes.remove(...halvesOf(key)) : modes.put(mode)),
  };
}

function locksTable({ locks }: TableParts): Tables['locks'] {
  return {
    watch(onChange) {
      if (locks !== undefined) locks.onChange = onChange;
    },
    keys: () => locks?.keys() ?? [],
    get: (key) => locks?.ownerOf(key),
    set: (key, owner) => locks?.setOwner(key, owner),
  };
}
