/**
 * `NameServer`: the routing service. Its instances are independent; brokers register with all of
 * them.
 */
import Type, { type Static } from 'typebox';
import { authBlock, authRule } from '../fields/access.ts';
import { nameServerExternalBlock } from '../fields/external.ts';
import { imageFields, versionRule } from '../fields/image.ts';
import { manifestOf } from '../fields/metadata.ts';
import { recoveryBlock } from '../fields/operations.ts';
import { spreadBlock } from '../fields/placement.ts';
import { overridesBlock, podBlock, probesBlock } from '../fields/pod.ts';
import {
  allowUnauthenticatedField,
  listenerGuards,
  nameServerListener,
} from '../fields/published.ts';
import {
  configField,
  overrideRules,
  type ReservedKeys,
  reservedRule,
} from '../fields/role-config.ts';
import { serviceBlock } from '../fields/service.ts';
import { NO_TOKENS, storageTransitions, unimplementedInEveryRole } from '../fields/shared-rules.ts';
import { storageBlock } from '../fields/storage.ts';
import { serverTlsBlock, serverTlsRules } from '../fields/tls.ts';
import { block } from '../schema/block.ts';
import type { Rule, TransitionRule, UnimplementedField } from '../schema/rule.ts';
import { integer } from '../schema/scalars.ts';

export const nameServerSpec = block({
  ...imageFields,
  replicas: integer(1, 9, { default: 2, description: 'Number of name servers.' }),
  storage: storageBlock('1Gi'),
  service: serviceBlock(),
  allowUnauthenticated: allowUnauthenticatedField(),
  external: Type.Optional(nameServerExternalBlock()),
  config: configField(),
  tls: serverTlsBlock(),
  auth: authBlock(),
  spread: spreadBlock('the name servers'),
  recovery: recoveryBlock(),
  probes: probesBlock(),
  pod: podBlock(30),
  overrides: overridesBlock(),
});

export type NameServerSpec = Static<typeof nameServerSpec>;

export const nameServerManifest = manifestOf('NameServer', nameServerSpec);

export type NameServer = Static<typeof nameServerManifest>;

/** Keys of namesrv.conf that the operator renders itself. */
export const reservedNameServerKeys: ReservedKeys = {
  bindAddress: 'the pod decides it',
  listenPort: 'it is always 9876',
  externalListenPort: 'use `external`',
  externalBrokerAddresses: 'use `external`',
  managementPort: 'it is always 8090',
  kvConfigPath: 'it is on the volume of the pod',
  configStorePath: 'it is on the volume of the pod',
  rocketmqHome: 'it is on the volume of the pod',
  enableControllerInNamesrv: 'controllers are a component of their own',
};

export const nameServerRules: readonly Rule<NameServerSpec>[] = [
  ...Object.entries(reservedNameServerKeys).map(([key, why]) => reservedRule(key, why)),
  ...overrideRules,
  versionRule,
  ...serverTlsRules,
  authRule,
];

export const nameServerAdmissions = listenerGuards(nameServerListener());

export const nameServerTransitions: readonly TransitionRule<NameServerSpec>[] =
  storageTransitions(false);

export const nameServerUnimplemented: readonly UnimplementedField[] = [
  {
    path: 'spec.storage.migrate',
    reason: 'name servers do not copy from each other, so their key-value settings would be lost',
    remedy: 'leave it out',
  },
  NO_TOKENS,
  ...unimplementedInEveryRole,
];
