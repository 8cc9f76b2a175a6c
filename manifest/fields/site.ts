/**
 * `site` pairs two clusters of the same name in different Kubernetes clusters or namespaces (ADR 66).
 */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { dnsLabel, integer, listMap, quantity } from '../schema/scalars.ts';
import { secretName } from './bucket.ts';
import { hostTemplate, TARGETS_MAX } from './external.ts';

const otherSite = () =>
  block(
    {
      name: dnsLabel({ description: 'Its `site.name`.' }),
      namespace: Type.Optional(
        dnsLabel({ description: 'Its namespace, if that differs from this one.' }),
      ),
      host: Type.Optional(
        hostTemplate(
          'Its `external.host`; `{name}` stands for a broker group. Left out, it is in this Kubernetes.',
        ),
      ),
      ports: Type.Optional(
        listMap(
          block({
            name: dnsLabel({ description: 'A broker group.' }),
            port: integer(1, 65_535, { description: 'Its port.' }),
          }),
          ['name'],
          {
            maxItems: TARGETS_MAX,
            description: 'With `host`: its `external.ports`. Other groups have 10911.',
          },
        ),
      ),
    },
    { description: 'How to reach the other site.' },
  );

const linkFields = () => ({
  name: dnsLabel({ description: 'The name of this site, such as `east`.' }),
  other: otherSite(),
  bytesPerSecond: Type.Optional(
    quantity({
      description: 'The highest rate at which each group copies while this site is the standby.',
    }),
  ),
});

export const clusterSiteBlock = () =>
  block(
    {
      ...linkFields(),
      primary: dnsLabel({
        description:
          'The site that should be the primary. By itself it only says how a new cluster begins.',
      }),
      generation: Type.Optional(
        integer(0, 1_000_000, {
          description:
            "For a switchover, set the standby's `primary` to its own name, and this to its `status.site.generation`. Each number works once, so an old manifest changes nothing.",
        }),
      ),
      secretName: secretName(
        'A Secret that is the same at both sites. It has the `password` of the servers and, if the operator issues the certificates, the authority in `ca.crt` and `ca.key`.',
      ),
    },
    {
      description:
        'A second site: a cluster of the same name. One is the primary, and the other copies it.',
    },
  );

export const setSiteBlock = () =>
  block(
    {
      ...linkFields(),
      startAsStandby: Type.Boolean({
        default: false,
        description: 'Whether this site began as the standby. A switchover does not change it.',
      }),
    },
    { description: 'Its groups have a second site. `site` of a RocketMQCluster sets it.' },
  );

export type SiteSpec = Static<ReturnType<typeof clusterSiteBlock>>;
export type SetSiteSpec = Static<ReturnType<typeof setSiteBlock>>;
