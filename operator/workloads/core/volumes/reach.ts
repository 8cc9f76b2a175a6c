/** For a pod that cannot be scheduled, finds out whether any node can still reach its volume. */
import { type Context, KubeError, type KubeObject, resources } from '../../../kube/mod.ts';
import type { ClaimFacts } from '../claim-facts.ts';
import { type LiveNode, stateOfNode } from '../node-state.ts';
import type { PodFacts } from '../pod-facts.ts';

/** `Likely` means that the scheduler reports the loss, but the operator cannot verify it. */
export type VolumeLoss = 'Certain' | 'Likely';

interface Term {
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: string;
    readonly values?: readonly string[];
  }[];
  readonly matchFields?: readonly unknown[];
}

interface LiveVolume extends KubeObject {
  readonly spec?: {
    readonly nodeAffinity?: { readonly required?: { readonly nodeSelectorTerms: readonly Term[] } };
  };
}

export async function findVolumeLoss(
  { client }: Pick<Context, 'client'>,
  { pod, claims }: { readonly pod: PodFacts | undefined; readonly claims: readonly ClaimFacts[] },
): Promise<VolumeLoss | undefined> {
  const [claim] = claims;
  if (pod?.trouble?.reason !== 'Unschedulable' || claim?.volume === undefined) return undefined;
  if (claim.phase === 'Lost') return 'Certain';
  const isReachable = await findReachable(client, claim.volume).catch((error: unknown) => {
    if (error instanceof KubeError && error.status === 403) return undefined;
    throw error;
  });
  if (isReachable !== undefined) return isReachable ? undefined : 'Certain';
  // Assume no loss if a node is cordoned or unready, because that node may have the volume.
  const { message } = pod.trouble;
  const isOnlyVolume = !/unschedulable|node\.kubernetes\.io\//.test(message);
  return isOnlyVolume && /volume.{0,3} node affinity/i.test(message) ? 'Likely' : undefined;
}

/** Returns undefined if the volume's node affinity is not a list of labels. */
async function findReachable(
  client: Context['client'],
  name: string,
): Promise<boolean | undefined> {
  const volume = await client.find<LiveVolume>(resources.volumes, { name });
  const terms = volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms;
  if (terms === undefined) return true;
  for (const term of terms) {
    const labels = labelsOf(term);
    if (labels === undefined) return undefined;
    const nodes = await client.list<LiveNode>(resources.nodes, { labels });
    if (nodes.some((node) => stateOfNode(node) !== 'OutOfService')) return true;
  }
  return false;
}

function labelsOf({ matchExpressions = [], matchFields = [] }: Term) {
  const isPlain = matchExpressions.every(
    (one) => one.operator === 'In' && one.values?.length === 1,
  );
  if (!isPlain || matchFields.length > 0) return undefined;
  return Object.fromEntries(matchExpressions.map(({ key, values }) => [key, values?.[0] ?? '']));
}
