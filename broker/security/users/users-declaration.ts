/** How users, tenants and what belongs to them are stored: in one file, and as five tables of the journal. */
import { type TableChange, type UserTable, userTable } from '../../../protocol/bodies/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import type { Declaration, Table } from '../../storing/journal/tables.ts';
import { userLines } from '../../tables/files/line-formats.ts';
import type { TableCodec } from '../../tables/files/metadata-file.ts';
import type { UsersTable } from '../../tables/files/users-table.ts';
import type { Users } from './users.ts';

export function usersDeclaration(users: Users): Declaration<UserTable, TableChange> {
  const { tables } = users;
  return {
    table: users,
    file: 'gantry-users.json',
    codec,
    lines: userLines(users),
    saved: 'atOnce',
    exists: { mark: 'hasUsers' },
    journal: {
      access: inJournal(users, tables.access),
      tenants: inJournal(users, tables.tenants),
      deletedUsers: inJournal(users, tables.deletedUsers),
      users: inJournal(users, tables.users),
      brokerGroups: inJournal(users, tables.brokerGroups),
    },
  };
}

/** Copies the maps: a save takes several turns, and users and deletions must stay consistent. */
const codec: TableCodec<UserTable> = {
  decode: (bytes) => userTable.decode(bytes),
  encodeInParts: ({ access, deletedUsers, tenants, users, ...rest }) =>
    userTable.encodeInParts({
      ...rest,
      access: access?.size ? new Map(access) : undefined,
      deletedUsers: new Map(deletedUsers),
      tenants: tenants?.size ? new Map(tenants) : undefined,
      users: new Map(users),
    }),
};

function inJournal<V>(users: Users, table: UsersTable<V>): Table<V> {
  return {
    changes: table.changes,
    keys: () => table.entries.keys(),
    entryOf: (key) => table.entries.get(key),
    setEntry(key, value) {
      if (table.set(key, value)) for (const run of users.journalListeners) run();
    },
  };
}

/**
 * Warns about RocketMQ's users and rules. They are in RocksDB, which Gantry cannot read.
 * Starting is safe, because a broker with authentication refuses unknown users.
 */
export function warnOfJavaUsers({ disk, log }: Runtime, storeFolder: string, users: Users): void {
  const path = `${storeFolder}/config/users`;
  if (!disk.exists(`${path}/CURRENT`)) return;
  if (users.passwords.keys.path !== '') {
    const remedy = 'Remove this folder when its users are imported';
    log.warn('The passwords that RocketMQ has stored are not encrypted', { path, remedy });
  }
  if (users.stored.size > 0) return;
  log.warn('The store has users in RocksDB, which this broker cannot read', {
    path,
    remedy:
      'Run `gantry admin user export` while RocketMQ runs on this store, and `gantry admin user import` while this broker does',
  });
}
