/**
 * What the pod of a check has found, and the condition and the events that tell it. Only the command
 * itself can call a backup damaged.
 */
import {
  BACKUP_CHECK,
  type BackupCheck,
  type BrokerSetStatus,
  CHECK_SECONDS_MAX,
  type StatedCondition,
} from '../../../../manifest/mod.ts';
import type { Report } from '../../core/events.ts';
import { type ContainerEnd, findCause, type LivePod, podFacts } from '../../core/pod-facts.ts';
import type { Group } from '../group.ts';

export type Outcome = Pick<BackupCheck, 'message' | 'result'>;

/** The documented exit code of `gantry backups check` for a damaged backup. */
export const DAMAGED_EXIT = 9;

const START_MS_MAX = 15 * 60_000;

/** Undefined while the check goes on. */
export function findOutcome(pod: LivePod, nowMs: number): Outcome | undefined {
  const { containerStatuses = [] } = pod.status ?? {};
  // Look at the container, because a pod with an injected sidecar never ends.
  const state = containerStatuses.find(({ name }) => name === BACKUP_CHECK)?.state;
  const ended = state?.terminated && outcomeOf(state.terminated);
  if (ended !== undefined && ended.result !== 'NotRun') return ended;
  const message = whyStopped(pod, nowMs);
  return message === undefined ? ended : { result: 'NotRun', message };
}

/** `message` has the last lines of the command's output. */
function outcomeOf({ exitCode, reason, message = '' }: ContainerEnd): Outcome {
  if (exitCode === 0) return { result: 'Passed' };
  const [damage] = /The newest backup of .*/.exec(message) ?? [];
  if (exitCode === DAMAGED_EXIT && damage) return { result: 'Damaged', message: damage };
  const [said] = /(?<=Cannot check the backup of group "[^"]*": ).*/.exec(message) ?? [];
  const lastLine = message.trim().split('\n').at(-1);
  const ended = `its container ended with exit code ${exitCode} (${reason}): ${lastLine}`;
  return { result: 'NotRun', message: said ?? ended };
}

function whyStopped(pod: LivePod, nowMs: number): string | undefined {
  const { phase = 'Pending', message } = pod.status ?? {};
  const ageMs = nowMs - Date.parse(pod.metadata.creationTimestamp);
  if (phase === 'Failed' && message) return message;
  if (pod.metadata.deletionTimestamp !== undefined) return 'its pod was deleted';
  if (phase === 'Pending' && ageMs > START_MS_MAX) {
    return `its pod did not start: ${findCause(podFacts(pod)) ?? 'see the events of the pod'}`;
  }
  return ageMs > CHECK_SECONDS_MAX * 1000 ? 'it did not end within a day' : undefined;
}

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
