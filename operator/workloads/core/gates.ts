/**
 * Gates: named conditions that a disruptive step waits for. The status lists every gate that blocks
 * the step and what the gate waits for. A person may skip a gate by its name.
 */
import { annotations, type Gate, gates } from '../../../manifest/mod.ts';
import type { KubeObject } from '../../kube/mod.ts';

export interface HeldGate {
  readonly gate: Gate;
  readonly message: string;
}

export function pauseGates(isPaused: boolean): HeldGate[] {
  if (!isPaused) return [];
  return [{ gate: 'NotPaused', message: `the annotation ${annotations.paused.name} is set` }];
}

export function skippedGates(
  written: Readonly<Record<string, string>> | undefined,
): ReadonlySet<Gate> {
  const names = [...listedNames(written?.[annotations.skipGates.name])];
  return new Set(names.filter((name): name is Gate => Object.hasOwn(gates, name)));
}

export function listedNames(text: string | undefined): ReadonlySet<string> {
  return new Set((text ?? '').split(',').map((name) => name.trim()));
}

// Steps that wait for a person's approval. Each step has a unique name, so an old approval annotation
// cannot approve a later step.

export type Approver = Pick<KubeObject['metadata'], 'annotations' | 'name' | 'namespace'>;

export function isApproved(step: string, { annotations: own }: Approver): boolean {
  return listedNames(own?.[annotations.approve.name]).has(step);
}

export function approvalCommand(
  step: string,
  { name, namespace }: Approver,
  kind = 'BrokerSet',
): string {
  const value = `${annotations.approve.name}=${step}`;
  // Other operators have kinds such as Topic and Proxy too.
  const resource = kind === 'BrokerSet' ? 'brokerset' : `${kind.toLowerCase()}.gantrymq.io`;
  return `\`kubectl annotate ${resource} ${name} -n ${namespace} --overwrite ${value}\``;
}
