/** Brings two simulated sites into the situation of each alert about them, and records one site. */
import { serversOf } from '../../cluster/running-cluster.ts';
import { type Site } from '../../cluster/spec.ts';
import { metricsPageOf } from '../../fakes/metrics-page.ts';
import type { SitePair } from '../../fakes/site-pair.ts';
import { startSites } from '../../fakes/site-pair.ts';
import { Recording } from './recording.ts';
import { CLUSTER } from './scraped-cluster.ts';

/** The state that has settled after `change` is recorded as if it lasted. */
async function record(site: Site, change: (pair: SitePair) => unknown, west: string[] = []) {
  const pair = await startSites({ west });
  await pair.send('east-a');
  await change(pair);
  await pair.simulation.run(6000);
  const servers = {
    broker: pair.server(`${site}-a`).running.broker,
    controller: serversOf(pair, 'controller', site)[0]?.running.controller,
  };
  const targets = Object.entries(servers).map(([component, server]) => ({
    labels: { ...CLUSTER, component, pod: `${component}-0` },
    page: server && metricsPageOf(server.registry),
  }));
  const recording = new Recording();
  for (let minute = 0; minute < 35; minute++) recording.scrape(targets);
  return recording;
}

function cutLink({ simulation }: SitePair): Promise<unknown> {
  simulation.network.partition('east-a', 'west-a');
  return simulation.run(60_000);
}

function restartWithout(site: Site, host: string) {
  return record(site, (pair) => {
    pair.server(host).kill();
    pair.startBroker(site, 'a');
  });
}

export const healthyStandby = () => record('west', () => undefined);

/** What happens, and all alerts that fire. */
export const siteSituations: readonly (readonly [string, () => Promise<Recording>, string[]])[] = [
  ['a healthy standby', healthyStandby, []],
  ['a former primary', () => record('east', (pair) => pair.switchTo('west')), []],
  ['a primary with a dead link', () => record('east', cutLink), ['GantryStandbyBehind']],
  ['a standby with a dead link', () => record('west', cutLink), ['GantryStandbyBehind']],
  [
    'a standby that elects nobody',
    () => restartWithout('west', 'west-controller0'),
    ['GantryNoControllerLeader', 'GantryStandbyBehind'],
  ],
  [
    'a primary that restarts alone',
    () => restartWithout('east', 'west-a'),
    ['GantryPrimaryWaiting', 'GantryStandbyBehind'],
  ],
  [
    'two sites that began as the primary',
    () => record('east', () => undefined, ['startAsStandby=false']),
    ['GantryStandbyBehind', 'GantryTwoPrimaries'],
  ],
];
