/** The messages that a former primary keeps (ADR 67) would go with their group. Pure. */
import type { BrokerSite, Found } from '../../admin/mod.ts';
import { LOST_ADVICE } from '../../site/needed-actions.ts';
import type { ObservedGroup } from '../observed.ts';

export function lostAt(site: Found<BrokerSite>): number {
  return typeof site === 'object' ? (site.lostMessages ?? 0) : 0;
}

/** Says who is known to keep some. */
export function findLost({ brokers, peerLostMessages }: ObservedGroup): string | undefined {
  const keeper = [...brokers, { name: 'the other site', lostMessages: peerLostMessages }].find(
    ({ lostMessages = 0 }) => lostMessages > 0,
  );
  return keeper && `${keeper.name} keeps ${keeper.lostMessages} lost messages. ${LOST_ADVICE}`;
}

/** The name of a broker that does not say whether it keeps any. */
export function findSilentBroker({ brokers }: ObservedGroup): string | undefined {
  return brokers.find(({ lostMessages }) => lostMessages === undefined)?.name;
}
