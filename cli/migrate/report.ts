/** The result of a check, for programs and for people. */
import { showLines, table } from '../output.ts';
import { type Finding, type Survey, VERDICTS } from './survey.ts';
import { GUIDE, groupsOf, TOPOLOGIES } from './topology.ts';

export function reportOf(survey: Survey) {
  const { findings } = survey;
  return {
    isBlocked: findings.some(({ verdict }) => verdict === 'blocks'),
    groups: groupsOf(survey).map(({ name, topology, replicas }) => {
      return { name, topology, replicas, guide: `${GUIDE}#${TOPOLOGIES[topology]}` };
    }),
    topics: survey.topics.size,
    consumerGroups: survey.consumerGroups.size,
    findings,
  };
}

export type Report = ReturnType<typeof reportOf>;

export function reportText({ groups, topics, consumerGroups, findings }: Report): string {
  const rows = groups.map((one) => [one.name, one.topology, String(one.replicas), one.guide]);
  return [
    rows.length === 0
      ? `The topology is unknown without -n, -f or the file of a broker. See ${GUIDE}`
      : table(['GROUP', 'TOPOLOGY', 'BROKERS', 'GUIDE'], rows),
    `Topics: ${topics}. Consumer groups: ${consumerGroups}.`,
    ...VERDICTS.toReversed().map((verdict) => sectionOf(verdict, findings)),
  ].join('\n\n');
}

function sectionOf(verdict: Finding['verdict'], findings: readonly Finding[]): string {
  const lines = findings
    .filter((one) => one.verdict === verdict)
    .map(({ subject, text }) => showLines(`  ${subject}: ${text}`));
  return lines.length === 0 ? `Nothing ${verdict}.` : [`What ${verdict}:`, ...lines].join('\n');
}
