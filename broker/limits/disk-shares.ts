/**
 * Refuses the tenants that fill the disk, shortly before the broker would remove everybody's oldest
 * messages or refuse all new ones. Each tenant may then keep a part of the disk by its weight.
 */
import { Failure } from '../../protocol/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { Accounts, Use } from './accounts.ts';

/** The rule applies this far below the level of forced cleaning. */
const MARGIN = 0.05;

export interface DiskShareParts {
  readonly config: { readonly fairSharePercent: number };
  readonly accounts: Accounts;
  readonly store: Pick<
    MessageStore,
    'diskUse' | 'forcedCleaningRatio' | 'minOffset' | 'writtenEnd'
  >;
}

/** `bytes` are the stored ones of a tenant. It may have `factor` times its share. */
export function isAboveDiskShare(parts: DiskShareParts, bytes: Use, factor: number): boolean {
  const { config, store } = parts;
  if (store.diskUse.ratio <= store.forcedCleaningRatio - MARGIN) return false;
  if (config.fairSharePercent === 0 || parts.accounts.all.size < 2) return false;
  return bytes.counted + bytes.added > factor * shareOf(parts, bytes);
}

export function refuseForDisk(parts: DiskShareParts, bytes: Use): never {
  const used = bytes.counted + bytes.added;
  parts.accounts.noteRefusal(
    { limit: bytes.limit, tenant: bytes.tenant, max: shareOf(parts, bytes) },
    used,
  );
  throw new Failure(
    'FlowControl',
    `Cannot store the message: the disk is nearly full, and tenant ${bytes.tenant} has ${used} bytes on it; its share is ${shareOf(parts, bytes)}`,
  );
}

function shareOf({ accounts, store }: DiskShareParts, { tenant }: Use): number {
  const roomBytes = store.diskUse.logDiskBytes * (store.forcedCleaningRatio - MARGIN);
  // A log in several folders may be larger than one disk.
  const allBytes = Math.max(roomBytes, store.writtenEnd - store.minOffset);
  return Math.floor(allBytes * accounts.partOf(tenant));
}
