/** Rules of Prometheus: recording rules and alerts. */

/** Precomputes a series, so that dashboards and alerts are cheap and show the same numbers. */
export interface RecordingRule {
  readonly record: `gantry:${string}`;
  readonly expr: string;
}

/** Stands for the alert's threshold in its `expr`. */
export const THRESHOLD = '$threshold';

/** A number that users may change. It is whole, because Helm's `--set` reads only whole numbers. */
export interface Threshold {
  readonly value: number;
  readonly unit: 'percent' | 'days' | 'hours' | 'seconds' | 'milliseconds' | 'MiB' | 'count';
  /** What is measured, as in "the age of the oldest message". */
  readonly of: string;
}

export interface AlertRule {
  readonly alert: `Gantry${string}`;
  /** Critical: somebody must act now. Warning: somebody must act today. */
  readonly severity: 'critical' | 'warning' | 'info';
  readonly expr: string;
  /** Texts must not repeat the value, or that of `for`, because users may change both. */
  readonly threshold?: Threshold;
  readonly for: string;
  /** What is wrong, in one line; `{{ $labels.pod }}` and the like are filled in. */
  readonly summary: string;
  readonly description: string;
  /** What to do, for the page that the alert links to. May use Markdown. */
  readonly action: string;
}

/** The documentation page that says what to do. It has a heading for each alert. */
export const ALERTS_PAGE = 'docs/reference/alerts.md';

/** That page as `make docs ARGS=--serve` shows it. The documentation has no public address. */
export const LOCAL_RUNBOOK_URL = 'http://127.0.0.1:4173/docs/reference/alerts.html';

export interface RuleGroup {
  readonly name: string;
  readonly rules: readonly (RecordingRule | AlertRule)[];
}

export function alertsIn(groups: readonly RuleGroup[]): AlertRule[] {
  return groups.flatMap(({ rules }) => rules).filter((rule) => 'alert' in rule);
}

export function queryOf(rule: RecordingRule | AlertRule): string {
  const threshold = 'alert' in rule ? rule.threshold : undefined;
  return threshold === undefined
    ? rule.expr
    : rule.expr.replaceAll(THRESHOLD, String(threshold.value));
}

/** `runbookUrl` is the address of `ALERTS_PAGE`. */
export function formatGroups(groups: readonly RuleGroup[], runbookUrl = LOCAL_RUNBOOK_URL) {
  return groups.map(({ name, rules }) => ({
    name,
    rules: rules.map((rule) => ('alert' in rule ? formatAlert(rule, runbookUrl) : rule)),
  }));
}

function formatAlert(rule: AlertRule, runbookUrl: string) {
  const { alert, severity, for: holds, summary, description } = rule;
  const anchor = `#${alert.toLowerCase()}`;
  return {
    alert,
    expr: queryOf(rule),
    for: holds,
    labels: { severity },
    annotations: {
      summary,
      description,
      runbook: `${ALERTS_PAGE}${anchor}`,
      runbook_url: `${runbookUrl}${anchor}`,
    },
  };
}
