/** Only in Gantry: what two sites must have in common, so that one can take the place of the other. */
import { type BodyOf, body, listOf, maybe, tableOf, text } from '../codecs/body.ts';

export const siteSetup = body({
  /** All broker groups of the site. `servedGroups` are the groups that have a master at this site. */
  groups: listOf(text),
  servedGroups: listOf(text),
  /** The id of the key that encrypts new passwords. */
  keyId: maybe(text),
  /** The options that the sites must agree on. */
  settings: tableOf(text),
  /** Set by a standby that cannot read the tiered messages. Completes "the standby …". */
  historyFailure: maybe(text),
  version: text,
});
export type SiteSetup = BodyOf<typeof siteSetup>;

export const knownSite = body({ address: text, groups: listOf(text), servedGroups: listOf(text) });
export type KnownSite = BodyOf<typeof knownSite>;

/** Site fields of `REGISTER_BROKER`. A broker with `primaryAddr` registers its topics like a master. */
export type SiteFields = Partial<
  Record<'otherSiteAddr' | 'otherSiteGroups' | 'primaryAddr', string | undefined>
> & { readonly isPrimaryGuessed?: true | undefined };

interface Described {
  readonly setup?: SiteSetup | undefined;
}

/**
 * Differences between the sites that clients may notice after a switchover. They make a drill fail, but
 * do not block a switchover.
 */
export function findSiteDifferences(primary?: Described, standby?: Described): string[] {
  const from = primary?.setup;
  const to = standby?.setup;
  if (from === undefined || to === undefined) return [];
  const found = [...from.settings].flatMap(([name, value]) => {
    const other = to.settings.get(name) ?? value;
    return other === value ? [] : `${name} is ${other} at the standby, and ${value} at the primary`;
  });
  if (to.historyFailure !== undefined) found.push(`the standby ${to.historyFailure}`);
  // The standby may run a newer version, because it is upgraded first.
  if (to.version.localeCompare(from.version, 'en', { numeric: true }) >= 0) return found;
  return [...found, `the standby runs version ${to.version}, and the primary ${from.version}`];
}
