/** `dashboard` of a RocketMQCluster: the web dashboard, its login, and how browsers reach it. */
import Type, { type Static } from 'typebox';
import { block, templateFields } from '../schema/block.ts';
import type { Rule } from '../schema/rule.ts';
import { dnsName, textMap } from '../schema/scalars.ts';
import { imageFields, versionRule } from './image.ts';
import { overridesBlock, podBlock, probesBlock } from './pod.ts';
import { configField, overrideRules, type ReservedKeys } from './role-config.ts';
import { routeFields, serviceBlock } from './service.ts';

const url = (scheme: string, description: string) =>
  Type.String({
    pattern: `^${scheme}://[-a-zA-Z0-9_.]+(:[0-9]{1,5})?(/[-a-zA-Z0-9_./~]*)?$`,
    expected: 'an address such as https://example.com/path',
    maxLength: 1024,
    description,
  });

const text = (description: string) => Type.String({ minLength: 1, maxLength: 1024, description });

const addressFields = () => ({
  host: dnsName('The host name at which browsers reach the dashboard.'),
  path: Type.String({
    pattern: '^/([-a-zA-Z0-9_~][-a-zA-Z0-9_.~]*/?)*$',
    expected: 'a path such as /rocketmq',
    maxLength: 253,
    default: '/',
    description: 'The path prefix. Nothing on the way needs to remove it.',
  }),
});

const routeBlock = () =>
  block(
    { ...routeFields(), ...addressFields() },
    { description: 'An HTTPRoute that leads to the dashboard. Left out, there is none.' },
  );

const BYTE = '(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])';
const IPV4_RANGE = `${BYTE}([.]${BYTE}){3}(/(3[0-2]|[12][0-9]|[1-9]))?`;
const IPV6_RANGE = '[0-9a-fA-F]{0,4}(:[0-9a-fA-F]{0,4}){2,7}(/[1-9][0-9]{0,2})?';

const proxiesField = () =>
  Type.Array(
    Type.String({
      pattern: `^(${IPV4_RANGE}|${IPV6_RANGE})$`,
      expected: 'an IP address or a CIDR range such as 10.244.0.0/16, but not /0',
      maxLength: 64,
    }),
    {
      maxItems: 100,
      description:
        'Addresses or CIDR ranges of the Ingress controller and other proxies. Only their `X-Forwarded-For` counts as the address of a person.',
    },
  );

const ingressBlock = () =>
  block(
    {
      ...addressFields(),
      className: Type.Optional(dnsName('The IngressClass; the default one when left out.')),
      tlsSecretName: Type.Optional(dnsName('A Secret with the certificate of `host`.')),
      annotations: textMap({ default: {}, description: 'Annotations of the Ingress.' }),
    },
    { description: 'An Ingress that leads to the dashboard. Left out, there is none.' },
  );

const oidcBlock = () =>
  block(
    {
      issuer: url('https', 'The issuer of the provider.'),
      clientId: text('The id of the dashboard at the provider.'),
      clientSecretName: Type.Optional(
        dnsName('A Secret with the key `clientSecret`. Left out, it is a public client.'),
      ),
      scopes: Type.Optional(
        Type.Array(Type.String({ pattern: '^[!-~]+$', expected: 'one word', maxLength: 253 }), {
          minItems: 1,
          maxItems: 32,
          description: 'The scopes to ask for; openid, profile and email when left out.',
        }),
      ),
      rolesClaim: Type.Optional(
        text('The claim whose values `accounts.yaml` maps to roles; `groups` when left out.'),
      ),
    },
    { description: 'Login by an OpenID Connect provider.' },
  );

export const dashboardBlock = () =>
  block(
    {
      ...templateFields(imageFields),
      readOnly: Type.Boolean({
        default: false,
        description: 'Refuses every change, whatever the role.',
      }),
      service: serviceBlock(),
      ingress: Type.Optional(ingressBlock()),
      route: Type.Optional(routeBlock()),
      publicUrl: Type.Optional(
        url(
          'https?',
          'The address at which browsers reach it; by default that of `ingress`, or that of `route` with https.',
        ),
      ),
      allowPlainHttp: Type.Optional(
        Type.Boolean({
          description:
            'Publishes it even without TLS: anybody on the way may read passwords and sessions.',
        }),
      ),
      trustedProxies: Type.Optional(proxiesField()),
      accountsSecretName: Type.Optional(
        dnsName('A Secret with the key `accounts.yaml`: more accounts, and roles for `oidc`.'),
      ),
      oidc: Type.Optional(oidcBlock()),
      traceUrl: Type.Optional(
        Type.String({
          pattern: '^https?://[-a-zA-Z0-9_.]+(:[0-9]{1,5})?/[!-~]*[{]traceId[}][!-~]*$',
          expected: 'an address such as https://jaeger.example.com/trace/{traceId}',
          maxLength: 2048,
          description: 'Where browsers see a trace. The page of a message links to it.',
        }),
      ),
      config: configField(),
      probes: probesBlock(),
      pod: podBlock(30),
      overrides: overridesBlock(),
    },
    {
      description:
        'The web dashboard: one pod, a Service, and a Secret with the password of `admin`. Left out, there is none.',
    },
  );

export type DashboardSpec = Static<ReturnType<typeof dashboardBlock>>;

interface WithDashboard {
  readonly dashboard?: DashboardSpec;
}

const POD = 'the pod decides it';

/** Options of the dashboard that are rendered from the spec. */
const RESERVED: ReservedKeys = {
  bindAddress: POD,
  listenPort: POD,
  managementPort: POD,
  namesrvAddr: 'it shows its own cluster',
  managedPath: 'the operator writes the file',
  userPath: 'use `spec.auth`',
  useTLS: 'use `spec.tls`',
  readOnly: 'use `readOnly`',
  publicUrl: 'use `publicUrl`',
  trustedProxies: 'use `trustedProxies`',
  adminPasswordPath: 'the operator makes the password',
  accountsPath: 'use `accountsSecretName`',
  oidcIssuer: 'use `oidc`',
  oidcClientId: 'use `oidc`',
  oidcClientSecretPath: 'use `oidc`',
  oidcScopes: 'use `oidc`',
  oidcRolesClaim: 'use `oidc`',
};

const reservedIn = ({ config }: DashboardSpec) =>
  Object.entries(RESERVED).filter(([key]) => Object.hasOwn(config, key));

/** In these rules, `spec` and `self` mean the `dashboard` block, not the cluster's spec. */
const ownRules: readonly Rule<DashboardSpec>[] = [
  {
    path: 'spec.oidc',
    cel: '!has(self.oidc) || has(self.ingress) || has(self.route) || has(self.publicUrl)',
    message:
      'the provider sends browsers back to the dashboard: set `route`, `ingress` or `publicUrl`',
  },
  {
    path: 'spec.accountsSecretName',
    cel: '!has(self.oidc) || has(self.accountsSecretName)',
    message: '`oidc` needs a Secret whose `accounts.yaml` gives people their roles',
  },
  {
    path: 'spec.config',
    cel: `![${Object.keys(RESERVED)
      .map((key) => `'${key}'`)
      .join(', ')}].exists(key, key in self.config)`,
    message: ({ spec }) =>
      reservedIn(spec)
        .map(([key, why]) => `${key} is rendered from the spec: ${why}; leave it out`)
        .join('. '),
    stated: `these options are rendered from the spec, so leave them out: ${Object.keys(RESERVED).join(', ')}`,
  },
  ...overrideRules,
  versionRule,
];

export const dashboardRules: readonly Rule<WithDashboard>[] = ownRules.map((rule) => {
  const { message, stated = '' } = rule;
  return {
    path: rule.path.replace('spec.', 'spec.dashboard.'),
    cel: `!has(self.dashboard) || ${rule.cel.replaceAll('self.', 'self.dashboard.')}`,
    ...(typeof message === 'string'
      ? { message }
      : {
          stated,
          message: ({ metadata, spec: { dashboard } }) =>
            dashboard === undefined ? stated : message({ metadata, spec: dashboard }),
        }),
  };
});
