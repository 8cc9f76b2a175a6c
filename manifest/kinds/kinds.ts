/**
 * The table of all kinds, each with its schema, rules and unimplemented fields. A manifest is
 * checked against the schema first, and then against the rest. `crds/` is generated from this
 * table.
 */
import type { Static, TSchema } from 'typebox';
import type { Admission } from '../schema/admission.ts';
import { check, type Problem, withDefaults } from '../schema/check.ts';
import { brokenRules, brokenTransitions, unimplementedFields } from '../schema/refusals.ts';
import type {
  LocalTransition,
  Named,
  Rule,
  Runner,
  TransitionRule,
  UnimplementedField,
} from '../schema/rule.ts';
import { brokerSetStatus } from '../status/broker-set.ts';
import { clusterStatus } from '../status/rocketmq-cluster.ts';
import { controllerStatus, nameServerStatus, proxyStatus } from '../status/servers.ts';
import { withAccepted } from '../status/shared.ts';
import {
  consumerGroupStatus,
  tenantStatus,
  topicStatus,
  userStatus,
} from '../status/topic-and-consumer-group.ts';
import { type BrokerSet, brokerSetManifest } from './broker-set.ts';
import {
  brokerSetLocalTransitions,
  brokerSetRules,
  brokerSetTransitions,
  brokerSetUnimplemented,
} from './broker-set-rules.ts';
import { clusterTransitions } from './cluster-transitions.ts';
import {
  consumerGroupManifest,
  consumerGroupRules,
  consumerGroupTransitions,
  consumerGroupUnimplemented,
} from './consumer-group.ts';
import {
  type Controller,
  controllerLocalTransitions,
  controllerManifest,
  controllerRules,
  controllerTransitions,
  controllerUnimplemented,
} from './controller.ts';
import {
  type NameServer,
  nameServerAdmissions,
  nameServerManifest,
  nameServerRules,
  nameServerTransitions,
  nameServerUnimplemented,
} from './name-server.ts';
import {
  type Proxy,
  proxyAdmissions,
  proxyManifest,
  proxyRules,
  proxyTransitions,
  proxyUnimplemented,
} from './proxy.ts';
import {
  clusterAdmissions,
  clusterManifest,
  clusterRules,
  clusterUnimplemented,
} from './rocketmq-cluster.ts';
import { tenantManifest, tenantRules, tenantTransitions } from './tenant.ts';
import { topicManifest, topicRules, topicTransitions } from './topic.ts';
import { userManifest, userRules, userTransitions } from './user.ts';

export interface Kind<Manifest> {
  /** The schema of the whole manifest, without its status. */
  readonly schema: TSchema;
  readonly status: TSchema;
  readonly rules: readonly StatedRule[];
  readonly transitions: readonly StatedRule[];
  readonly admissions: readonly Admission[];
  readonly unimplemented: readonly UnimplementedField[];
  /** Adds defaults and checks the schema. */
  readonly read: (written: unknown) => Read<Manifest>;
  /** Returns the violated rules, and the fields that are not implemented yet. */
  readonly refusals: (manifest: Manifest, runner: Runner) => readonly Problem[];
  /** Returns the rules that forbid `runner` (by default the operator) to change `before` to `now`. */
  readonly forbidden: (now: Manifest, before: Manifest, runner?: Runner) => readonly Problem[];
}

/** A rule for any spec, with the parts that a CRD needs. */
export interface StatedRule extends Pick<Rule<never>, 'path' | 'cel' | 'at' | 'stated'> {
  readonly message: unknown;
  /** The rule reads `oldSelf`, and also runs when the object is created. */
  readonly optionalOldSelf?: true;
}

export type Read<Manifest> =
  { readonly manifest: Manifest } | { readonly problems: readonly Problem[] };

interface Parts<Schema, Spec> {
  readonly schema: Schema;
  readonly status: TSchema;
  readonly rules: readonly Rule<Spec>[];
  readonly transitions: readonly TransitionRule<Spec>[];
  readonly admissions?: readonly Admission[];
  readonly localTransitions?: readonly LocalTransition<Spec>[];
  readonly unimplemented: readonly UnimplementedField[];
}

function kind<Schema extends TSchema & { static?: Named<unknown> }, Spec>({
  schema,
  status,
  rules,
  transitions,
  admissions = [],
  localTransitions = [],
  unimplemented,
}: Parts<Schema, Spec>): Kind<Static<Schema> & Named<Spec>> {
  type Manifest = Static<Schema> & Named<Spec>;
  return {
    schema,
    status: withAccepted(status),
    rules,
    transitions,
    admissions,
    unimplemented,
    read: (written) => {
      const manifest = withDefaults(schema, written);
      const problems = check(schema, manifest);
      return problems.length > 0 ? { problems } : { manifest: manifest as Manifest };
    },
    refusals: (manifest, runner) => [
      ...brokenRules(rules, manifest),
      ...unimplementedFields(unimplemented, manifest, { schema, runner }),
    ],
    forbidden: (now, before, runner) => {
      const local = runner === 'gantry up' ? localTransitions : [];
      return brokenTransitions([...transitions, ...local], now, before);
    },
  };
}

export const kinds = {
  RocketMQCluster: kind({
    schema: clusterManifest,
    status: clusterStatus,
    rules: clusterRules,
    transitions: clusterTransitions,
    admissions: clusterAdmissions,
    unimplemented: clusterUnimplemented,
  }),
  NameServer: kind({
    schema: nameServerManifest,
    status: nameServerStatus,
    rules: nameServerRules,
    transitions: nameServerTransitions,
    admissions: nameServerAdmissions,
    unimplemented: nameServerUnimplemented,
  }),
  Controller: kind({
    schema: controllerManifest,
    status: controllerStatus,
    rules: controllerRules,
    transitions: controllerTransitions,
    localTransitions: controllerLocalTransitions,
    unimplemented: controllerUnimplemented,
  }),
  BrokerSet: kind({
    schema: brokerSetManifest,
    status: brokerSetStatus,
    rules: brokerSetRules,
    transitions: brokerSetTransitions,
    localTransitions: brokerSetLocalTransitions,
    unimplemented: brokerSetUnimplemented,
  }),
  Proxy: kind({
    schema: proxyManifest,
    status: proxyStatus,
    rules: proxyRules,
    transitions: proxyTransitions,
    admissions: proxyAdmissions,
    unimplemented: proxyUnimplemented,
  }),
  Topic: kind({
    schema: topicManifest,
    status: topicStatus,
    rules: topicRules,
    transitions: topicTransitions,
    unimplemented: [],
  }),
  ConsumerGroup: kind({
    schema: consumerGroupManifest,
    status: consumerGroupStatus,
    rules: consumerGroupRules,
    transitions: consumerGroupTransitions,
    unimplemented: consumerGroupUnimplemented,
  }),
  User: kind({
    schema: userManifest,
    status: userStatus,
    rules: userRules,
    transitions: userTransitions,
    unimplemented: [],
  }),
  Tenant: kind({
    schema: tenantManifest,
    status: tenantStatus,
    rules: tenantRules,
    transitions: tenantTransitions,
    unimplemented: [],
  }),
};

export type KindName = keyof typeof kinds;

/** The kinds that run as processes. */
export type ComponentManifest = NameServer | Controller | BrokerSet | Proxy;

/** Returns the rules that forbid the change under `gantry up`. Both manifests must have defaults. */
export function forbiddenChanges(
  now: ComponentManifest,
  before: ComponentManifest,
): readonly Problem[] {
  if (now.kind !== before.kind) return [];
  const { forbidden } = kinds[now.kind] as Kind<ComponentManifest>;
  return forbidden(now, before, 'gantry up');
}
