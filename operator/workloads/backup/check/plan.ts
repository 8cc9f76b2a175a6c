/**
 * Decides which group's backup is checked when. Pure.
 *
 * Invariants: a set has one check at a time. A pod's name follows from the group's last result, so a pod
 * is superfluous as soon as the status has its result. An interrupted operator neither loses a result nor
 * counts it twice. The name also follows from the requested backup, which so ends a check of an older one.
 */
import {
  type BackupCheck,
  type BrokerSetSpec,
  hashText,
  parseDurationMs,
} from '../../../../manifest/mod.ts';
import { timeText } from '../../../kube/mod.ts';
import type { LivePod } from '../../core/pod-facts.ts';
import type { Group } from '../group.ts';
import { holdsMessages } from '../groups.ts';
import { findOutcome, type Outcome } from './outcome.ts';

const EVERY = '24h';
const RETRY_MS = 15 * 60_000;
const MESSAGE_CHARACTERS_MAX = 1024;

type Backup = NonNullable<BrokerSetSpec['backup']>;

export interface CheckFacts {
  readonly backup: Backup | undefined;
  readonly groups: readonly Group[];
  readonly pods: readonly LivePod[];
  readonly nowMs: number;
}

export interface CheckPlan {
  /** The last check of each group, by its name. */
  readonly checks: ReadonlyMap<string, BackupCheck>;
  readonly due: Group | undefined;
  readonly superfluous: readonly LivePod[];
}

export function planChecks({ backup, groups, pods, nowMs }: CheckFacts): CheckPlan {
  const checked = backup?.check === undefined ? [] : groups.filter(holdsMessages);
  const checks = new Map<string, BackupCheck>();
  for (const group of checked) {
    const pod = pods.find(({ metadata }) => metadata.name === podNameOf(group, backup));
    const outcome = pod && findOutcome(pod, nowMs);
    const check = outcome ? nextCheck(group, outcome, { backup, nowMs }) : group.was?.backupCheck;
    if (check !== undefined) checks.set(group.name, check);
  }
  const names = new Set(checked.map((group) => podNameOf(group, backup)));
  const superfluous = pods.filter(({ metadata }) => !names.has(metadata.name));
  const [due] = checked
    .filter((group) => backup !== undefined && isDue(group, backup, nowMs))
    .toSorted((one, other) => lastMsOf(one) - lastMsOf(other));
  return {
    checks,
    due: superfluous.length === pods.length ? due : undefined,
    superfluous: superfluous.filter(({ metadata }) => metadata.deletionTimestamp === undefined),
  };
}

export function podNameOf(group: Group, backup: Backup | undefined): string {
  const hash = hashText([group.was?.backupCheck?.at, findRequest(group, backup)].join());
  return `${group.name}-check-${hash.slice(0, 6)}`;
}

export function nextCheck(
  group: Group,
  outcome: Outcome,
  { backup, nowMs }: Pick<CheckFacts, 'backup' | 'nowMs'>,
): BackupCheck {
  const before = group.was?.backupCheck;
  // Times have whole seconds, and each result needs a time of its own.
  const at = timeText(Math.max(nowMs, lastMsOf(group) + 1000));
  // A check that could not run does not take back what an earlier one has found.
  const isKept = outcome.result === 'NotRun' && before?.result === 'Damaged';
  const { result, message } = isKept ? before : outcome;
  const request = findRequest(group, backup);
  return {
    at,
    result,
    ...(message && { message: message.slice(0, MESSAGE_CHARACTERS_MAX) }),
    ...(request && { request }),
  };
}

/** `requestedAt`, once the group has that backup. */
function findRequest({ was }: Group, backup: Backup | undefined): string | undefined {
  const isTaken = Date.parse(backup?.requestedAt ?? '') <= Date.parse(was?.backup?.lastAt ?? '');
  return isTaken ? backup?.requestedAt : undefined;
}

/** A backup that was requested is checked too, so that a person need not wait after a repair. */
function isDue(group: Group, backup: Backup, nowMs: number): boolean {
  const { backup: last, backupCheck } = group.was ?? {};
  if (last === undefined || group.file === undefined) return false;
  const request = findRequest(group, backup);
  if (request !== undefined && request !== backupCheck?.request) return true;
  const everyMs = parseDurationMs(backup.check?.every ?? EVERY);
  const pauseMs = backupCheck?.result === 'NotRun' ? Math.min(everyMs, RETRY_MS) : everyMs;
  return nowMs >= lastMsOf(group) + pauseMs;
}

function lastMsOf({ was }: Group): number {
  return was?.backupCheck === undefined ? 0 : Date.parse(was.backupCheck.at);
}
