/**
 * Decides which group's backup is checked when. Pure.
 *
 * Invariants: a set has one check at a time. A pod's name follows from the group's last result, so a pod
 * is superfluous exactly when the status has its result. An interrupted operator neither loses a result
 * nor counts it twice.
 */
import {
  type BackupCheck,
  type BrokerSetSpec,
  hashText,
  parseDurationMs,
} from '../../../manifest/mod.ts';
import { timeText } from '../../kube/mod.ts';
import type { LivePod } from '../../workload/pod-facts.ts';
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
    const pod = pods.find(({ metadata }) => metadata.name === podNameOf(group));
    const outcome = pod && findOutcome(pod, nowMs);
    const check = outcome ? nextCheck(group, outcome, nowMs) : group.was?.backupCheck;
    if (check !== undefined) checks.set(group.name, check);
  }
  const names = new Set(checked.map(podNameOf));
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

export function podNameOf({ name, was }: Group): string {
  return `${name}-check-${hashText(was?.backupCheck?.at ?? '').slice(0, 6)}`;
}

/** A check that could not run does not take back what an earlier one has found. */
export function nextCheck(group: Group, outcome: Outcome, nowMs: number): BackupCheck {
  const before = group.was?.backupCheck;
  // Times have whole seconds, and each result needs a time of its own.
  const at = timeText(Math.max(nowMs, lastMsOf(group) + 1000));
  if (outcome.result === 'NotRun' && before?.result === 'Damaged') return { ...before, at };
  const message = outcome.message?.slice(0, MESSAGE_CHARACTERS_MAX);
  return { at, result: outcome.result, ...(message && { message }) };
}

/** A backup that was requested is checked too, so that a person need not wait after a repair. */
function isDue(group: Group, { check, requestedAt = '' }: Backup, nowMs: number): boolean {
  const { backup, backupCheck } = group.was ?? {};
  if (backup === undefined || group.file === undefined) return false;
  const [lastMs, requestedMs] = [lastMsOf(group), Date.parse(requestedAt)];
  if (lastMs < requestedMs && requestedMs <= Date.parse(backup.lastAt)) return true;
  const everyMs = parseDurationMs(check?.every ?? EVERY);
  const pauseMs = backupCheck?.result === 'NotRun' ? Math.min(everyMs, RETRY_MS) : everyMs;
  return nowMs >= lastMs + pauseMs;
}

function lastMsOf({ was }: Group): number {
  return was?.backupCheck === undefined ? 0 : Date.parse(was.backupCheck.at);
}
