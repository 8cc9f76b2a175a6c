/** The options about a second site. */
import { addresses, type ConfigOf, flag, integer } from '../../config/mod.ts';

export const siteOptions = {
  otherSiteAddr: addresses({
    fallback: { says: 'none', of: () => [] },
    doc: 'With controllers, where this group is at the other site: the load balancer in front of its `groupListenPort`, or else each of its brokers. Set it at both sites. An option of Gantry.',
  }),
  startAsStandby: flag({
    fallback: false,
    doc: 'Whether a new or restored group begins as the standby. It has no effect once the group has met the other site. An option of Gantry.',
  }),
  otherSiteBytesPerSecond: integer({
    fallback: 0,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    doc: 'The highest rate at which this group copies the log of the other site. 0: no limit. An option of Gantry.',
  }),
  otherSiteInsecure: flag({
    fallback: false,
    doc: 'Allows `otherSiteAddr` without authentication and verified TLS. The log contains all messages and passwords. An option of Gantry.',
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
  if (config.otherSiteAddr.length === 0 && !config.startAsStandby) return [];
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
