/** The condition `ConfigApplied`. Pure. */
import type { StatedCondition } from '../../../../manifest/mod.ts';

export interface SettingsFindings {
  readonly refused: readonly string[];
  readonly outdated: readonly string[];
  /** Units whose process could not be asked. */
  readonly silent: readonly string[];
  /** Units that have not confirmed all of their settings. */
  readonly missing: readonly string[];
}

export function configCondition(findings: SettingsFindings): StatedCondition {
  const { refused, outdated, silent, missing } = findings;
  const type = 'ConfigApplied';
  if (refused.length > 0) {
    const message = `refused: ${refused.join(', ')}`;
    return { type, status: 'False', reason: 'Refused', message };
  }
  if (outdated.length > 0) {
    const message = `pods to be replaced: ${outdated.join(', ')}`;
    return { type, status: 'False', reason: 'WaitingForRestart', message };
  }
  if (silent.length > 0) {
    const message = `cannot be asked: ${silent.join(', ')}`;
    return { type, status: 'Unknown', reason: 'Unknown', message };
  }
  if (missing.length > 0) {
    const message = `not applied yet: ${missing.join(', ')}`;
    return { type, status: 'False', reason: 'Applying', message };
  }
  return { type, status: 'True', reason: 'Applied', message: 'every process shows its settings' };
}
