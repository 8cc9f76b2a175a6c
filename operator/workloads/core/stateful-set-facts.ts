/** The facts about a StatefulSet that plans need. Pure. */
import type { ClaimTemplate } from '../../../manifest/mod.ts';
import type { KubeObject } from '../../kube/mod.ts';

export interface LiveStatefulSet extends KubeObject {
  readonly spec: {
    readonly replicas?: number;
    readonly volumeClaimTemplates?: readonly ClaimTemplate[];
    readonly template: {
      readonly spec: { readonly containers: readonly { readonly image?: string }[] };
    };
  };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly updateRevision?: string;
  };
}

export interface SetFacts {
  readonly name: string;
  readonly uid: string;
  readonly replicas: number;
  readonly image?: string | undefined;
  /** The revision that pods should have; undefined until Kubernetes processes the newest template. */
  readonly updateRevision: string | undefined;
  /** Whether the set was changed, and Kubernetes has not tried to create pods from the change yet. */
  readonly hasUntriedChange: boolean;
  readonly claimTemplates: readonly ClaimTemplate[];
  readonly createdAtMs: number;
  readonly isDeleting: boolean;
}

export function setFacts({ metadata, spec, status }: LiveStatefulSet): SetFacts {
  const isSeen = (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  return {
    name: metadata.name,
    uid: metadata.uid,
    replicas: spec.replicas ?? 1,
    image: spec.template.spec.containers[0]?.image,
    updateRevision: isSeen ? status?.updateRevision : undefined,
    hasUntriedChange: !isSeen && (metadata.generation ?? 0) > 1,
    claimTemplates: spec.volumeClaimTemplates ?? [],
    createdAtMs: Date.parse(metadata.creationTimestamp),
    isDeleting: metadata.deletionTimestamp !== undefined,
  };
}

/**
 * The claim templates of an existing StatefulSet, without the fields that the API server added. They
 * are immutable, so they must be applied unchanged. Undefined if the set is missing or being deleted.
 */
export function plainTemplates(set: SetFacts | undefined): ClaimTemplate[] | undefined {
  if (set === undefined || set.isDeleting) return undefined;
  return set.claimTemplates.map(({ metadata: { name, labels, annotations }, spec }) => {
    const { volumeMode: _added, ...plainSpec } = spec;
    return {
      metadata: { name, ...(labels && { labels }), ...(annotations && { annotations }) },
      spec: plainSpec,
    };
  });
}
