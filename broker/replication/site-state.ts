/** What a broker remembers about two sites, and what it tells its replicas about them. */

import { generationOf } from '../../protocol/bodies/mod.ts';
import { ConfigError } from '../../runtime/config/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { Prepared } from './comparison/log-fit.ts';
import type { ReplicaState } from './state/replica-state.ts';

/** Stays true on a standby even if the site options are removed. */
export function hasTwoSites(config: BrokerConfig, { epochs, saved }: ReplicaState): boolean {
  if (config.siteName !== '') return true;
  return (saved.generation ?? 0) > Math.max(0, generationOf(epochs.last?.epoch ?? 0));
}

/** Resets the generation if the disk was copied from the other site, or the pairing has ended. */
export function claimStore(config: BrokerConfig, state: ReplicaState): void {
  const { generation, siteName: stored } = state.saved;
  const siteName = config.siteName || (hasTwoSites(config, state) ? stored : undefined);
  if (siteName === stored) return;
  if (stored === undefined) return state.note({ siteName });
  if (siteName !== undefined && generation !== undefined && !config.startAsStandby) {
    const message = `found "${siteName}", expected "${stored}" as in the store, or startAsStandby=true for a copy of that store`;
    throw new ConfigError('broker', [{ place: 'siteName', message }]);
  }
  // Forget the copied group size, or a smaller site's controllers would wait for too many brokers.
  if (siteName !== undefined) state.note({ groupSize: undefined });
  state.note({ siteName, generation: undefined, missed: undefined, otherSiteName: undefined });
}

/** A standby's brokers share which messages their site missed, so that elections do not erase this. */
export function describeMissed({ saved: { missed } }: ReplicaState): Prepared {
  const { bytes, fromMs, untilMs } = missed ?? {};
  return { missedBytes: bytes, missedFromMs: fromMs, missedUntilMs: untilMs };
}

/** `answer` comes from the elected broker of the same site. */
export function adoptMissed(state: ReplicaState, answer: Prepared): void {
  const { missedBytes: bytes, missedFromMs: fromMs = 0, missedUntilMs: untilMs = 0 } = answer;
  if (bytes !== undefined) state.note({ missed: { fromMs, untilMs, bytes } });
}
