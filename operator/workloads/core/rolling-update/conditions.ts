/** The conditions `AvailabilityRisk` and `Paused`, and `Reconciling` for a rolling update. Pure. */
import {
  annotations,
  type Condition,
  type Gate,
  type StatedCondition,
} from '../../../../manifest/mod.ts';
import type { RollPlan } from './plan.ts';

/** Announces an interruption. The plan deletes no serving pod until the status has this condition. */
export function riskCondition({ outdated }: Pick<RollPlan, 'outdated'>): StatedCondition {
  const type = 'AvailabilityRisk';
  if (outdated.length === 0) {
    const message = 'nothing that is planned interrupts clients';
    return { type, status: 'False', reason: 'None', message };
  }
  const message = `each of these is unavailable while its pod is replaced: ${outdated.join(', ')}. Java clients may need 30 s more to find the new pod`;
  return { type, status: 'True', reason: 'SingleReplica', message };
}

export function isRiskAnnounced(written: readonly Condition[]): boolean {
  return written.some(({ type, status }) => type === 'AvailabilityRisk' && status === 'True');
}

export function pausedCondition(
  { stuck, outdated, gates }: Pick<RollPlan, 'stuck' | 'outdated' | 'gates'>,
  isPaused: boolean,
): StatedCondition {
  const type = 'Paused';
  if (isPaused) {
    const message = `the annotation ${annotations.paused.name} is set`;
    return { type, status: 'True', reason: 'ByAnnotation', message };
  }
  if (stuck !== undefined && outdated.length > 0) {
    return { type, status: 'True', reason: 'RollFailed', message: stuck.message };
  }
  const full = gates.find(({ gate }) => gate === 'DisksHaveRoom');
  if (full !== undefined) {
    return { type, status: 'True', reason: 'DiskTooFull', message: full.message };
  }
  const approval = gates.find(({ gate }) => gate === 'Approved');
  if (approval !== undefined) {
    return { type, status: 'True', reason: 'AwaitsApproval', message: approval.message };
  }
  return { type, status: 'False', reason: 'NotPaused', message: 'changes are made' };
}

/** The names of the blocking gates, for programs. The conditions explain the gates to people. */
export function gateNames({ gates }: Pick<RollPlan, 'gates'>): { readonly gates?: Gate[] } {
  const names = [...new Set(gates.map(({ gate }) => gate))];
  return names.length > 0 ? { gates: names } : {};
}

/** The `Reconciling` condition of a rolling update, if any. `down` says why new pods do not serve. */
export function rollingCondition(
  { outdated, busy, gates }: RollPlan,
  down: readonly string[],
): StatedCondition<'Reconciling'> | undefined {
  if (outdated.length === 0 && busy.size === 0) return undefined;
  const held = gates.map(({ gate, message }) => `${gate} (${message})`).join(', ');
  const parts = [
    ...(outdated.length === 0 ? [] : [`outdated: ${outdated.join(', ')}`]),
    ...(held === '' ? [] : [`held by ${held}`]),
    ...down,
  ];
  const message = parts.length === 0 ? 'the last pod settles' : parts.join('; ');
  return { type: 'Reconciling', status: 'True', reason: 'RollingUpdate', message };
}
