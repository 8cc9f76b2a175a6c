/** Makes the page that alerts link to, from the tables of alerts. */
import {
  type AlertRule,
  alertsIn,
  clusterRules,
  operatorRules,
  type RuleGroup,
} from '../operator/monitoring/mod.ts';
import { page } from './reference.ts';

const LABEL = /\{\{ \$labels\.(\w+) \}\}/g;
const VALUE = /\{\{ \$value[^}]*\}\}/g;

export function alertsPage(): string {
  return page('Alerts', [
    'What each alert means, and what to do. The annotation `runbook_url` of an alert leads to its section here. You can [change or switch off each alert](../guides/alerts.md).',
    ...section('A cluster', clusterRules({ namespace: '', name: '' })),
    ...section('The operator', operatorRules),
  ]);
}

function section(heading: string, groups: readonly RuleGroup[]): readonly string[] {
  return [
    '',
    `## ${heading}`,
    ...alertsIn(groups).flatMap(({ alert, severity, summary, description, action, ...timing }) => [
      '',
      `### ${alert}`,
      '',
      `${severity === 'critical' ? 'Critical: act now' : 'Warning: act today'}. ${plain(summary)}`,
      '',
      plain(description),
      '',
      action,
      '',
      defaultsOf(timing),
    ]),
  ];
}

function defaultsOf({ for: holds, threshold }: Pick<AlertRule, 'for' | 'threshold'>): string {
  if (threshold === undefined) return `Default: \`for: ${holds}\`.`;
  const { value, unit, of } = threshold;
  const meaning = unit === 'count' ? `the number of ${of}` : `${of}, in ${unit}`;
  return `Defaults: \`for: ${holds}\`, \`threshold: ${value}\` (${meaning}).`;
}

/** Placeholders of Prometheus as words: the name of the label, or N. */
function plain(text: string): string {
  return text
    .replaceAll(LABEL, (_all, label: string) => `*${label.replaceAll('_', ' ')}*`)
    .replaceAll(VALUE, '*N*');
}
