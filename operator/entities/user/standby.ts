/**
 * What a User records in its status at a standby site. Pure.
 *
 * Brokers do not report which password replacement they have carried out. So a request counts as done
 * if the primary was still serving `PENDING_MS` after it. Other requests run when this site takes over.
 */
import { annotations, hashText } from '../../../manifest/mod.ts';
import { timeText } from '../../kube/mod.ts';
import type { ClusterView } from '../core/cluster-view.ts';
import { annotationOf, type EntityStatus, type LiveEntity } from '../core/kind.ts';

/** This must exceed the time to announce a password plus the time to notice a dead site link. */
const PENDING_MS = 30_000;
const POLL_MS = 10_000;

export function noteStandby(
  object: LiveEntity,
  { site }: ClusterView,
  nowMs: number,
): { readonly status?: EntityStatus; readonly requeueAfterMs?: number } {
  if (site === undefined) return {};
  const request = annotationOf(object, annotations.replacePassword.name);
  if (request === undefined) return { status: { wasStandby: true } };
  const hash = hashText(request);
  const noted = object.status?.passwordRequest;
  const pendingSince = noted?.hash === hash ? noted.pendingSince : timeText(nowMs);
  const isCopying = !site.promotion && site.groups?.some(({ role }) => role === 'Standby') === true;
  const servedMs = isCopying ? Date.parse(site.checkedAt) : -Infinity;
  return pendingSince === undefined || servedMs >= Date.parse(pendingSince) + PENDING_MS
    ? { status: { wasStandby: true, passwordRequest: { hash } } }
    : {
        status: { wasStandby: true, passwordRequest: { hash, pendingSince } },
        requeueAfterMs: POLL_MS,
      };
}

/** Returns the current password replacement request, if the other site has carried it out. */
export function findDoneRequest(object: LiveEntity): string | undefined {
  const request = annotationOf(object, annotations.replacePassword.name);
  const { hash, pendingSince } = object.status?.passwordRequest ?? {};
  return pendingSince === undefined && hash === hashText(request ?? '') ? request : undefined;
}
