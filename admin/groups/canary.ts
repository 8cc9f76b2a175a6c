/** Starts, shows and ends the canary of a consumer group. */
import { type CanaryRule, groupAttribute } from '../../protocol/bodies/mod.ts';
import { Failure, requireGroupName } from '../../protocol/mod.ts';
import { AdminError } from '../admin-error.ts';
import { askMasters, deadlineAfter, type Gap } from '../brokers/answering-masters.ts';
import { lookUpMasters, withMasters } from '../brokers/masters.ts';
import { type ClusterSelection, requireBrokers } from '../brokers/selection.ts';
import type { Connection } from '../connection.ts';
import { type Finding, findingOf } from '../findings/finding.ts';
import { canaryWarningsOf } from '../verdicts/canary-rules.ts';
import { type VerdictKind, verdictTexts } from '../verdicts/texts.ts';
import {
  CANARY_TIMEOUT_SECONDS,
  canaryAttributesOf,
  canaryRemovalOf,
  findCanaryProblem,
} from './canary-rule.ts';
import { type Canary, readCanaryOn, sumCanary } from './canary-state.ts';
import { updateGroup } from './changes.ts';
import { groupNotFound, requireGroup } from './configs.ts';

const ANSWER_MS = 3000;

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
  /** The broker groups that are changed. Empty if there is no canary to end. */
  readonly brokers: readonly string[];
  /** An undefined value removes the attribute. */
  readonly attributes: Readonly<Record<string, string | undefined>>;
}

export interface CanaryStatus {
  readonly group: string;
  /** Null if the group has no canary, and has caught up after the last one. */
  readonly canary: Canary | null;
  readonly warnings: readonly Finding<VerdictKind>[];
  /** The broker groups that did not answer. All figures are without them. */
  readonly gaps: readonly Gap[];
}

/** Throws if any master would refuse the rule. The rule replaces that of a running canary. */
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
    const message = `${cannot}: RocketMQ and older versions of Gantry have no canaries, and such a broker is the master of ${names.join(', ')}`;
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

/** Throws if all masters answer and none has the group. */
export async function readCanary(
  connection: Connection,
  group: string,
  { cluster }: ClusterSelection = {},
): Promise<CanaryStatus> {
  requireGroupName(group);
  const brokers = await requireBrokers(connection, { cluster });
  using deadline = deadlineAfter(connection.runtime.clock, ANSWER_MS);
  const { answers, gaps } = await askMasters(brokers, deadline.attempt, async (master) => {
    const { config } = await connection.inspector.groups.entry(master.address, group);
    return { master, config, canary: await readCanaryOn(connection, master, group, config) };
  });
  if (gaps.length === 0 && answers.every(({ config }) => config === undefined)) {
    const masters = answers.map(({ master }) => master);
    throw await groupNotFound(withMasters(connection, masters), group, 'show the canary of');
  }
  const canary = sumCanary(answers.map((answer) => answer.canary));
  const warnings = canaryWarningsOf(canary).map(({ kind, facts }) =>
    findingOf(verdictTexts, kind, { type: 'group', name: group }, { ...facts, group }),
  );
  return { group, canary: canary ?? null, warnings, gaps };
}
