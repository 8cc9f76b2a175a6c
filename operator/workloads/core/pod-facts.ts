/** The facts about a pod that plans need, including why it does not run. Pure. */
import { annotations, labels, ROLE_LABEL } from '../../../manifest/mod.ts';
import type { KubeObject, OwnerReference } from '../../kube/mod.ts';

interface Waiting {
  readonly reason?: string;
  readonly message?: string;
}

export interface ContainerEnd {
  readonly reason?: string;
  readonly message?: string;
  readonly exitCode?: number;
}

interface ContainerState {
  readonly waiting?: Waiting;
  readonly terminated?: ContainerEnd;
}

export interface LivePod extends KubeObject {
  readonly spec?: { readonly nodeName?: string };
  readonly status?: {
    readonly phase?: string;
    readonly reason?: string;
    readonly message?: string;
    readonly podIP?: string;
    readonly hostIP?: string;
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly reason?: string;
      readonly message?: string;
      readonly lastTransitionTime?: string;
    }[];
    readonly containerStatuses?: readonly {
      readonly name?: string;
      readonly restartCount?: number;
      readonly state?: ContainerState;
      readonly lastState?: ContainerState;
    }[];
  };
}

export interface Trouble {
  readonly reason:
    | 'ImagePull'
    | 'CrashLoop'
    | 'Evicted'
    | 'IdentityMismatch'
    | 'Unschedulable'
    | 'NotStarting';
  readonly message: string;
}

export interface PodFacts {
  readonly name: string;
  readonly uid: string;
  readonly revision: string | undefined;
  readonly isReady: boolean;
  /** When `isReady` changed last. */
  readonly readinessSinceMs: number;
  /** Whether Kubernetes has lost contact with the pod's node, so that the pod's state is unknown. */
  readonly isCutOff: boolean;
  readonly ip: string | undefined;
  readonly node: string | undefined;
  readonly isDeleting: boolean;
  /** The end of the termination grace period, once the pod is being deleted. */
  readonly goneByMs: number | undefined;
  readonly trouble: Trouble | undefined;
  /** The hash of the settings that the process has confirmed. */
  readonly configApplied: string | undefined;
  readonly roleLabel: string | undefined;
  readonly hasInSyncLabel?: boolean;
  /** The Gantry version that the pod runs. */
  readonly version: string | undefined;
  readonly owners: readonly OwnerReference[];
}

export function podFacts({ metadata, spec = {}, status = {} }: LivePod): PodFacts {
  const { deletionTimestamp, labels: own = {}, annotations: marks = {} } = metadata;
  const ready = conditionOf(status, 'Ready');
  return {
    name: metadata.name,
    uid: metadata.uid,
    revision: own['controller-revision-hash'],
    isReady: ready?.status === 'True' && deletionTimestamp === undefined,
    readinessSinceMs: Date.parse(ready?.lastTransitionTime ?? metadata.creationTimestamp),
    isCutOff: isCutOff(status),
    ip: status.podIP,
    node: spec.nodeName,
    isDeleting: deletionTimestamp !== undefined,
    goneByMs: deletionTimestamp === undefined ? undefined : Date.parse(deletionTimestamp),
    trouble: troubleOf(status),
    configApplied: marks[annotations.configApplied.name],
    roleLabel: own[ROLE_LABEL],
    hasInSyncLabel: own[labels.inSync.name] === 'true',
    version: own[labels.version.name],
    owners: metadata.ownerReferences ?? [],
  };
}

/** Why the pod does not run, if known. Ignores the last report of a node that does not answer. */
export function findCause({ isCutOff: isSilent, node, trouble }: PodFacts): string | undefined {
  return isSilent ? `its node ${node} does not answer` : trouble?.message;
}

export function commonVersion(pods: readonly PodFacts[]): string | undefined {
  const versions = new Set(pods.map(({ version }) => version));
  const [running] = versions;
  return versions.size === 1 ? running : undefined;
}

const PULL_FAILURES: readonly string[] = [
  'ImagePullBackOff',
  'ErrImagePull',
  'InvalidImageName',
  'ErrImageNeverPull',
];

/** The waiting reasons that every pod has while it starts normally. */
const USUAL: readonly string[] = ['', 'ContainerCreating', 'PodInitializing'];

type PodStatus = NonNullable<LivePod['status']>;
type ContainerStatus = NonNullable<PodStatus['containerStatuses']>[number];

function conditionOf({ conditions = [] }: PodStatus, type: string) {
  return conditions.find((condition) => condition.type === type);
}

/**
 * Whether the pod's node is unreachable. The node controller then sets `Ready` to false without a
 * reason, and leaves the container statuses unchanged. The kubelet, in contrast, always gives a reason.
 */
function isCutOff(status: PodStatus): boolean {
  const ready = conditionOf(status, 'Ready');
  if (ready?.status === 'Unknown' || ready?.reason === 'NodeStatusUnknown') return true;
  const isTakenBack = ready?.status === 'False' && (ready.reason ?? '') === '';
  return isTakenBack && conditionOf(status, 'ContainersReady')?.status === 'True';
}

function troubleOf(status: PodStatus): Trouble | undefined {
  const { phase, reason, message = 'the pod was evicted', containerStatuses = [] } = status;
  if (phase === 'Failed' && reason === 'Evicted') return { reason: 'Evicted', message };
  const troubles = containerStatuses.flatMap((container) => containerTrouble(container) ?? []);
  return troubles[0] ?? placeTrouble(status);
}

function placeTrouble(status: PodStatus): Trouble | undefined {
  const scheduled = conditionOf(status, 'PodScheduled');
  if (scheduled?.status !== 'False') return undefined;
  return { reason: 'Unschedulable', message: scheduled.message ?? 'no node takes the pod' };
}

/** The documented exit code of a broker whose store belongs to another broker. */
export const WRONG_IDENTITY = 8;

const RESTARTS_OF_A_LOOP = 3;

function containerTrouble(container: ContainerStatus): Trouble | undefined {
  const { waiting } = container.state ?? {};
  const reason = whyEnded(container);
  if (reason !== undefined) return { reason, message: endOf(lastEnd(container)) };
  return waiting === undefined ? undefined : waitingTrouble(waiting);
}

function lastEnd({ state, lastState }: ContainerStatus): ContainerState['terminated'] {
  return state?.terminated ?? lastState?.terminated;
}

/** Classifies a container's exit. Returns undefined if the exit may be a one-off. */
function whyEnded(container: ContainerStatus): 'CrashLoop' | 'IdentityMismatch' | undefined {
  const { state, restartCount = 0 } = container;
  const ended = lastEnd(container);
  if (ended?.exitCode === WRONG_IDENTITY) return 'IdentityMismatch';
  const isLoop = ended !== undefined && restartCount >= RESTARTS_OF_A_LOOP;
  return isLoop || state?.waiting?.reason === 'CrashLoopBackOff' ? 'CrashLoop' : undefined;
}

function waitingTrouble({
  reason: waitsFor = '',
  message = waitsFor,
}: Waiting): Trouble | undefined {
  if (USUAL.includes(waitsFor)) return undefined;
  const reason = PULL_FAILURES.includes(waitsFor) ? 'ImagePull' : 'NotStarting';
  return { reason, message };
}

function endOf(terminated: ContainerState['terminated']): string {
  const { reason = 'Error', exitCode, message } = terminated ?? {};
  const code = exitCode === undefined ? '' : ` with exit code ${exitCode}`;
  const words = message === undefined || message === '' ? '' : `: ${message.trim()}`;
  return `its container ended${code} (${reason})${words}`;
}
