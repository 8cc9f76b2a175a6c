/** The present servers open what each release has stored. */
import { describe, expect, test } from 'vitest';
import type { Controller } from '../../controller/mod.ts';
import { readText } from '../../runtime/mod.ts';
import { brokerProgram, controllerProgram } from '../simulation/clusters/servers.ts';
import { GroupClient } from '../simulation/life/group-client.ts';
import { type Host, Simulation } from '../simulation/mod.ts';
import { unpack } from '../stores/archive.ts';
import {
  contentsOf,
  hasController,
  RELEASES,
  type Release,
  SETTINGS,
  WAIT_MS,
} from './contents.ts';

const ELECTED = ['enableControllerMode=true', 'controllerAddr=n0:9878'];
const START_MS = 15_000;

/** A host with the fixture below `/data`, whose clock shows the time at which the fixture was made. */
function hostWith(simulation: Simulation, name: string, release: Release): Host {
  const host = simulation.host(name);
  const { clock, disk } = host.boot();
  unpack(disk, `${import.meta.dirname}/fixtures/${release}.tar.zst`, '/data');
  host.wallClock.offsetMs = Number(readText(disk, '/data/made')) - clock.wallMs();
  host.kill();
  return host;
}

describe.each(RELEASES)('release %s', (release) => {
  test.each(['stopped', 'killed'])('the store of a %s broker opens whole', async (kind) => {
    const simulation = new Simulation(1);
    const broker = hostWith(simulation, 'broker', release);
    const hosts = [broker];
    const settings = [
      ...Object.entries(SETTINGS).map(([name, value]) => `${name}=${value}`),
      'brokerName=broker-a',
      `storePathRootDir=/data/${kind}/store`,
    ];
    if (kind === 'stopped' && hasController(release)) {
      hosts.push(await startController(simulation, release));
      settings.push(...ELECTED);
    }
    broker.start(brokerProgram(broker, settings));
    await simulation.run(START_MS);

    const client = new GroupClient(simulation.host('client').boot(), () => ['broker:10911']);
    for (const { check } of contentsOf(release)) {
      if (check === undefined) continue;
      await expect(simulation.settle(check(client))).resolves.toBeUndefined();
    }
    for (const host of hosts) host.pause(WAIT_MS);
    await simulation.run(WAIT_MS + START_MS);
    for (const { checkLater } of contentsOf(release)) {
      if (checkLater === undefined) continue;
      await expect(simulation.settle(checkLater(client), 120_000)).resolves.toBeUndefined();
    }
  });
});

/** Also checks that the controller knows the group before a broker has spoken. */
async function startController(simulation: Simulation, release: Release): Promise<Host> {
  const host = hostWith(simulation, 'n0', release);
  let controller: Controller | undefined;
  host.start(controllerProgram(host, [host], (started) => (controller = started)));
  await simulation.run(START_MS, () => controller?.groups.find('broker-a') !== undefined);
  const group = controller?.groups.find('broker-a');
  expect(group).toMatchObject({ nextBrokerId: 2, syncStateSet: [1] });
  expect(group?.masterEpoch).toBeGreaterThan(0);
  return host;
}
