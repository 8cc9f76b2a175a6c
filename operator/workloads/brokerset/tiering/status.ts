/** The status of the tiered storage of a broker set, from what its masters say. Pure. */
import type { GroupTiering, StatedCondition, TierFigures } from '../../../../manifest/mod.ts';
import { type Settings, UPLOAD_OVERDUE_MS } from '../../../admin/mod.ts';
import { timeText } from '../../../kube/mod.ts';
import { holdsMessages } from '../../backup/groups.ts';
import { worstOf } from '../../backup/summary.ts';
import type { Observed, ObservedGroup } from '../observed.ts';

/** How often the counters in the status are updated. Each update is a write to the API server. */
const FIGURES_MS = 60_000;
const FAILURE_CHARACTERS_MAX = 1024;

/** The group's tiering status, or the last one if no master answers. Counters lag up to `FIGURES_MS`. */
export function tieringOf(group: ObservedGroup, nowMs: number): GroupTiering | undefined {
  const { facts, settings, was: { tiering: was } = {} } = group;
  if (facts === undefined || settings === undefined) return was;
  if (facts.tier === undefined) return undefined;
  const { dueTimestamp: _due, failure, oldestWaitingTimestamp, ...figures } = facts.tier;
  const now: GroupTiering = {
    state: isOff(settings) ? 'Off' : 'On',
    isFailing: failure !== null,
    ...(settings['tierEndpoint'] && { folder: folderOf(settings) }),
    ...figures,
    ...(oldestWaitingTimestamp !== null && { oldestWaitingAt: timeText(oldestWaitingTimestamp) }),
    readAt: timeText(nowMs),
  };
  const isFresh = was !== undefined && nowMs - Date.parse(was.readAt) < FIGURES_MS;
  return isFresh && essenceOf(was) === essenceOf(now) ? was : now;
}

export function setTieringStatus({ groups, nowMs }: Observed): { tiering?: TierFigures } {
  const each = groups.flatMap((group) => tieringOf(group, nowMs) ?? []);
  if (each.length === 0) return {};
  const sum = (name: Exclude<keyof TierFigures, 'oldestWaitingAt'>): number =>
    each.reduce((total, one) => total + one[name], 0);
  const [oldestWaitingAt] = each.flatMap((one) => one.oldestWaitingAt ?? []).toSorted();
  const tiering = {
    files: sum('files'),
    borrowedFiles: sum('borrowedFiles'),
    storedBytes: sum('storedBytes'),
    waitingBytes: sum('waitingBytes'),
    ...(oldestWaitingAt !== undefined && { oldestWaitingAt }),
    requests: sum('requests'),
    cacheHits: sum('cacheHits'),
    cacheMisses: sum('cacheMisses'),
  };
  return { tiering };
}

export function tieringConditions({ brokerSet, groups, nowMs }: Observed): StatedCondition[] {
  const tiered = groups
    .filter((group) => holdsMessages(group) && group.was?.drain?.step !== 'Discarding')
    .filter((group) => (brokerSet.spec.tiering ?? tieringOf(group, nowMs)) !== undefined);
  const worst = worstOf(tiered.map((group) => conditionOf(group, nowMs)));
  return worst === undefined ? [] : [worst];
}

export function isOff(settings: Settings | undefined): boolean {
  return settings?.['tierRetentionHours'] === '0';
}

/** `BUCKET/PREFIX/` */
function placeOf(bucket = '', prefix = ''): string {
  return `${[bucket, ...prefix.split('/').filter(Boolean)].join('/')}/`;
}

function conditionOf(group: ObservedGroup, nowMs: number): StatedCondition<'Tiered'> {
  const type = 'Tiered' as const;
  const { name, facts, settings } = group;
  if (facts?.tier === undefined) {
    const message = `no master of ${name} is known to run with tiered storage`;
    return { type, status: 'Unknown', reason: 'Unknown', message };
  }
  const { dueTimestamp, failure, files } = facts.tier;
  if (failure !== null) {
    const message = `${name}: ${failure.slice(0, FAILURE_CHARACTERS_MAX)}`;
    return { type, status: 'False', reason: 'Failed', message };
  }
  if (isOff(settings)) {
    const message = `${name} has ${files === 0 ? 'no objects left' : 'objects left to delete'}`;
    return { type, status: 'False', reason: 'Off', message };
  }
  if (nowMs - (dueTimestamp ?? nowMs) > UPLOAD_OVERDUE_MS) {
    const message = `${name} is behind with its uploads, and keeps these messages on its volumes`;
    return { type, status: 'False', reason: 'Overdue', message };
  }
  return { type, status: 'True', reason: 'Current', message: 'every group uploads its log' };
}

function folderOf(settings: Settings): string {
  const { tierBucket, tierPrefix, brokerClusterName, tierId, brokerName } = settings;
  return `${placeOf(tierBucket, tierPrefix)}${brokerClusterName}/tier/${tierId}/${brokerName}/`;
}

function essenceOf({ files, folder, isFailing, state }: GroupTiering): string {
  return [files === 0, folder, isFailing, state].join();
}
