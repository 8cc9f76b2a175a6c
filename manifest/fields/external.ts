/** Fields for remoting clients outside of Kubernetes. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import type { Rule } from '../schema/rule.ts';
import { dnsLabel, integer, listMap, oneOf, textMap } from '../schema/scalars.ts';
import { allowUnauthenticatedField, EXTERNAL_LISTENER, strangersGuard } from './published.ts';

/** Maximum number of external Services: one per broker group, plus one for the name servers. */
export const TARGETS_MAX = 32 * 64 + 1;
const WORD = '([a-z0-9]|\\{name\\})';
const LABEL = `${WORD}(-*${WORD})*`;

export const hostTemplate = (description: string) =>
  Type.String({
    pattern: `^${LABEL}(\\.${LABEL})*$`,
    expected: 'a DNS name in lower case or an IPv4 address, perhaps with {name}',
    maxLength: 200,
    description,
  });

export const clusterExternalBlock = () =>
  block(
    {
      type: oneOf(['NodePort', 'LoadBalancer'], { description: 'Type of the Services.' }),
      host: Type.Optional(
        hostTemplate(
          'The host that clients connect to. `{name}` stands for the name of a broker group, or for cluster-nameserver. Required with NodePort; otherwise by default that of each load balancer.',
        ),
      ),
      ports: Type.Optional(
        listMap(
          block({
            name: dnsLabel({ description: 'A broker group, or cluster-nameserver.' }),
            port: integer(1, 65_535, {
              description: 'Its port on the nodes or the load balancer.',
            }),
          }),
          ['name'],
          {
            maxItems: TARGETS_MAX,
            description:
              'Fixed ports. Without one, Kubernetes chooses a node port, and a load balancer has 9876 or 10911.',
          },
        ),
      ),
      annotations: Type.Optional(
        textMap({ description: 'Annotations of the Services; `{name}` is filled into values.' }),
      ),
      sourceRanges: Type.Optional(
        Type.Array(
          Type.String({
            pattern: '^[0-9a-fA-F.:]+/[0-9]{1,3}$',
            expected: 'a range such as 192.0.2.0/24',
            maxLength: 50,
          }),
          {
            maxItems: 256,
            description: 'The addresses that load balancers let in; by default all.',
          },
        ),
      ),
      trafficPolicy: Type.Optional(
        oneOf(['Cluster', 'Local'], {
          description:
            '`externalTrafficPolicy` of the Services. Local keeps the address of a client, but works only on nodes that have a pod of the Service.',
        }),
      ),
      allowUnauthenticated: allowUnauthenticatedField(),
    },
    { description: 'Services for remoting clients outside of Kubernetes.' },
  );

export type ExternalSpec = Static<ReturnType<typeof clusterExternalBlock>>;

export const nameServerExternalBlock = () =>
  block(
    {
      brokers: Type.Optional(
        Type.Array(
          block({
            name: Type.String({
              pattern: '^[^=;,\\s]+$',
              expected: 'the name of a broker group',
              maxLength: 127,
              description: 'Name of the broker group.',
            }),
            address: Type.String({
              pattern: '^([^:=;,\\s]+|\\[[0-9a-fA-F:]+\\]):[0-9]{1,5}$',
              expected: 'host:port',
              maxLength: 300,
              description: 'Leads to its master.',
            }),
          }),
          { maxItems: TARGETS_MAX, description: 'The broker groups that outside clients see.' },
        ),
      ),
    },
    {
      description:
        'Opens port 9877, whose routes have other addresses. `external` of a RocketMQCluster sets it and makes the Services.',
    },
  );

const guard = strangersGuard(EXTERNAL_LISTENER);

export const externalRules: readonly Rule[] = [
  {
    path: guard.path,
    cel: guard.condition('self'),
    message: guard.message,
  },
  {
    path: 'spec.external.type',
    cel: "!has(self.external) || self.external.type != 'NodePort' || has(self.external.host)",
    message: 'NodePort needs `host`: a name or an address at which clients reach the nodes',
  },
  {
    path: 'spec.external.sourceRanges',
    cel: "!has(self.external) || self.external.type != 'NodePort' || !has(self.external.sourceRanges)",
    message: 'only a LoadBalancer has source ranges: protect node ports with a firewall',
  },
  {
    path: 'spec.nameServer.external',
    cel: '!has(self.external) || !has(self.nameServer) || !has(self.nameServer.external)',
    message: '`external` of the cluster sets it: remove one of them',
  },
];
