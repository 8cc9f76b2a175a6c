/** Warns about RocketMQ's users and rules. They are in RocksDB, which Gantry cannot read. */
import type { Runtime } from '../../../runtime/mod.ts';
import type { Users } from './users.ts';

/** Only warns. Starting is safe, because a broker with authentication refuses unknown users. */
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
