/** The condition and the events that tell the results of checks. Pure. */
import type { BackupCheck, BrokerSetStatus, StatedCondition } from '../../../../manifest/mod.ts';
import type { Report } from '../../core/events.ts';
import type { Group } from '../group.ts';

const RESULTS = {
  Passed: { status: 'True', event: 'BackupChecked' },
  Damaged: { status: 'False', event: 'BackupDamaged' },
  NotRun: { status: 'Unknown', event: 'BackupNotChecked' },
} as const;

export function checkedOf({ name, backupCheck }: Group): StatedCondition<'BackupChecked'> {
  const type = 'BackupChecked';
  if (backupCheck === undefined) {
    return { type, status: 'Unknown', reason: 'Pending', message: `${name} is not checked yet` };
  }
  const { result } = backupCheck;
  const message =
    result === 'Passed' ? 'every group has passed its last check' : show(name, backupCheck);
  return { type, status: RESULTS[result].status, reason: result, message };
}

export function checkEvents(before: BrokerSetStatus | undefined, after: BrokerSetStatus): Report[] {
  return (after.groupStatus ?? []).flatMap(({ name, backupCheck }) => {
    const was = before?.groupStatus?.find((group) => group.name === name)?.backupCheck;
    if (backupCheck === undefined || backupCheck.at === was?.at) return [];
    const reason = RESULTS[backupCheck.result].event;
    return [{ reason, action: 'CheckBackup', message: show(name, backupCheck) }];
  });
}

function show(group: string, { result, message }: BackupCheck): string {
  switch (result) {
    case 'Passed':
      return `the newest backup of ${group} was restored, and every record is whole`;
    case 'Damaged':
      return `${message}`;
    case 'NotRun':
      return `the backup of ${group} could not be checked: ${message}`;
  }
}
