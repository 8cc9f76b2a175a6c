/**
 * Finds out why cert-manager does not issue a Certificate. The condition `Ready` stays true while the
 * last certificate is valid. `Issuing` shows a refusal. Only the CertificateRequest shows a pending
 * request.
 */
import { type Context, type KubeObject, keyOf, resources } from '../../kube/mod.ts';
import { type AddOnCondition, currentConditions, wordsOf } from '../../workloads/core/add-ons.ts';
import type { Stalled } from '../plan.ts';

/** A Certificate or a CertificateRequest. */
interface Live extends KubeObject {
  readonly status?: { readonly revision?: number; readonly conditions?: readonly AddOnCondition[] };
}

interface Issuance {
  readonly problem?: Stalled;
  readonly waiting?: string;
}

/** The cluster stays ready if a renewal takes less than this time. */
const ISSUING_MS_MAX = 600_000;

export async function readIssuance(
  key: { readonly namespace: string; readonly name: string },
  context: Context,
): Promise<Issuance> {
  const live = await context.client.find<Live>(resources.certificates, key);
  if (live === undefined) return {};
  const refused = findCondition(live, 'Issuing', 'False');
  if (refused !== undefined) return failed(key.name, wordsOf(refused));
  // Do not use `findCondition`: cert-manager does not update a true `Issuing` when the spec changes.
  const issuing = live.status?.conditions?.find(is('Issuing', 'True'));
  const sinceMs = Date.parse(issuing?.lastTransitionTime ?? '');
  if (issuing !== undefined && context.clock.wallMs() - sinceMs > ISSUING_MS_MAX) {
    return failed(key.name, await explain(live, issuing, context));
  }
  const unready = findCondition(live, 'Ready', 'False');
  if (unready === undefined) return {};
  return { waiting: `${notIssued(key.name)}: ${await explain(live, unready, context)}` };
}

export function notIssued(name: string): string {
  return `cert-manager has not issued Certificate ${name} yet`;
}

function findCondition(live: Live, type: string, status: string): AddOnCondition | undefined {
  return currentConditions(live, live.status?.conditions).find(is(type, status));
}

function is(type: string, status: string): (one: AddOnCondition) => boolean {
  return (one) => one.type === type && one.status === status;
}

function failed(name: string, why: string): Issuance {
  const message = `cert-manager cannot issue Certificate ${name}: ${why}`;
  return { problem: { reason: 'InvalidSecret', message } };
}

async function explain(certificate: Live, own: AddOnCondition, context: Context): Promise<string> {
  const request = await findRequest(certificate, context);
  if (request === undefined) {
    return `${wordsOf(own)}. If this lasts, \`kubectl describe certificaterequest\` says why`;
  }
  const pending = findCondition(request, 'Ready', 'False');
  if (pending !== undefined) return wordsOf(pending);
  const awaited = findCondition(request, 'Approved', 'True') ? 'its issuer' : 'approval';
  return `CertificateRequest ${request.metadata.name} waits for ${awaited}`;
}

function findRequest(certificate: Live, { client }: Context): Promise<Live | undefined> {
  const name = `${certificate.metadata.name}-${(certificate.status?.revision ?? 0) + 1}`;
  return client.find<Live>(resources.certificateRequests, { ...keyOf(certificate), name });
}
