/** The options about a second site. */
import { addresses, type ConfigOf, flag, integer, text } from '../../../runtime/config/mod.ts';

export const siteOptions = {
  siteName: text({
    fallback: '',
    pattern: /^[\w.-]{0,63}$/,
    expected: 'at most 63 letters, digits, dots, dashes and underscores',
    doc: 'The name of this site in a cluster with two sites, such as `east`. All brokers of a site have the same name, and no other copy of the cluster has it. Empty: there is one site. An option of Gantry.',
  }),
  otherSiteAddr: addresses({
    live: true,
    fallback: { says: 'none', of: () => [] },
    doc: 'With controllers, where this group is at the other site: the load balancer in front of its `groupListenPort`, or else each of its brokers. Set it at both sites. An option of Gantry.',
  }),
  startAsStandby: flag({
    live: true,
    fallback: false,
    doc: 'Whether a new or restored group begins as the standby. It has no effect once the group has met the other site. An option of Gantry.',
  }),
  otherSiteBytesPerSecond: integer({
    live: true,
    fallback: 0,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    doc: 'The highest rate at which this group copies the log of the other site. 0: no limit. An option of Gantry.',
  }),
  siteGroupRemoved: flag({
    live: true,
    fallback: false,
    doc: 'Tells the operator of the other site that this group is drained and about to be removed. The broker only shows it. An option of Gantry.',
  }),
  otherSiteInsecure: flag({
    fallback: false,
    doc: 'Allows a second site without authentication and verified TLS. The log contains all messages and passwords. An option of Gantry.',
  }),
} as const;

const SECURE = {
  authenticationEnabled: true,
  useTLS: true,
  'tls.client.authServer': true,
  'tls.client.fallback': false,
};

type Checked = ConfigOf<typeof siteOptions> &
  Readonly<Record<keyof typeof SECURE | 'enableControllerMode', boolean>>;

export function checkSite(config: Checked): string[] {
  if (config.siteName === '') {
    const isNeeded = config.otherSiteAddr.length > 0 || config.startAsStandby;
    return isNeeded ? ['siteName is empty; expected a name such as east for a second site'] : [];
  }
  if (!config.enableControllerMode) {
    return ['enableControllerMode is false; expected true for a group with a second site'];
  }
  if (config.otherSiteInsecure) return [];
  return Object.entries(SECURE)
    .filter(([name, value]) => config[name as keyof typeof SECURE] !== value)
    .map(
      ([name, value]) =>
        `${name} is ${!value}; expected ${value} for a second site, or otherSiteInsecure=true`,
    );
}
