/** `gantry admin group canary status`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { canaryColumns } from '../../../admin/operations/mod.ts';
import { CONSUMER_VERSIONS } from '../../../protocol/bodies/mod.ts';
import { jsonText, rowsText, table } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { verdictText } from './description.ts';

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
    rowsText('table', rules, canaryColumns),
    table(['VERSION', 'MEMBERS', 'DELIVERED'], versions),
    ...progress,
    ...(members.length === 0 ? [] : [rowsText('table', members, memberColumns)]),
  ];
}
