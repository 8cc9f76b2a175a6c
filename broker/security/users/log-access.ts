/** Decides whether callers that are not brokers may copy the log, which holds the users' passwords. */
import { namesInitialUser } from '../../../runtime/config/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Users } from './users.ts';

/** `tolerated`: they would be refused without `accessLogOnly`. `replicationPortOpen` overrides all. */
type LogAccess = 'open' | 'tolerated' | 'closed';

export function logAccessOf(config: BrokerConfig, users: Users): LogAccess {
  const isGuarded = config.authenticationEnabled || users.hasServerUser || namesInitialUser(config);
  if (!isGuarded) return 'open';
  // The log may still have the password of a deleted user.
  const hasPasswords = users.stored.size > 0 || users.tables.deletedUsers.entries.size > 0;
  return config.accessLogOnly && !hasPasswords ? 'tolerated' : 'closed';
}
