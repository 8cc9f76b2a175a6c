/** `User`: the access key and password of an application, and what it may do. */
import Type, { type Static } from 'typebox';
import { entityManifestOf } from '../fields/metadata.ts';
import { userQuota } from '../fields/quota.ts';
import { clusterReference, clusterReferenceTransition } from '../fields/references.ts';
import { unchangedName } from '../fields/shared-rules.ts';
import { KUBERNETES_ISSUER, subjectFields } from '../fields/sign-in.ts';
import { block } from '../schema/block.ts';
import type { Named, Rule, TransitionRule } from '../schema/rule.ts';
import { dnsLabel, duration, listMap, oneOf } from '../schema/scalars.ts';

const NAME_LENGTH_MAX = 128;

const policy = block({
  resource: Type.String({
    pattern: '^(\\*|(Cluster|Namespace|Topic|Group):([^*\\s]+\\*?|\\*))$',
    expected: 'a resource such as Topic:orders, Group:billing*, Topic:* or *',
    maxLength: 300,
    description: 'What the rule is about. A star at the end stands for any text.',
  }),
  actions: Type.Array(oneOf(['All', 'Pub', 'Sub', 'Create', 'Update', 'Delete', 'Get', 'List']), {
    minItems: 1,
    maxItems: 8,
    description: 'Sending needs Pub on the topic; consuming needs Sub on the topic and the group.',
  }),
  decision: oneOf(['Allow', 'Deny'], {
    default: 'Allow',
    description:
      'The rule with the most exact resource decides. Without one, a request is refused.',
  }),
  sourceIps: Type.Array(Type.String({ maxLength: 64 }), {
    default: [],
    maxItems: 100,
    description: 'Addresses or CIDR ranges of the clients to which it applies; all when empty.',
  }),
});

const userSpec = block({
  clusterRef: clusterReference(),
  userName: Type.Optional(
    Type.String({
      pattern: '^[A-Za-z0-9_.@%|+=-]+$',
      expected: 'letters, digits and . _ - @ % | + =',
      maxLength: NAME_LENGTH_MAX,
      description: 'The access key of its clients; `metadata.name` when left out.',
    }),
  ),
  type: oneOf(['Normal', 'Super', 'TenantAdmin'], {
    default: 'Normal',
    description:
      'A Super user may do everything. A TenantAdmin may do everything within its tenant, and manages the users there.',
  }),
  tenant: Type.Optional(
    dnsLabel({
      description:
        'Its tenant, for a User in the namespace of the cluster. Elsewhere the namespace decides.',
    }),
  ),
  enabled: Type.Boolean({ default: true, description: 'Whether it may sign in.' }),
  ...subjectFields(),
  password: block(
    {
      enabled: Type.Optional(
        Type.Boolean({
          description:
            'Whether the user has a password. When left out: true, but false for a user that has a token or certificate and no `secretName`.',
        }),
      ),
      secretName: Type.Optional(
        Type.String({
          description:
            'Your own Secret with `password`, and perhaps a second valid one in `otherPassword`. When left out, the operator makes the Secret name-credentials.',
        }),
      ),
      overlap: duration({
        default: '24h',
        description: 'How long a generated password stays valid after it was replaced.',
      }),
    },
    { default: {}, description: 'The secret key of its clients.' },
  ),
  policies: listMap(policy, ['resource'], {
    default: [],
    maxItems: 500,
    description: 'Its access rules, one for each resource.',
  }),
  quota: userQuota(),
  deletionPolicy: oneOf(['Retain', 'Delete'], {
    default: 'Delete',
    description: 'Whether it is removed from the brokers when this object is deleted.',
  }),
});

export type UserSpec = Static<typeof userSpec>;

export const userManifest = entityManifestOf('User', userSpec);

export type User = Static<typeof userManifest>;

export function userName({ metadata, spec }: Named<UserSpec>): string {
  return spec.userName ?? metadata.name;
}

export function hasPassword({ spec }: Named<UserSpec>): boolean {
  const subject = spec.serviceAccountName ?? spec.oidc ?? spec.certificateSubject;
  return spec.password.enabled ?? (subject === undefined || spec.password.secretName !== undefined);
}

/** The issuer and subject of the tokens with which the user signs in. */
export function findTokenSubject({ metadata, spec }: User): UserSpec['oidc'] {
  if (spec.serviceAccountName === undefined) return spec.oidc;
  const subject = `system:serviceaccount:${metadata.namespace}:${spec.serviceAccountName}`;
  return { issuer: KUBERNETES_ISSUER, subject };
}

export const userRules: readonly Rule<UserSpec>[] = [
  {
    path: 'spec.oidc',
    cel: `!has(self.oidc) || !has(self.serviceAccountName) && self.oidc.issuer != '${KUBERNETES_ISSUER}'`,
    message: 'for a service account, set only `serviceAccountName`',
  },
  {
    path: 'metadata.name',
    at: 'root',
    cel: `size(self.metadata.name) <= ${NAME_LENGTH_MAX}`,
    message: `expected at most ${NAME_LENGTH_MAX} characters`,
  },
  {
    path: 'spec.type',
    cel: "self.type != 'Super' || !has(self.clusterRef.__namespace__)",
    message:
      'a Super user must be in the namespace of its cluster; leave `clusterRef.namespace` out',
  },
  {
    path: 'spec.tenant',
    cel: "!has(self.tenant) || self.type != 'Super'",
    message: 'a user of a tenant cannot be Super; use `type: TenantAdmin`',
  },
];

export const userTransitions: readonly TransitionRule<UserSpec>[] = [
  {
    path: 'spec.userName',
    at: 'root',
    cel: unchangedName('userName'),
    message: (_now, before) => `it was ${userName(before)} and cannot change`,
    stated: 'it cannot change',
  },
  clusterReferenceTransition,
];
