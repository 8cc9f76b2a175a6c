/**
 * The two ways to make the site of a connection the primary. Each group changes by itself, and clients
 * work with groups at both sites. So after a failure, the same operation finishes the rest.
 */
import { generationOf } from '../../protocol/bodies/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { AdminError } from '../admin-error.ts';
import type { Connection } from '../connection.ts';
import { readSiteGroups, type SiteGroup } from './site-groups.ts';

const WAIT = { maxMs: 30_000, checkMs: 50 };

/** Loses nothing, and begins only if all groups are ready. Resolves with the groups that have moved. */
export async function switchOver(connection: Connection): Promise<string[]> {
  const groups = await readPassiveGroups(connection);
  const steps = groups.map((group) => ({ group, from: findWriter(group) }));
  // After the primary has stepped down, the switchover only needs to be finished or cancelled.
  const isUnderWay = ({ elected }: SiteGroup): boolean =>
    elected?.peerAddress !== undefined && elected.peer?.isPrimary === false;
  requireNone(
    'switch over',
    groups.filter((it) => it.obstacles.length > 0 && !isUnderWay(it)),
  );
  const { site } = connection.direct;
  await whenAllEnd(steps.map(async ({ from }) => from && site.stepDown(...from)));
  await waitForPrimary(connection, groups);
  return groups.map(({ brokerName }) => brokerName);
}

/** The groups that a promotion would change. Each says up to when it is complete. */
export async function previewPromotion(connection: Connection): Promise<SiteGroup[]> {
  const groups = await readPassiveGroups(connection);
  const ready = groups.filter(({ elected }) => elected !== undefined);
  if (ready.length === 0) requireNone('promote this site', groups);
  return ready;
}

/** A group without an elected broker does not hold the others up, but makes this fail in the end. */
export async function applyPromotion(connection: Connection, preview: readonly SiteGroup[]) {
  const { site } = connection.direct;
  await whenAllEnd(
    preview.map(async ({ elected: it }) => it && site.promote(it.address, it.generation)),
  );
  await waitForPrimary(connection, preview);
  requireNone('promote all groups', await readPassiveGroups(connection));
}

async function readPassiveGroups(connection: Connection): Promise<SiteGroup[]> {
  const groups = await readSiteGroups(connection);
  if (groups.every(({ role }) => role === 'single')) requireNone('change sites', groups);
  return groups.filter(({ role }) => role !== 'primary' && role !== 'single');
}

/** The address and generation of the other site, if it writes or is about to. */
function findWriter({ elected }: SiteGroup): [string, number] | undefined {
  if (elected?.peerAddress === undefined || elected.peer === undefined) return undefined;
  const generation = generationOf(elected.peer.epoch);
  return generation < elected.generation ? [elected.peerAddress, generation] : undefined;
}

async function waitForPrimary(connection: Connection, groups: readonly SiteGroup[]): Promise<void> {
  const { clock } = connection.runtime;
  const untilMs = clock.monotonicMs() + WAIT.maxMs;
  connection.onProgress('Waiting until this site takes messages');
  for (let left = groups; left.length > 0; await sleep(clock, WAIT.checkMs)) {
    if (clock.monotonicMs() >= untilMs) requireNone(`finish within ${WAIT.maxMs} ms`, left);
    const now = await readSiteGroups(connection);
    left = left
      .map((group) => now.find(({ brokerName }) => brokerName === group.brokerName) ?? group)
      .filter(({ role }) => role !== 'primary');
  }
}

async function whenAllEnd(changes: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(changes);
  await Promise.all(changes);
}

function requireNone(what: string, groups: readonly SiteGroup[]): void {
  if (groups.length === 0) return;
  const reasons = groups.map(
    ({ brokerName, obstacles }) => `${brokerName}: ${obstacles.join('; ')}`,
  );
  throw new AdminError('SiteRefused', `Cannot ${what}: ${reasons.join('. ')}`);
}
