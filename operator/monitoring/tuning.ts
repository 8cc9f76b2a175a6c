/**
 * Applies `spec.monitoring.alerts` to the rules of a cluster. A setting that cannot be used is reported,
 * and all others still apply. Pure. The chart does the same for the operator's alerts, in `_alerts.tpl`.
 */

import type { AlertTuning, AlertTunings } from '../../manifest/mod.ts';
import { findNearest } from '../../runtime/mod.ts';
import { type AlertRule, alertsIn, type RuleGroup, type Threshold } from './rule.ts';
import { clusterRules, operatorRules } from './tables.ts';

/** Leaves out a group whose alerts are all off. */
export function tuneGroups(groups: readonly RuleGroup[], tunings: AlertTunings = {}): RuleGroup[] {
  return groups
    .map(({ name, rules }) => ({
      name,
      rules: rules.flatMap((rule): RuleGroup['rules'] =>
        'alert' in rule ? tuneAlert(rule, tunings[rule.alert]) : [rule],
      ),
    }))
    .filter(({ rules }) => rules.length > 0);
}

/** One line for each setting that `tuneGroups` cannot use. */
export function unusedTunings(tunings: AlertTunings = {}): string[] {
  return Object.entries(tunings).flatMap(([name, { threshold }]) => {
    const path = `spec.monitoring.alerts.${name}`;
    const alerts = alertsIn(clusterRules({ namespace: '', name: '' }));
    const rule = alerts.find(({ alert }) => alert === name);
    if (rule === undefined) return [`${path}: ${whyUnknown(name, alerts)}`];
    const problem = threshold === undefined ? undefined : whyUnfit(threshold, rule.threshold);
    return problem === undefined ? [] : [`${path}.threshold: ${problem}`];
  });
}

export function highestValueOf({ unit }: Threshold): number | undefined {
  return unit === 'percent' ? 100 : undefined;
}

function tuneAlert(rule: AlertRule, tuning: AlertTuning = {}): AlertRule[] {
  if (tuning.enabled === false) return [];
  const { severity = rule.severity, for: holds = rule.for, threshold: value } = tuning;
  const { threshold } = rule;
  const isFit = value !== undefined && whyUnfit(value, threshold) === undefined;
  const own = isFit && threshold && { threshold: { ...threshold, value } };
  return [{ ...rule, severity, for: holds, ...own }];
}

function whyUnknown(name: string, alerts: readonly AlertRule[]): string {
  if (alertsIn(operatorRules).some(({ alert }) => alert === name)) {
    return "this alert belongs to the operator: set it in the value `monitoring.alerts` of the operator's chart";
  }
  const names = alerts.map(({ alert }) => alert);
  const nearest = findNearest(name, names) ?? findNearest(`Gantry${name}`, names);
  return `there is no such alert${nearest === undefined ? '' : `; did you mean ${nearest}?`}`;
}

function whyUnfit(value: number, threshold: Threshold | undefined): string | undefined {
  if (threshold === undefined) return 'this alert has no threshold';
  const highest = highestValueOf(threshold) ?? Infinity;
  return value > highest ? `it is ${value} ${threshold.unit}, limit is ${highest}` : undefined;
}
