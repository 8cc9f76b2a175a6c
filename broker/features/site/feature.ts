/** A second site: a standby that copies the log of the primary, and can take its place. */

import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openUsers } from '../../security/users/feature.ts';
import { openDelays } from '../../send/delays/feature.ts';
import { openTimers } from '../../send/timers/feature.ts';
import { openTransactions } from '../../send/transactions/feature.ts';
import { openTier } from '../tier/feature.ts';
import { HistoryCheck } from './history-check.ts';
import { lostHandlers, lostInfo } from './lost/lost-handlers.ts';
import type { Site } from './site.ts';
import { observeSite } from './site-gauges.ts';
import { siteHandlers } from './site-handlers.ts';
import { Surroundings } from './surroundings.ts';

export function openSite(kernel: Kernel): Feature {
  const { features, metrics, site } = kernel;
  if (site !== undefined) connect(kernel, site);
  observeSite(metrics, site);
  const parts = {
    ...kernel,
    ...features.require(openDelays),
    ...features.require(openTimers),
    ...features.require(openTransactions),
    site,
    isFromBroker: features.require(openUsers).isFromBroker,
  };
  return {
    handlers: { ...siteHandlers(parts), ...lostHandlers(parts) },
    info: () => lostInfo(site),
    routeFields: () => site?.surroundings?.fields,
  };
}

function connect(kernel: Kernel, site: Site): void {
  const { config, features, options, registration } = kernel;
  const { catalog, tiering } = features.require(openTier);
  const { userSharing } = features.require(openUsers);
  const { probeBucket, readHistory } = tiering;
  site.lost.start({ catalog, readHistory });
  tiering.alsoNeedKeys(() => site.lost.keyIds);
  site.surroundings = new Surroundings({
    ...kernel,
    version: options.version,
    site,
    history: new HistoryCheck({ ...kernel, catalog, probeBucket, readHistory }),
    knownGroups: () => (config.authenticationEnabled ? userSharing.groups.names() : []),
    // If the other site is the primary, `refresh` registers all topics, so that their routes lead
    // there. Otherwise `askForMaster` registers only the changed fields, because registering many
    // topics would delay a switchover.
    onFields: ({ primaryAddr }) =>
      primaryAddr === undefined ? registration.askForMaster() : registration.refresh(),
  });
}
