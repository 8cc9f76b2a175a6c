/** References to another component: by its name in the cluster, or by addresses outside of it. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import type { TransitionRule } from '../schema/rule.ts';
import { dnsLabel } from '../schema/scalars.ts';
import { unchanged } from './shared-rules.ts';

export const hostAndPort = (options: { maxLength?: number; description?: string } = {}) =>
  Type.String({
    pattern: '^([^:\\s;]+|\\[[0-9a-fA-F:]+\\]):[0-9]{1,5}$',
    expected: 'host:port',
    ...options,
  });

export const referenceBlock = (kind: string) =>
  block(
    {
      ref: Type.Optional(
        block(
          { name: dnsLabel({ description: `Name of the ${kind}.` }) },
          { description: `A ${kind} of the same namespace.` },
        ),
      ),
      addresses: Type.Optional(
        Type.Array(hostAndPort(), { minItems: 1, description: 'Addresses as host:port.' }),
      ),
    },
    { description: `The ${kind}: one of \`ref\` and \`addresses\`.` },
  );

export type Reference = Static<ReturnType<typeof referenceBlock>>;

// A reference to a cluster. The reference of a topic or consumer group cannot change.

export const clusterReference = () =>
  block(
    {
      name: dnsLabel({ maxLength: 40, description: 'Name of the RocketMQCluster.' }),
      namespace: Type.Optional(
        dnsLabel({
          description:
            'Its namespace, when it is another one; ours must be in its `allowedNamespaces` or in one of its Tenants.',
        }),
      ),
    },
    { description: 'The cluster that it belongs to.' },
  );

export type ClusterReference = Static<ReturnType<typeof clusterReference>>;

interface WithCluster {
  readonly clusterRef: ClusterReference;
}

/** Forbids a move to another cluster, which would leave the old topic or group unmanaged. */
export const clusterReferenceTransition: TransitionRule<WithCluster> = {
  path: 'spec.clusterRef',
  // `namespace` is a reserved word in CEL, so its name is escaped.
  cel: `self.clusterRef.name == oldSelf.clusterRef.name && ${unchanged('clusterRef.__namespace__')}`,
  message: (_now, before) => `it was ${before.spec.clusterRef.name} and cannot change`,
  stated: 'it cannot change: the other cluster would keep what is there',
};
