/** Derives a site's state and lag, for metrics and findings, from the status of its elected broker. */
import type { SiteStatus } from './site.ts';

/** `waiting`: as far as this site knows, neither site takes messages. `conflict`: both sites do. */
export type SiteState = 'primary' | 'standby' | 'waiting' | 'conflict';

export function siteStateOf({ own, peer, peerAddress }: SiteStatus): SiteState {
  const isOtherServing = peerAddress === undefined ? undefined : peer?.isServing;
  if (own.isServing) return isOtherServing ? 'conflict' : 'primary';
  return own.isPrimary || isOtherServing === false ? 'waiting' : 'standby';
}

/** How far the standby's copy is behind. Uses the primary's clock if the primary is reachable. */
export function findStandbyLagMs({ own, peer, peerAddress }: SiteStatus): number | undefined {
  const untilMs = (own.isPrimary ? peer : own)?.completeUntilMs;
  const { nowMs } = own.isPrimary || peerAddress === undefined ? own : (peer ?? own);
  return untilMs === undefined ? undefined : Math.max(0, nowMs - untilMs);
}
