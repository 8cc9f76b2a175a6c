/** `Controller`: the quorum that elects the master of each broker group. */

import Type, { type Static } from 'typebox';
import { authBlock, authRule } from '../fields/access.ts';
import { imageFields, versionRule } from '../fields/image.ts';
import { manifestOf } from '../fields/metadata.ts';
import { recoveryBlock } from '../fields/operations.ts';
import { spreadBlock } from '../fields/placement.ts';
import { overridesBlock, podBlock, probesBlock } from '../fields/pod.ts';
import {
  configField,
  overrideRules,
  type ReservedKeys,
  reservedRule,
} from '../fields/role-config.ts';
import {
  NO_TOKENS,
  operatorOnly,
  storageTransitions,
  unimplementedInEveryRole,
} from '../fields/shared-rules.ts';
import { storageBlock } from '../fields/storage.ts';
import { telemetryBlocks, telemetrySecrets } from '../fields/telemetry.ts';
import { serverTlsBlock, serverTlsRules } from '../fields/tls.ts';
import { block } from '../schema/block.ts';
import type { LocalTransition, Rule, TransitionRule, UnimplementedField } from '../schema/rule.ts';
import { duration, oneOf, parseDurationMs } from '../schema/scalars.ts';

export const controllerSpec = block({
  ...imageFields,
  replicas: Type.Integer({ enum: [1, 3, 5], default: 3, description: 'Members of the quorum.' }),
  storage: storageBlock('5Gi'),
  electionTimeout: duration({
    default: '500ms',
    description: 'Silence of the leading controller before another one takes over.',
  }),
  heartbeatTimeout: duration({
    default: '1200ms',
    description:
      'Silence of a master before another one is elected. For the BrokerSets that refer to these controllers by name, unless their `config` says otherwise.',
  }),
  profile: oneOf(['Standard', 'Fast'], {
    default: 'Standard',
    description:
      'Fast halves both time-outs, for nodes and networks that never pause. A change restarts the brokers.',
  }),
  config: configField(),
  tls: serverTlsBlock(),
  auth: authBlock(),
  telemetry: telemetryBlocks.Controller,
  spread: spreadBlock('the controllers'),
  recovery: recoveryBlock(),
  probes: probesBlock(),
  pod: podBlock(30),
  overrides: overridesBlock(),
});

export type ControllerSpec = Static<typeof controllerSpec>;

export const controllerManifest = manifestOf('Controller', controllerSpec);

export type Controller = Static<typeof controllerManifest>;

/** Keys of controller.conf that the operator renders itself. */
export const reservedControllerKeys: ReservedKeys = {
  bindAddress: 'the pod decides it',
  managementPort: 'it is always 8090',
  controllerType: 'there is one kind of quorum',
  controllerDLegerGroup: 'the name of the object decides it',
  controllerDLegerPeers: 'use `replicas`',
  controllerDLegerSelfId: 'the pod decides it',
  jraftGroupId: 'the name of the object decides it',
  jraftServerId: 'the pod decides it',
  jraftInitConf: 'use `replicas`',
  controllerStorePath: 'it is on the volume of the pod',
  configStorePath: 'it is on the volume of the pod',
  rocketmqHome: 'it is on the volume of the pod',
  enableElectUncleanMaster: 'use `uncleanElection` of the BrokerSet',
};

export function timeoutsOf({ electionTimeout, heartbeatTimeout, profile }: ControllerSpec) {
  const scaled = (text: string): number =>
    Math.ceil(parseDurationMs(text) / (profile === 'Fast' ? 2 : 1));
  return { electionMs: scaled(electionTimeout), heartbeatMs: scaled(heartbeatTimeout) };
}

export const controllerRules: readonly Rule<ControllerSpec>[] = [
  {
    path: 'spec.heartbeatTimeout',
    cel: "!has(self.heartbeatTimeout) || duration(self.heartbeatTimeout) >= duration('400ms') && duration(self.heartbeatTimeout) <= duration('10m')",
    message: 'expected a time from 400ms to 10m',
  },
  ...Object.entries(reservedControllerKeys).map(([key, why]) => reservedRule(key, why)),
  ...overrideRules,
  versionRule,
  ...serverTlsRules,
  authRule,
];

export const controllerTransitions: readonly TransitionRule<ControllerSpec>[] =
  storageTransitions();

export const controllerLocalTransitions: readonly LocalTransition<ControllerSpec>[] = [
  {
    path: 'spec.replicas',
    cel: 'self.replicas == oldSelf.replicas',
    message: (now, before) =>
      `${before.spec.replicas} controllers cannot become ${now.spec.replicas} here: they have to join or leave one after another; leave it at ${before.spec.replicas}`,
  },
];

export const controllerUnimplemented: readonly UnimplementedField[] = [
  ...operatorOnly('moves volumes', 'storage.migrate'),
  NO_TOKENS,
  ...telemetrySecrets,
  ...unimplementedInEveryRole,
];
