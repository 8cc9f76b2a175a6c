/**
 * Counts pods that disappeared although the operator did not delete them. There are two counts: losses
 * since a pod last stayed ready, and evictions by nodes. Kubernetes replaces these pods at once, but a
 * person has to know about repeated losses. Pure.
 */
import {
  EVICTIONS_MAX,
  type GroupStatus,
  type MemberStatus,
  parseDurationMs,
} from '../../../manifest/mod.ts';
import { timeText } from '../../kube/mod.ts';
import type { Evictions } from '../core/pod-events.ts';
import type { Observed, ObservedBroker, ObservedGroup } from './observed.ts';

export interface Losses {
  /** The pod that disappeared last. */
  readonly podUid: string;
  readonly attempts: number;
  readonly sinceMs: number;
  /** The times of the latest evictions, within the last hour. */
  readonly evictionsMs: readonly number[];
  readonly message: string | undefined;
}

const EVICTIONS_WITHIN_MS = 3_600_000;

/** The pod losses by group. An entry is dropped once the pod is stable and no eviction is recent. */
export function lossesOf({ brokerSet, groups, nowMs }: Observed): ReadonlyMap<string, Losses> {
  const { suspend, update } = brokerSet.spec;
  const settleMs = parseDurationMs(update.settle);
  const losses = new Map<string, Losses>();
  for (const group of groups) {
    if (suspend || !group.isWanted) continue;
    const now = lossesOfGroup(group, nowMs);
    const settled = isSettled(group, nowMs, settleMs);
    if (now === undefined || (settled && now.evictionsMs.length === 0)) continue;
    losses.set(group.name, settled ? { ...now, attempts: 0 } : now);
  }
  return losses;
}

/** Finds pods that are evicted repeatedly. Skips a group whose newest pod has settled. */
export function evictionsOf(
  losses: ReadonlyMap<string, Losses>,
  { groups }: Pick<Observed, 'groups'>,
): Evictions[] {
  return groups.flatMap(({ name, was, pod }) => {
    const { evictionsMs, attempts, message } = losses.get(name) ?? NO_LOSSES;
    const shown = pod?.name ?? was?.operation?.pod ?? `of ${name}`;
    return attempts === 0 ? [] : [{ pod: shown, timesMs: evictionsMs, message }];
  });
}

const NO_LOSSES: Omit<Losses, 'podUid'> = {
  attempts: 0,
  sinceMs: 0,
  evictionsMs: [],
  message: undefined,
};

function lossesOfGroup(group: ObservedGroup, nowMs: number): Losses | undefined {
  const before = lossesBefore(group.was, nowMs);
  const lost = findLost(group);
  if (lost === undefined || lost.podUid === before?.podUid) return before;
  const { podUid, words } = lost;
  const { attempts, sinceMs, evictionsMs, message } = before ?? NO_LOSSES;
  return {
    podUid,
    attempts: attempts + 1,
    sinceMs: attempts === 0 ? nowMs : sinceMs,
    evictionsMs: (words === undefined ? evictionsMs : [...evictionsMs, nowMs]).slice(
      -EVICTIONS_MAX,
    ),
    message: words ?? message,
  };
}

function lossesBefore(was: GroupStatus | undefined, nowMs: number): Losses | undefined {
  const before = was?.losses;
  if (before === undefined) return undefined;
  const { podUid, attempts, since, evictions = [], message } = before;
  const evictionsMs = evictions
    .map((time) => Date.parse(time))
    .filter((timeMs) => nowMs - timeMs < EVICTIONS_WITHIN_MS);
  return { podUid, attempts, sinceMs: Date.parse(since), evictionsMs, message };
}

interface Lost {
  readonly podUid: string;
  /** The eviction message of the pod's node. */
  readonly words: string | undefined;
}

function findLost(group: ObservedGroup): Lost | undefined {
  for (const { pod } of group.brokers) {
    if (pod?.trouble?.reason === 'Evicted') return { podUid: pod.uid, words: pod.trouble.message };
  }
  const podUid = lostPodUid(group);
  return podUid === undefined ? undefined : { podUid, words: group.eviction };
}

export interface LostPodFacts {
  readonly brokers: readonly Pick<ObservedBroker, 'name' | 'isWanted' | 'pod'>[];
  readonly was: GroupStatus | undefined;
}

/** Finds a pod that the last status lists, that is gone, and that the operator did not delete. */
export function lostPodUid({ brokers, was }: LostPodFacts): string | undefined {
  // The API server drops empty lists.
  const members: readonly MemberStatus[] = was?.members ?? [];
  const lost = members.find(({ pod: name, uid }) => {
    const broker = brokers.find((one) => one.name === name);
    const isOurs = uid === undefined || uid === was?.operation?.podUid;
    return broker?.isWanted === true && !isOurs && uid !== broker.pod?.uid;
  });
  return lost?.uid;
}

function isSettled({ brokers }: ObservedGroup, nowMs: number, settleMs: number): boolean {
  return brokers
    .filter(({ isWanted }) => isWanted)
    .every(({ pod }) => pod?.isReady === true && nowMs - pod.readinessSinceMs >= settleMs);
}

export function showLosses({
  podUid,
  attempts,
  sinceMs,
  evictionsMs,
  message,
}: Losses): NonNullable<GroupStatus['losses']> {
  return {
    podUid,
    attempts,
    since: timeText(sinceMs),
    ...(evictionsMs.length > 0 && { evictions: evictionsMs.map(timeText) }),
    ...(message !== undefined && { message: message.slice(0, MESSAGE_CHARACTERS_MAX) }),
  };
}

const MESSAGE_CHARACTERS_MAX = 1024;
