/**
 * Steps that wait for a person's approval. Each step has a unique name, so an old approval annotation
 * cannot approve a later step. Pure.
 */
import { annotations } from '../../../manifest/mod.ts';
import type { KubeObject } from '../../kube/mod.ts';
import { listedNames } from './gates.ts';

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
