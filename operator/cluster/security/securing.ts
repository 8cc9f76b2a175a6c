/** The input and the result of each step that reconciles one of a cluster's Secrets. */
import type { ClusterStatus, RocketMQCluster } from '../../../manifest/mod.ts';
import type { Context, KubeObject } from '../../kube/mod.ts';
import type { ServedKinds } from '../../workloads/core/add-ons.ts';
import type { LiveChild } from '../components.ts';
import type { Stalled } from '../plan.ts';

export interface Securing {
  readonly object: KubeObject & { readonly status?: ClusterStatus };
  readonly cluster: RocketMQCluster;
  readonly children: readonly LiveChild[];
  /** The ports of pods that outside clients reach. */
  readonly externalPorts: readonly number[];
  /** The namespace of the pods of the operator. */
  readonly operatorNamespace?: string | undefined;
  readonly served: ServedKinds;
  readonly context: Context;
}

/** The result of reconciling a certificate or the passwords. */
export interface Kept<Status> {
  /** Whether pods could start with the Secrets. */
  readonly isAvailable: boolean;
  readonly problem?: Stalled | undefined;
  /** What the step waits for. Unlike a `problem`, the wait ends without help from a person. */
  readonly waiting?: string | undefined;
  readonly status?: Omit<NonNullable<Status>, 'mode'>;
  readonly requeueAfterMs?: number;
}
