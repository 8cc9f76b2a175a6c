/**
 * Steps that wait for a person's approval. Each step has a unique name, so an old approval annotation
 * cannot approve a later step. Pure.
 */
import { annotations, type Metadata } from '../../manifest/mod.ts';
import { listedNames } from '../workload/gates.ts';

export type Approver = Pick<Metadata, 'annotations' | 'name' | 'namespace'>;

export function isApproved(step: string, { annotations: own }: Approver): boolean {
  return listedNames(own[annotations.approve.name]).has(step);
}

export function approvalCommand(step: string, { name, namespace }: Approver): string {
  const value = `${annotations.approve.name}=${step}`;
  return `\`kubectl annotate brokerset ${name} -n ${namespace} --overwrite ${value}\``;
}
