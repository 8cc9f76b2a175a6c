/** Fields for authentication, the network policy and monitoring. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import type { Rule, TransitionRule } from '../schema/rule.ts';
import { duration, opaqueList } from '../schema/scalars.ts';
import { issuerFields } from './sign-in.ts';

const authFields = () => ({
  enabled: Type.Optional(
    Type.Boolean({
      description:
        'Whether clients must sign in, and may do only what their rules allow. Left out, brokers refuse a secured store.',
    }),
  ),
  logOnly: Type.Boolean({
    default: false,
    description: 'Requests that would be refused are served, and only logged and counted.',
  }),
  adminSecretName: Type.Optional(
    Type.String({
      description:
        'A Secret with the `username` and `password` of the first administrator. A RocketMQCluster makes one when it is left out.',
    }),
  ),
});

export const authBlock = () =>
  block(
    {
      ...authFields(),
      issuersSecretName: Type.Optional(
        Type.String({
          description:
            'For brokers and proxies: a Secret with `issuers.json`, the file of the option `tokenIssuersPath`.',
        }),
      ),
      serversSignIn: Type.Optional(
        Type.Boolean({
          description:
            'Without `enabled`: only servers with `serverSecretName` may copy the log, vote or register, and clients stay unsigned. A RocketMQCluster sets it.',
        }),
      ),
      serverSecretName: Type.Optional(
        Type.String({
          description:
            'A Secret with the `username` and `password` with which servers call each other.',
        }),
      ),
    },
    { default: {}, description: 'Authentication and authorization.' },
  );

export const clusterAuthBlock = () =>
  block({
    ...authFields(),
    ...issuerFields(),
    overlap: duration({
      description:
        'How long each of the two steps lasts when the password of the servers is replaced; 10m when left out.',
    }),
  });

export type AuthSpec = Static<ReturnType<typeof authBlock>>;

export function hasServerUser({ enabled, serversSignIn }: AuthSpec): boolean {
  return enabled === true || serversSignIn === true;
}

export const authRule: Rule = {
  path: 'spec.auth',
  cel: '!(has(self.auth.enabled) && self.auth.enabled || has(self.auth.serversSignIn) && self.auth.serversSignIn) || has(self.auth.serverSecretName)',
  message:
    'only a RocketMQCluster gets passwords generated: set `auth` there, or set `serverSecretName`',
};

/** Brokers would refuse their stores after this change, and so stop serving. */
export const authTransition: TransitionRule = {
  path: 'spec.auth.enabled',
  cel: '!has(oldSelf.auth.enabled) || !oldSelf.auth.enabled || has(self.auth.enabled)',
  message: 'it cannot be removed while it is true: write false to serve everybody',
};

export const networkPolicyBlock = () =>
  block(
    {
      enabled: Type.Boolean({
        default: false,
        description: 'Whether only peers and clients may connect.',
      }),
    },
    { default: {}, description: 'NetworkPolicy of the pods.' },
  );

export const clusterNetworkPolicyBlock = () =>
  block({
    enabled: Type.Boolean({
      description:
        'True: only peers and clients may connect. False: there is no policy. Left out, only the ports between servers are closed, unless other policies may select the pods.',
    }),
    clients: opaqueList({
      description:
        'Who may reach the ports for clients, as in `from` of a NetworkPolicy. When left out, all pods of its own namespace, of `allowedNamespaces` and of its Tenants.',
    }),
    dashboard: opaqueList({
      description:
        'Who may reach the dashboard, in that form. When left out: everybody if it has an Ingress, a route, a public address or an external Service, otherwise the clients.',
    }),
    monitoring: opaqueList({
      description:
        'Who may reach the port with the metrics, in that form. When left out, everybody.',
    }),
  });
