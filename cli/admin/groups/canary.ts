/** `gantry admin group canary start|status|end`. */
import * as admin from '../../../admin/mod.ts';
import { type CanaryRule, CONSUMER_VERSIONS } from '../../../protocol/bodies/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { type Columns, jsonText, rowsText, table } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { verdictText } from './description.ts';

export interface StartOptions extends Omit<admin.CanaryStart, 'timeoutSeconds'> {
  readonly timeout?: number | undefined;
}

const PHASES: Readonly<Record<admin.CanaryPhase, string>> = {
  running: 'running',
  waiting: 'waiting for the canary',
  handedBack: 'handed back to stable',
  ending: 'ending: catching up',
};

const topicColumns: Columns<admin.Canary['topics'][number]> = {
  TOPIC: ({ topic }) => topic,
  PHASE: ({ phase }) => PHASES[phase],
  'STABLE LAG': ({ lag }) => String(lag.stable),
  'CANARY LAG': ({ lag }) => String(lag.canary),
};

const memberColumns: Columns<admin.Canary['members'][number]> = {
  MEMBER: ({ clientId }) => clientId,
  VERSION: ({ version }) => version,
};

const ruleColumns: Columns<{ readonly brokers: string; readonly rule: CanaryRule | null }> = {
  BROKERS: ({ brokers }) => brokers,
  MESSAGES: ({ rule }) => rule?.messages ?? '-',
  CONSUMERS: ({ rule }) => rule?.consumers ?? '-',
  TIMEOUT: ({ rule }) => (rule === null ? '-' : `${rule.timeoutSeconds} s`),
};

export async function startCanary(
  invocation: Invocation,
  group: string,
  { timeout: timeoutSeconds, ...options }: StartOptions,
): Promise<void> {
  const { brokers, rule } = await change(invocation, (it) =>
    admin.previewCanaryStart(it, group, { ...options, timeoutSeconds }),
  );
  const text = rowsText('table', [{ brokers: brokers.join(', '), rule }], ruleColumns);
  invocation.print(invocation.form === 'json' ? jsonText({ group, brokers, rule }) : text);
}

export async function endCanary(
  invocation: Invocation,
  group: string,
  selection: admin.ClusterSelection,
): Promise<void> {
  const { brokers } = await change(invocation, (it) =>
    admin.previewCanaryEnd(it, group, selection),
  );
  const text =
    brokers.length === 0
      ? `${group} has no canary`
      : `The canary of ${group} has ended on ${brokers.join(', ')}: all members share all messages`;
  invocation.print(invocation.form === 'json' ? jsonText({ group, brokers }) : showText(text));
}

export async function showCanary(
  invocation: Invocation,
  group: string,
  selection: admin.ClusterSelection,
): Promise<void> {
  const status = await withConnection(invocation, (it) => admin.readCanary(it, group, selection));
  if (invocation.form === 'json') {
    invocation.print(jsonText(status));
    return;
  }
  const { canary, gaps, warnings } = status;
  const none = `${group} has no canary${gaps.length === 0 ? '' : ' on the brokers that answer'}`;
  const sections = canary === null ? [none] : sectionsOf(group, canary);
  invocation.print([...sections, ...warnings.map(verdictText)].join('\n\n'));
  for (const { brokerName, error } of gaps) {
    invocation.note(`The status is without ${brokerName}: ${error}`);
  }
}

function change(
  invocation: Invocation,
  previewOf: (connection: admin.Connection) => Promise<admin.CanaryPreview>,
): Promise<admin.CanaryPreview> {
  return withConnection(invocation, async (it) => {
    const preview = await previewOf(it);
    await admin.applyCanaryChange(it, preview);
    return preview;
  });
}

function sectionsOf(group: string, canary: admin.Canary): string[] {
  const { brokers, delivered, members, rule, topics } = canary;
  const progress = topics.length === 0 ? [] : [rowsText('table', topics, topicColumns)];
  if (rule === null) return [`The canary of ${group} has ended`, ...progress];
  const sameRules = Map.groupBy(brokers, (one) => JSON.stringify(one.rule)).values();
  const rules = Array.from(sameRules, (same) => ({
    brokers: same.map(({ brokerName }) => brokerName).join(', '),
    rule: same[0]?.rule ?? null,
  }));
  const versions = CONSUMER_VERSIONS.map((version) => [
    version,
    String(members.filter((member) => member.version === version).length),
    String(delivered[version]),
  ]);
  return [
    rowsText('table', rules, ruleColumns),
    table(['VERSION', 'MEMBERS', 'DELIVERED'], versions),
    ...progress,
    ...(members.length === 0 ? [] : [rowsText('table', members, memberColumns)]),
  ];
}
