/** The conditions `VolumesReady` and `DataDurable`. Pure. */
import type { ReasonOf, StatedCondition, StorageSpec } from '../../../../manifest/mod.ts';
import type { VolumeProblem } from './plan.ts';

export interface VolumeFindings {
  readonly storage: StorageSpec;
  readonly problems: readonly VolumeProblem[];
  /** Units without a claim. */
  readonly missing: readonly string[];
}

/** Worst first. Problems that need a person come before problems that go away without help. */
const WORST_FIRST: readonly ReasonOf<'VolumesReady'>[] = [
  'ForeignClaim',
  'Lost',
  'Emptied',
  'BeingDeleted',
  'QuotaExceeded',
  'NoStorageClass',
  'NoCopy',
  'LostMessages',
  'NotExpandable',
  'ExpansionFailed',
  'Replacing',
  'FileSystemResizePending',
  'Pending',
  'Expanding',
];

export function volumesCondition(findings: VolumeFindings): StatedCondition {
  const { storage, problems, missing } = findings;
  const type = 'VolumesReady';
  if (storage.ephemeral !== undefined) {
    return { type, status: 'True', reason: 'NoVolumes', message: 'the data is ephemeral' };
  }
  const worst = WORST_FIRST.find((reason) => problems.some((one) => one.reason === reason));
  if (worst !== undefined) {
    const message = problems.map((one) => one.message).join('; ');
    return { type, status: 'False', reason: worst, message };
  }
  if (missing.length > 0) {
    const message = `no claim yet: ${missing.join(', ')}`;
    return { type, status: 'False', reason: 'Pending', message };
  }
  return {
    type,
    status: 'True',
    reason: 'Bound',
    message: 'all claims are bound and large enough',
  };
}

export function durableCondition({ ephemeral }: StorageSpec): StatedCondition {
  const type = 'DataDurable';
  return ephemeral === undefined
    ? { type, status: 'True', reason: 'OnVolumes', message: 'the data outlives its pods' }
    : { type, status: 'False', reason: 'Ephemeral', message: 'the data is deleted with its pod' };
}
