/** RocketMQ's consumers keep running through a promotion that loses messages which they have read. */
import { expect, test } from 'vitest';
import { brokerRequests } from '../../protocol/mod.ts';
import type { BrokerPlace } from '../processes/broker-process.ts';
import { startController } from '../processes/controller.ts';
import { runBroker, startNameServer } from '../processes/gantry.ts';
import { peer } from '../processes/java.ts';
import { send } from '../processes/numbered-messages.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const NETWORKS = { east: '127.0.168', west: '127.0.169' };
const KINDS = ['push', 'orderly', 'broadcasting', 'lite'];
const PATIENCE = { timeout: 60_000, interval: 500 };

test('push, orderly, broadcasting and lite pull consumers skip nothing', async () => {
  using scratch = new Scratch();
  await using servers = new AsyncDisposableStack();
  const [east, west] = [placeOf('east', scratch.path), placeOf('west', scratch.path)];
  const startSite = async (network: string) => {
    servers.use(startController(`${network}.8:9878`, `${scratch.path}/controller${network}`));
    return servers.use(
      await startNameServer(`${network}.9:9876`, `${scratch.path}/names${network}`),
    );
  };
  const eastNames = await startSite(NETWORKS.east);
  await startSite(NETWORKS.west);
  await using primary = runBroker(east);
  await primary.seen(/This broker is the master/);
  await send(east, 0, 10);
  await using standby = runBroker(west);
  await using java = peer(['client', `${import.meta.dirname}/RunningConsumers.java`, 'Copied'], {
    folder: `${scratch.path}/java`,
    nameServer: `${east.nameServer};${west.nameServer}`,
  });
  const consumedBy = (kind: string): number[] =>
    Array.from(java.output.matchAll(new RegExp(`^${kind} message (\\d+)`, 'gm')), ([, number]) =>
      Number(number),
    );
  const counts = () => KINDS.map((kind) => new Set(consumedBy(kind)).size);
  await expect.poll(counts, PATIENCE).toEqual([10, 10, 10, 10]);

  await standby.stop('SIGTERM');
  await send(east, 10, 20);
  await expect.poll(counts, PATIENCE).toEqual([20, 20, 20, 20]);
  // They must not come before new messages have taken their offsets.
  process.kill(java.pid, 'SIGSTOP');
  try {
    await primary.stop('SIGKILL');
    await eastNames.stop('SIGKILL');
    servers.use(runBroker(west));
    await expect.poll(() => promote(west), PATIENCE).toBe(0);
    await send(west, 20, 50);
  } finally {
    process.kill(java.pid, 'SIGCONT');
  }
  await expect.poll(counts, PATIENCE).toEqual([50, 50, 50, 50]);
  const later = Array.from({ length: 30 }, (_, index) => 20 + index);
  expect(consumedBy('orderly').filter((number) => number >= 20)).toEqual(later);
  for (const kind of KINDS) expect(consumedBy(kind).length).toBeLessThanOrEqual(70);
});

function placeOf(siteName: keyof typeof NETWORKS, folder: string): BrokerPlace {
  const network = NETWORKS[siteName];
  return {
    address: `${network}.1:10911`,
    folder: `${folder}/${siteName}`,
    nameServer: `${network}.9:9876`,
    options: {
      brokerName: 'broker-a',
      enableControllerMode: 'true',
      controllerAddr: `${network}.8:9878`,
      mappedFileSizeCommitLog: 1_048_576,
      siteName,
      otherSiteAddr: `${siteName === 'east' ? NETWORKS.west : NETWORKS.east}.1:10911`,
      otherSiteInsecure: 'true',
      startAsStandby: String(siteName === 'west'),
    },
  };
}

async function promote({ address }: BrokerPlace): Promise<number> {
  using wire = await Wire.connect(address);
  const { code } = brokerRequests.PROMOTE_SITE;
  return (await wire.call({ code, fields: { generation: '1' } })).code;
}
