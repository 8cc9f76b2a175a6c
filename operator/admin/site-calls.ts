/** The part of `ClusterAccess` about a second site. It uses the operations of `gantry admin site`. */
import {
  AdminError,
  applyPromotion,
  judgeSite,
  readSiteGroups,
  type SiteConnection,
  switchOver,
} from '../../admin/mod.ts';
import { ask, changeMany, type Poll } from './call-results.ts';
import type { ClusterAccess, SiteBrokers } from './cluster-access.ts';

export function siteCalls(parts: Pick<SiteConnection, 'direct' | 'runtime'>, poll: Poll) {
  const to = (brokers: SiteBrokers): SiteConnection => {
    const routes = Array.from(brokers, ([brokerName, all]) => {
      return [brokerName, { brokerName, cluster: '', addresses: new Map(all.entries()) }] as const;
    });
    return {
      ...parts,
      nameServers: [],
      onProgress: () => undefined,
      knownBrokers: () => ({ clusters: new Map(), brokers: new Map(routes) }),
    };
  };
  return {
    siteOfBroker: (address, signal) =>
      poll(address, signal, async (limits) => {
        const status = await parts.direct.site.findStatus(address, limits);
        return status === undefined ? 'none' : { ...status, ...judgeSite(status) };
      }),
    siteGroups: async (brokers, signal) => {
      const answer = await ask(signal, () => readSiteGroups(to(brokers)).catch(refusalOf));
      return Array.isArray(answer) ? answer : undefined;
    },
    switchOver: (brokers, signal) =>
      changeMany(signal, () => switchOver(to(brokers)).then(succeed, refusalOf)),
    promote: (brokers, shown, signal) =>
      changeMany(signal, () => applyPromotion(to(brokers), shown).then(succeed, refusalOf)),
  } satisfies Partial<ClusterAccess>;
}

const succeed = () => 'done' as const;

function refusalOf(error: unknown) {
  if (error instanceof AdminError) return { refused: error.message };
  throw error;
}
