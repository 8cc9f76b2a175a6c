/** What a person has to do about the two sites, for the condition `NeedsAction`. Pure. */
import type { SiteStatus } from '../../../manifest/mod.ts';

/** A switchover is expected to finish or fail within this time. */
const MIXED_MS_MAX = 30_000;

export const LOST_ADVICE =
  'Run `gantry admin site resend` or `discard` with the name servers of the site that keeps them';

const TWO_PRIMARIES_ADVICE =
  'Each has messages that the other lacks. Keep producers away from one site, and let consumers read what it has. Then delete its cluster and claims, and create it again with `site.primary` naming the other site';

export function neededActions(status: SiteStatus | undefined): string[] {
  if (status === undefined) return [];
  const { checkedAt, lostMessages, message, mixedSince = checkedAt, promotion, role } = status;
  const { twoPrimaries } = status;
  const staysMixed = Date.parse(checkedAt) - Date.parse(mixedSince) >= MIXED_MS_MAX;
  const isStuck = role === 'Waiting' ? promotion !== undefined : staysMixed && !twoPrimaries;
  return [
    isStuck && `${message}: see status.site`,
    twoPrimaries && `${twoPrimaries}. ${TWO_PRIMARIES_ADVICE}`,
    lostMessages && `this site keeps ${lostMessages} lost messages. ${LOST_ADVICE}`,
  ].filter((one) => typeof one === 'string');
}
