/**
 * Refuses the tenants that fill the disk, shortly before the broker would remove everybody's oldest
 * messages or refuse all new ones. Each tenant may then keep a part of the disk by its weight.
 * Not all bytes on a disk count for a tenant, so a little later all tenants are refused.
 */
import { Failure } from '../../protocol/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { Accounts, Use } from './accounts.ts';

/** Shares apply this far below the level of forced cleaning. */
const MARGIN = 0.05;
/** No tenant may store this close to it. */
const LAST_MARGIN = 0.02;

export interface DiskShareParts {
  readonly config: { readonly fairSharePercent: number };
  readonly accounts: Accounts;
  readonly store: Pick<
    MessageStore,
    'appendedEnd' | 'diskUse' | 'forcedCleaningRatio' | 'minOffset' | 'writtenEnd'
  >;
}

/** Includes what was stored since the last check of the disk, and what waiting messages will add. */
export function isDiskTight({ accounts, config, store }: DiskShareParts, margin = MARGIN): boolean {
  const { checkedEnd, logDiskBytes, ratio } = store.diskUse;
  const moreBytes = Math.max(0, store.appendedEnd - checkedEnd) + accounts.reservedBytes;
  return (
    config.fairSharePercent > 0 &&
    ratio + moreBytes / logDiskBytes > store.forcedCleaningRatio - margin
  );
}

/** `bytes` are the stored ones of a tenant. It may have `factor` times its share. */
export function isAboveDiskShare(parts: DiskShareParts, bytes: Use, factor: number): boolean {
  if (!isDiskTight(parts)) return false;
  if (isDiskTight(parts, LAST_MARGIN)) return true;
  return usedOf(bytes) > factor * shareOf(parts, bytes);
}

export function refuseForDisk(parts: DiskShareParts, bytes: Use): never {
  const used = usedOf(bytes);
  const rule = isDiskTight(parts, LAST_MARGIN)
    ? 'no tenant may store more until messages expire'
    : `its share is ${shareOf(parts, bytes)}`;
  parts.accounts.noteRefusal(
    { limit: bytes.limit, tenant: bytes.tenant, max: shareOf(parts, bytes) },
    used,
  );
  throw new Failure(
    'FlowControl',
    `Cannot store the message: the disk is nearly full, and tenant ${bytes.tenant} has ${used} bytes on it; ${rule}`,
  );
}

function usedOf({ added, counted, reserved }: Use): number {
  return counted + added + reserved;
}

function shareOf({ accounts, store }: DiskShareParts, { tenant }: Use): number {
  const roomBytes = store.diskUse.logDiskBytes * (store.forcedCleaningRatio - MARGIN);
  // A log in several folders may be larger than one disk.
  const allBytes = Math.max(roomBytes, store.writtenEnd - store.minOffset);
  return Math.floor(allBytes * accounts.partOf(tenant));
}
