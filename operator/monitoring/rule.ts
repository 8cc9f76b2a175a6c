/** Rules of Prometheus: recording rules and alerts. */

/** Precomputes a series, so that dashboards and alerts are cheap and show the same numbers. */
export interface RecordingRule {
  readonly record: `gantry:${string}`;
  readonly expr: string;
}

export interface AlertRule {
  readonly alert: `Gantry${string}`;
  /** Critical: somebody must act now. Warning: somebody must act today. */
  readonly severity: 'critical' | 'warning';
  readonly expr: string;
  readonly for: string;
  /** What is wrong, in one line; `{{ $labels.pod }}` and the like are filled in. */
  readonly summary: string;
  readonly description: string;
  /** What to do, for the page that the alert links to. May use Markdown. */
  readonly action: string;
}

/** The documentation page that says what to do. It has a heading for each alert. */
export const ALERTS_PAGE = 'docs/reference/alerts.md';

export interface RuleGroup {
  readonly name: string;
  readonly rules: readonly (RecordingRule | AlertRule)[];
}

export function formatGroup({ name, rules }: RuleGroup): object {
  return { name, rules: rules.map((rule) => ('alert' in rule ? formatAlert(rule) : rule)) };
}

function formatAlert({ alert, severity, expr, for: holds, summary, description }: AlertRule) {
  const runbook = `${ALERTS_PAGE}#${alert.toLowerCase()}`;
  return {
    alert,
    expr,
    for: holds,
    labels: { severity },
    annotations: { summary, description, runbook },
  };
}
