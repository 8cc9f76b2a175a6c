/** RocketMQ's consumers keep running through a promotion that loses messages which they have read. */
import { expect, test } from 'vitest';
import { brokerRequests } from '../../protocol/mod.ts';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import type { Server } from '../cluster/running-cluster.ts';
import { peer } from '../processes/java.ts';
import { send } from '../processes/numbered-messages.ts';
import { Wire } from '../processes/wire.ts';

const KINDS = ['push', 'orderly', 'broadcasting', 'lite'];
const PATIENCE = { timeout: 60_000, interval: 500 };

test('push, orderly, broadcasting and lite pull consumers skip nothing', async () => {
  const settings = ['mappedFileSizeCommitLog=1048576'];
  await using cluster = await ProcessCluster.start({
    groups: [{ name: 'broker-a', replication: 'controllers', brokers: 1, settings }],
    hasStandby: true,
  });
  const [east, west] = [cluster.server('broker-a0'), cluster.server('west-broker-a0')];
  await send(east, 0, 10);
  await using java = peer(['client', `${import.meta.dirname}/RunningConsumers.java`, 'Copied'], {
    folder: `${cluster.folder}/java`,
    nameServer: cluster.nameServers,
  });
  const consumedBy = (kind: string): number[] =>
    Array.from(java.output.matchAll(new RegExp(`^${kind} message (\\d+)`, 'gm')), ([, number]) =>
      Number(number),
    );
  const counts = () => KINDS.map((kind) => new Set(consumedBy(kind)).size);
  await expect.poll(counts, PATIENCE).toEqual([10, 10, 10, 10]);

  await west.stop();
  await send(east, 10, 20);
  await expect.poll(counts, PATIENCE).toEqual([20, 20, 20, 20]);
  // They must not come before new messages have taken their offsets.
  process.kill(java.pid, 'SIGSTOP');
  try {
    await east.kill();
    await cluster.server('names0').kill();
    west.start();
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

async function promote({ address }: Server): Promise<number> {
  using wire = await Wire.connect(address);
  const { code } = brokerRequests.PROMOTE_SITE;
  return (await wire.call({ code, fields: { generation: '1' } })).code;
}
