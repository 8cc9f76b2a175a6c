/** `Tenant`: the names, Kubernetes namespaces and limits of one team on a shared cluster. */
import Type, { type Static } from 'typebox';
import { grantsOfTenant } from '../fields/grants.ts';
import { manifestOf } from '../fields/metadata.ts';
import { tenantLimits } from '../fields/quota.ts';
import { clusterReference, clusterReferenceTransition } from '../fields/references.ts';
import { unchangedName } from '../fields/shared-rules.ts';
import { block } from '../schema/block.ts';
import type { Named, Rule, TransitionRule } from '../schema/rule.ts';
import { dnsLabel, integer, oneOf } from '../schema/scalars.ts';

const prefix = Type.String({
  pattern: '^[a-zA-Z0-9][%|a-zA-Z0-9_-]*$',
  expected: 'a letter or digit, and then also %, |, - and _',
  maxLength: 127,
});

const tenantSpec = block({
  clusterRef: clusterReference(),
  tenantName: Type.Optional(
    dnsLabel({ description: 'Name on the brokers; `metadata.name` when left out.' }),
  ),
  prefixes: Type.Array(prefix, {
    default: [],
    maxItems: 32,
    uniqueItems: true,
    description:
      "How the names of its topics, groups and new users begin. When empty, its name and %, which is a namespace of RocketMQ's clients.",
  }),
  namespaces: Type.Array(dnsLabel(), {
    default: [],
    maxItems: 100,
    uniqueItems: true,
    description: 'Kubernetes namespaces whose Topics, ConsumerGroups and Users belong to it.',
  }),
  limits: tenantLimits(),
  weight: integer(1, 100, {
    default: 1,
    description: 'Its share of a busy broker, relative to other tenants.',
  }),
  grants: grantsOfTenant(),
  keepExistingRules: Type.Boolean({
    default: false,
    description:
      'For moving running applications in: Users keep the rules that they have, also those that lead into or out of this tenant. Their status names these rules. No grant of its topics is removed.',
  }),
  otherUsers: Type.Optional(
    oneOf(['Keep', 'Disable'], {
      description:
        'What happens to its users that have no User resource, such as those that its administrator has created. Left out, they are disabled when the Tenant is deleted. Disable does that now. Keep never does, and enables nobody again.',
    }),
  ),
  deletionPolicy: oneOf(['Retain', 'Delete'], {
    default: 'Retain',
    description:
      'Whether the brokers forget it when this object is deleted, so that its prefixes are free. Its topics and groups always stay.',
  }),
});

type TenantSpec = Static<typeof tenantSpec>;

export const tenantManifest = manifestOf('Tenant', tenantSpec);

export type Tenant = Static<typeof tenantManifest>;

export function tenantName({ metadata, spec }: Named<TenantSpec>): string {
  return spec.tenantName ?? metadata.name;
}

export function tenantPrefixes(tenant: Named<TenantSpec>): readonly string[] {
  return tenant.spec.prefixes.length > 0 ? tenant.spec.prefixes : [`${tenantName(tenant)}%`];
}

export const tenantRules: readonly Rule<TenantSpec>[] = [
  {
    path: 'spec.clusterRef',
    cel: '!has(self.clusterRef.__namespace__)',
    message: 'a Tenant must be in the namespace of its cluster; leave `namespace` out',
  },
];

export const tenantTransitions: readonly TransitionRule<TenantSpec>[] = [
  {
    path: 'spec.tenantName',
    at: 'root',
    cel: unchangedName('tenantName'),
    message: (_now, before) => `it was ${tenantName(before)} and cannot change`,
    stated: 'it cannot change',
  },
  clusterReferenceTransition,
];
