/** The status of a `RocketMQCluster`, which sums up its components. */

import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { listMap, oneOf, time } from '../schema/scalars.ts';
import { backupSummary } from './backup.ts';
import {
  conditionList,
  count,
  observedGeneration,
  phase,
  rotation,
  text,
  volumeFloor,
} from './shared.ts';
import { siteStatus } from './site.ts';

/** The name in `endpoints` of the name servers' address for outside clients. */
export const EXTERNAL_ENDPOINT = 'nameserver-external';

const COMPONENTS_MAX = 128;

const component = block({
  kind: oneOf(['NameServer', 'Controller', 'BrokerSet', 'Proxy'], { description: 'Its kind.' }),
  name: Type.String({ maxLength: 63, description: 'Its name.' }),
  ready: Type.Boolean({ description: 'Whether it is ready with its current spec.' }),
  reason: text('Why it is not.', 64),
  message: text('Why it is not, for a person.', 1024),
  volumeFloor: volumeFloor(),
});

export const clusterStatus = block({
  observedGeneration: observedGeneration(),
  phase: phase(),
  conditions: conditionList(),
  components: Type.Optional(
    listMap(component, ['kind', 'name'], {
      maxItems: COMPONENTS_MAX,
      description: 'Each component.',
    }),
  ),
  groups: count('Broker groups that the sets are to have.'),
  readyGroups: count('Broker groups that take messages.'),
  version: text('Version that every component runs, except those that name another one.'),
  upgrade: Type.Optional(
    block(
      {
        from: text('Version that all components had.'),
        to: Type.String({ maxLength: 253, description: 'Version that they are given.' }),
        step: Type.String({ maxLength: 128, description: 'Component that is being upgraded.' }),
      },
      { description: 'Components are being upgraded, in their order.' },
    ),
  ),
  tls: Type.Optional(
    block(
      {
        mode: oneOf(['Permissive', 'Enforcing'], {
          description: 'The mode that the components have been given.',
        }),
        caBundle: text('The ConfigMap whose `ca.crt` clients should trust.'),
        expiresAt: Type.Optional(
          time({ description: 'When the certificate of the servers, or its authority, expires.' }),
        ),
        rotation: rotation('The authority is being replaced.'),
      },
      { description: 'Present while the components have TLS.' },
    ),
  ),
  auth: Type.Optional(
    block(
      {
        mode: oneOf(['LogOnly', 'Enforcing'], {
          description: 'The mode that the components have been given.',
        }),
        adminSecretName: text('The Secret with the first administrator.'),
        rotation: rotation('The password of the servers is being replaced.'),
      },
      { description: 'Present while the components check requests.' },
    ),
  ),
  dashboard: Type.Optional(
    block(
      {
        ready: Type.Boolean({ description: 'Whether it runs as the spec says.' }),
        message: text('Why it does not, for a person.', 1024),
        url: text('Its public address, or else that of its Service.', 1024),
        serviceName: text('Its Service.'),
        adminSecretName: text('The Secret with the `password` of the account `admin`.'),
      },
      { description: 'The web dashboard. No condition of the cluster depends on it.' },
    ),
  ),
  backup: backupSummary(),
  site: Type.Optional(siteStatus),
  endpoints: Type.Optional(
    listMap(
      block({
        name: Type.String({ maxLength: 64, description: 'What it is.' }),
        address: Type.String({ maxLength: 1024, description: 'Where clients connect.' }),
      }),
      ['name'],
      { maxItems: 16, description: 'Where clients connect.' },
    ),
  ),
});

export type ClusterStatus = Static<typeof clusterStatus>;
