/** Keeps a store of a secured cluster, or a restored copy of it, from being served to all by omission. */
import { StoreError } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { Users } from './users.ts';

/** `given` has the options that were written. Only users stored with authentication have versions. */
export function requireChosenAccess(
  { authenticationEnabled, storePathRootDir }: BrokerConfig,
  given: Pick<ReadonlySet<string>, 'has'> | undefined,
  users: Users,
): void {
  if (authenticationEnabled || given?.has('authenticationEnabled') !== false) return;
  if (!users.stored.values().some(({ versions }) => (versions?.size ?? 0) > 0)) return;
  throw new StoreError(
    'BadOption',
    `Cannot serve ${storePathRootDir} to everybody: it has the users of a secured cluster. Set authenticationEnabled=true, or write authenticationEnabled=false to open it. In a manifest, that is auth.enabled`,
  );
}
