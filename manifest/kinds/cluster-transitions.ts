/**
 * Rules that refuse a change of a RocketMQCluster if one of its components would refuse that change.
 * The user thus gets the error at once from the API server, and not later from the operator.
 *
 * The cluster has no defaults for its components, so each rule supplies the defaults. The rules are
 * attached to the object's root, because they read the status. They are skipped while an invalid spec
 * stalls the cluster: that spec may differ from the components, and the user must be able to revert it.
 */

import type { TransitionRule } from '../schema/rule.ts';
import { celIsDledger } from './broker-set-rules.ts';
import { siteTransitions } from './cluster-site.ts';

/** A component before and after a change, as CEL expressions. */
interface CelChange {
  readonly now: CelBlock;
  readonly before: CelBlock;
}

interface CelBlock {
  readonly has: (field: string) => string;
  /** The value of a field, or `fallback` if it is left out. */
  readonly value: (field: string, fallback: string) => string;
}

interface ComponentRule {
  readonly field: string;
  readonly cel: (change: CelChange) => string;
  /** An exception to the rule. It must not read `before`, so that CEL needs no costly nested loop. */
  readonly unless?: (change: CelChange) => string;
  readonly message: string;
}

const IS_STALLED =
  "has(oldSelf.status) && has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(one, one.type == 'Stalled' && one.reason == 'InvalidSpec')";

const HAD_CONTROLLERS = [
  'has(oldSelf.spec.controller)',
  `oldSelf.spec.brokerSets.exists(set, has(set.replicas) && set.replicas > 1 && !${celIsDledger('set')})`,
  someEntry("entry.kind == 'Controller'"),
].join(' || ');

const groupPrefixRule: ComponentRule = {
  field: 'groupPrefix',
  cel: ({ now, before }) =>
    `${now.has('groupPrefix')} ? (${before.has('groupPrefix')} ? set.groupPrefix == old.groupPrefix : ${isSetName('set.groupPrefix')}) : (!${before.has('groupPrefix')} || ${isSetName('old.groupPrefix')})`,
  message: 'it cannot change',
};

const electionRule: ComponentRule = {
  field: 'election',
  cel: () => `${celIsDledger('set')} == ${celIsDledger('old')}`,
  message: 'it cannot change',
};

const dledgerReplicasRule: ComponentRule = {
  field: 'replicas',
  cel: ({ now, before }) =>
    `!${celIsDledger('old')} || ${now.value('replicas', '1')} == ${before.value('replicas', '1')}`,
  message: 'it cannot change with `election: DLedger`',
};

export const clusterTransitions: readonly TransitionRule[] = [
  ...siteTransitions,
  ...storageRules(false).map((rule) => ofServers(rule, 'nameServer')),
  ...storageRules().map((rule) => ofServers(rule, 'controller')),
  ...[...storageRules(), groupPrefixRule, electionRule, dledgerReplicasRule].map(ofBrokerSets),
];

/** The rules of `storageTransitions`. */
function storageRules(canMigrate = true): ComponentRule[] {
  return [
    {
      field: 'storage.ephemeral',
      cel: ({ now, before }) =>
        `${now.has('storage.ephemeral')} == ${before.has('storage.ephemeral')}`,
      message: 'a volume cannot become ephemeral, nor the other way round',
    },
    storageClassRule(canMigrate),
  ];
}

function storageClassRule(canMigrate: boolean): ComponentRule {
  const field = 'storage.storageClassName';
  // A space stands for "no class", because the empty string is a valid class name.
  const classOf = (block: CelBlock): string => block.value(field, "' '");
  const migrates = ({ now }: CelChange): string =>
    `${now.value('storage.migrate', 'false')} && ${now.has(field)}`;
  const advice = canMigrate ? ': name the new class and set `storage.migrate: true`' : '';
  return {
    field,
    cel: ({ now, before }) => `${classOf(now)} == ${classOf(before)}`,
    ...(canMigrate && { unless: migrates }),
    message: `it cannot change without moving the data${advice}`,
  };
}

/** Applies a rule to name servers or controllers. Controllers may exist without `spec.controller`. */
function ofServers(rule: ComponentRule, block: 'nameServer' | 'controller'): TransitionRule {
  const change = {
    now: celBlock('self.spec', block),
    before: celBlock('oldSelf.spec', block),
  };
  const isNew = block === 'controller' ? `!(${HAD_CONTROLLERS})` : undefined;
  return {
    path: `spec.${block}.${rule.field}`,
    at: 'root',
    cel: anyOf(rule.cel(change), rule.unless?.(change), isNew, IS_STALLED),
    message: rule.message,
  };
}

/** Applies a rule to all broker sets. `path` cannot name a list entry, so `message` names the field. */
function ofBrokerSets(rule: ComponentRule): TransitionRule {
  const change = {
    now: celBlock('set'),
    before: celBlock('old'),
  };
  const ofSet = `oldSelf.spec.brokerSets.all(old, old.name != set.name || (${rule.cel(change)}))`;
  return {
    path: 'spec.brokerSets',
    at: 'root',
    cel: anyOf(`self.spec.brokerSets.all(set, ${anyOf(ofSet, rule.unless?.(change))})`, IS_STALLED),
    message: `in a set, \`${rule.field}\` was changed, but ${rule.message}`,
  };
}

/** Builds CEL accessors for the fields below `base` and `steps`. Any level may be missing. */
function celBlock(base: string, ...steps: readonly string[]): CelBlock {
  const stepsTo = (field: string): string[] => [base, ...steps, ...field.split('.')];
  const has = (field: string): string => `${stepsTo(field).join('.?')}.hasValue()`;
  // With `orValue`, the API server would not know the value's size, and refuse the rule as too costly.
  return {
    has,
    value: (field, fallback) => `(${has(field)} ? ${stepsTo(field).join('.')} : ${fallback})`,
  };
}

function anyOf(...conditions: readonly (string | undefined)[]): string {
  return conditions.filter((one) => one !== undefined).join(' || ');
}

function someEntry(condition: string): string {
  return `has(oldSelf.status) && has(oldSelf.status.components) && oldSelf.status.components.exists(entry, ${condition})`;
}

/** A CEL test that `text` is `<cluster>-<set>`. Concatenating the names would cost too much in CEL. */
function isSetName(text: string): string {
  const length = 'size(self.metadata.name)';
  return `(size(${text}) == ${length} + 1 + size(set.name) && ${text}.endsWith('-' + set.name) && ${text}.substring(0, ${length}) == self.metadata.name)`;
}
