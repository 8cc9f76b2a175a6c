/** Starts and ends the canary of a consumer group. */
import { type CanaryRule, groupAttribute } from '../../protocol/bodies/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import { AdminError } from '../admin-error.ts';
import { type ClusterSelection, lookUpMasters } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import {
  CANARY_TIMEOUT_SECONDS,
  canaryAttributesOf,
  canaryRemovalOf,
  findCanaryProblem,
} from './canary-rule.ts';
import { updateGroup } from './changes.ts';
import { requireGroup } from './configs.ts';

export interface CanaryStart extends ClusterSelection {
  /** An SQL92 expression that selects the messages for the canary. */
  readonly messages: string;
  /** A consumer belongs to the canary if its client id contains this text. */
  readonly consumers: string;
  readonly timeoutSeconds?: number | undefined;
}

export interface CanaryPreview extends ClusterSelection {
  readonly group: string;
  /** Null to end the canary. */
  readonly rule: CanaryRule | null;
  /** The broker groups that will be changed. Empty if there is no canary to end. */
  readonly brokers: readonly string[];
  /** An undefined value removes the attribute. */
  readonly attributes: Readonly<Record<string, string | undefined>>;
}

/** Throws if any master would refuse the rule. The new rule replaces the rule of a running canary. */
export async function previewCanaryStart(
  connection: Connection,
  group: string,
  { cluster, messages, consumers, timeoutSeconds = CANARY_TIMEOUT_SECONDS }: CanaryStart,
): Promise<CanaryPreview> {
  const rule = { messages, consumers, timeoutSeconds };
  const cannot = `Cannot start a canary in group "${group}"`;
  const problem = findCanaryProblem(rule);
  if (problem !== undefined) throw new Failure('InvalidParameter', `${cannot}: ${problem}`);
  const masters = await lookUpMasters(connection, { cluster });
  const onMasters = await requireGroup(masters, group, 'start a canary in');
  if (onMasters.some(({ config }) => groupAttribute(config, 'lite.bind.topic') !== undefined)) {
    throw new AdminError('CanaryUnsupported', `${cannot}: the group consumes lite topics`);
  }
  const lacking = await masters.askAll(async ({ address, brokerName }) =>
    (await masters.inspector.groups.findCanaryState(address, group)) ? [] : [brokerName],
  );
  const names = lacking.flat();
  if (names.length > 0) {
    const message = `${cannot}: RocketMQ has no canaries, and such a broker is the master of ${names.join(', ')}`;
    throw new AdminError('CanaryUnsupported', message, { names });
  }
  const brokers = masters.all.map(({ brokerName }) => brokerName);
  return { group, cluster, rule, brokers, attributes: canaryAttributesOf(rule) };
}

export async function previewCanaryEnd(
  connection: Connection,
  group: string,
  { cluster }: ClusterSelection = {},
): Promise<CanaryPreview> {
  const masters = await lookUpMasters(connection, { cluster });
  const onMasters = await requireGroup(masters, group, 'end the canary of');
  const removals = onMasters.map(({ master: { brokerName }, config }) => {
    return { brokerName, names: Object.keys(canaryRemovalOf(config?.attributes.keys() ?? [])) };
  });
  return {
    group,
    cluster,
    rule: null,
    brokers: removals.filter(({ names }) => names.length > 0).map((one) => one.brokerName),
    attributes: canaryRemovalOf(removals.flatMap(({ names }) => names)),
  };
}

export async function applyCanaryChange(
  connection: Connection,
  { group, cluster, brokers, attributes }: CanaryPreview,
): Promise<void> {
  if (brokers.length > 0) await updateGroup(connection, group, { cluster, attributes });
}
