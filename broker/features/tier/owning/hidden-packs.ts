/** Decides which hidden objects of a bucket with versions a group no longer needs. */
import type { HiddenObject } from '../../../../network/bucket/mod.ts';
import type { TierCatalog } from '../catalog.ts';
import { attemptOf } from '../packs.ts';
import { unusedSince } from '../tiered-file.ts';
import { parsePackName } from './attempts.ts';
import { marksIn } from './owner-marks.ts';

interface Parts {
  readonly catalog: TierCatalog;
  readonly folder: string;
  /** Whether tiered storage is switched off. Then nothing is kept. */
  readonly isOff: boolean;
  readonly oldestBackupMs: number;
}

/** A pack that a reader or a backup needs is not among them, whoever has hidden it. */
export function pickUnneeded(parts: Parts, objects: readonly HiddenObject[]): HiddenObject[] {
  const { catalog, folder, isOff, oldestBackupMs } = parts;
  const byAttempt = new Map(catalog.files.map((file) => [attemptOf(file), file]));
  return objects.filter(({ key }) => {
    const name = parsePackName(key.slice(folder.length));
    if (name === undefined) return key.startsWith(marksIn(folder));
    const file = byAttempt.get(name.attempt.name);
    // A standby that is behind does not know the newest uploads.
    if (file === undefined) return isOff || name.attempt.start < catalog.end;
    return (unusedSince(file, name.pack) ?? Infinity) < oldestBackupMs;
  });
}
