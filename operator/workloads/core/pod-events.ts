/**
 * Reads the facts about pods that exist only in events: why a pod cannot be created or does not
 * start, and whether a node evicted it. Kubernetes keeps events for an hour by default.
 */
import { EVICTIONS_MAX } from '../../../manifest/mod.ts';
import {
  type Context,
  KubeError,
  type KubeObject,
  resources,
  type Stall,
  timeText,
} from '../../kube/mod.ts';
import type { PodFacts } from './pod-facts.ts';
import { type ApiProblem, isQuota } from './refusals.ts';
import type { SetFacts } from './stateful-set-facts.ts';

interface LiveEvent extends KubeObject {
  readonly reason?: string;
  readonly note?: string;
  readonly regarding?: { readonly uid?: string; readonly name?: string };
  readonly eventTime?: string | null;
  readonly deprecatedLastTimestamp?: string | null;
  readonly series?: { readonly lastObservedTime?: string };
}

type Client = Pick<Context, 'client'>;

/** Returns an empty list if the operator may not read events. */
async function listEvents(
  { client }: Client,
  namespace: string,
  [field, value]: readonly ['uid' | 'name', string],
): Promise<readonly LiveEvent[]> {
  try {
    const fields = { [`regarding.${field}`]: value };
    const events = await client.list<LiveEvent>(resources.events, { namespace, fields });
    return events.filter(({ regarding }) => regarding?.[field] === value);
  } catch (error) {
    if (error instanceof KubeError && error.status === 403) return [];
    throw error;
  }
}

function eventTimeMs({ series, deprecatedLastTimestamp, eventTime }: LiveEvent): number {
  return Date.parse(series?.lastObservedTime ?? deprecatedLastTimestamp ?? eventTime ?? '') || 0;
}

const FAILED = 'FailedCreate';

/**
 * Why the pods or claims of a StatefulSet cannot be created, as Kubernetes reports it; undefined if
 * nothing failed. Only the newest event counts, so that solved problems are ignored.
 */
export async function findCreationFailure(
  client: Client,
  namespace: string,
  { uid }: SetFacts,
): Promise<string | undefined> {
  const events = await listEvents(client, namespace, ['uid', uid]);
  const said = events.filter(({ reason }) => reason === FAILED || reason === 'SuccessfulCreate');
  const newestMs = Math.max(...said.map(eventTimeMs));
  return said.find((event) => event.reason === FAILED && eventTimeMs(event) === newestMs)?.note;
}

/** Returns a problem if only a person can fix this failure to create a pod. Pure. */
export function creationProblem(failure: string): ApiProblem | undefined {
  if (isQuota(failure)) return { reason: 'QuotaExceeded', message: failure };
  const isInvalid = failure.includes('violates PodSecurity') || failure.includes('is invalid');
  if (isInvalid) return { reason: 'InvalidPodOptions', message: failure };
  if (failure.includes('it is being terminated')) return undefined;
  const isRefused = failure.includes('is forbidden') || failure.includes('denied the request');
  return isRefused ? { reason: 'PodRefused', message: failure } : undefined;
}

/** The node's warning events that explain why a pod does not start. The pod's status lacks them. */
const START_WARNINGS: readonly string[] = [
  'FailedAttachVolume',
  'FailedCreatePodSandBox',
  'FailedMount',
  'FailedToRetrieveImagePullSecret',
];

/** The events of an unready pod are read only after the pod has reached this age. */
const SLOW_START_MS = 5_000;

/** For a pod that is slow to start, adds the node's warnings to the pod's `trouble`. */
export async function withWarning(
  { client, clock }: Pick<Context, 'client' | 'clock'>,
  namespace: string,
  pod: PodFacts,
): Promise<PodFacts> {
  const { trouble, isReady, isDeleting, readinessSinceMs } = pod;
  const isExplained = trouble !== undefined && trouble.reason !== 'ImagePull';
  const isSlow = clock.wallMs() - readinessSinceMs >= SLOW_START_MS;
  if (isReady || isDeleting || isExplained || !isSlow) return pod;
  const events = await listEvents({ client }, namespace, ['uid', pod.uid]);
  const warnings = events
    .filter(({ reason = '' }) => START_WARNINGS.includes(reason))
    .sort((left, right) => eventTimeMs(left) - eventTimeMs(right));
  const note = warnings.at(-1)?.note;
  if (note === undefined) return pod;
  const { reason, message } = trouble ?? { reason: 'NotStarting' };
  return {
    ...pod,
    trouble: { reason, message: message === undefined ? note : `${message}; ${note}` },
  };
}

const EVICTED: readonly string[] = ['Evicted', 'Preempted', 'TaintManagerEviction'];

/** If a node evicted the pod with this UID, returns the node's message. */
export async function findEviction(
  client: Client,
  namespace: string,
  podUid: string,
): Promise<string | undefined> {
  const events = await listEvents(client, namespace, ['uid', podUid]);
  const found = events.find(({ reason = '' }) => EVICTED.includes(reason));
  return found === undefined ? undefined : (found.note ?? 'the pod was evicted');
}

/** The evictions of successive pods that had the same name. */
export interface Evictions {
  readonly pod: string;
  readonly timesMs: readonly number[];
  readonly message: string | undefined;
}

const EVICTIONS_WITHIN_MS = 3_600_000;

/** Lists the evictions, within the last hour, of all pods that had this name. */
export async function listEvictions(
  { client, clock }: Pick<Context, 'client' | 'clock'>,
  namespace: string,
  pod: string,
): Promise<Evictions> {
  const events = await listEvents({ client }, namespace, ['name', pod]);
  const recent = events
    .filter(({ reason = '' }) => EVICTED.includes(reason))
    .filter((event) => clock.wallMs() - eventTimeMs(event) < EVICTIONS_WITHIN_MS)
    .sort((left, right) => eventTimeMs(left) - eventTimeMs(right));
  // One eviction may have several events.
  const each = new Map(recent.map((event) => [event.regarding?.uid, eventTimeMs(event)]));
  return { pod, timesMs: [...each.values()], message: recent.at(-1)?.note };
}

/** Reports a pod that is evicted repeatedly. Its node cannot run it, so a person must act. Pure. */
export function evictedStall(pods: readonly Evictions[]): Stall | undefined {
  for (const { pod, timesMs, message = 'nothing says why' } of pods) {
    const [firstMs] = timesMs;
    if (firstMs === undefined || timesMs.length < EVICTIONS_MAX) continue;
    const since = timeText(firstMs);
    return {
      reason: 'Evicted',
      message: `pod ${pod} was evicted ${timesMs.length} times since ${since}: ${message}`,
    };
  }
  return undefined;
}
