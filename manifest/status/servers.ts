/** The statuses of name servers, controllers and proxies. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { listMap } from '../schema/scalars.ts';
import {
  conditionList,
  count,
  heldGates,
  observedGeneration,
  phase,
  renderedBy,
  replicaFields,
  serverFields,
  text,
  versionFields,
} from './shared.ts';

// The status of a `NameServer`.

export const nameServerStatus = block({
  observedGeneration: observedGeneration(),
  phase: phase(),
  conditions: conditionList(),
  gates: heldGates(),
  ...replicaFields,
  addresses: Type.Optional(
    Type.Array(Type.String({ maxLength: 300 }), {
      maxItems: 9,
      description: 'Where each can be reached, as host:port.',
    }),
  ),
  ...versionFields,
  ...serverFields,
});

export type NameServerStatus = Static<typeof nameServerStatus>;

// The status of a `Controller` and of a `Proxy`.

const member = block({
  pod: Type.String({ maxLength: 253, description: 'Name of the pod.' }),
  peerId: text('Its name in the quorum.'),
  voter: Type.Optional(Type.Boolean({ description: 'Whether it has a vote.' })),
  matchIndexLagged: Type.Optional(Type.Boolean({ description: 'Whether it is behind.' })),
  ready: Type.Boolean({ description: 'Whether the pod is ready.' }),
});

export const controllerStatus = block({
  observedGeneration: observedGeneration(),
  phase: phase(),
  conditions: conditionList(),
  gates: heldGates(),
  ...replicaFields,
  ...versionFields,
  ...serverFields,
  leader: text('Pod that leads.'),
  term: count('Term of the quorum.'),
  members: Type.Optional(
    listMap(member, ['pod'], { maxItems: 9, description: 'Members of the quorum.' }),
  ),
});

export type ControllerStatus = Static<typeof controllerStatus>;

export const proxyStatus = block({
  observedGeneration: observedGeneration(),
  phase: phase(),
  conditions: conditionList(),
  ...replicaFields,
  ...versionFields,
  renderedBy: renderedBy(),
  endpoints: Type.Optional(
    listMap(
      block({
        name: Type.String({ maxLength: 64, description: 'Which listener.' }),
        internal: text('Address inside of the cluster.', 1024),
        external: text('Address outside of it.', 1024),
      }),
      ['name'],
      { maxItems: 4, description: 'Where clients connect.' },
    ),
  ),
});

export type ProxyStatus = Static<typeof proxyStatus>;
