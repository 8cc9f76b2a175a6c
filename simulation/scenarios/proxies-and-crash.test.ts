/** FIFO producers and consumers work through two proxies while proxies and the broker fail. */
import { expect, test } from 'vitest';
import type { GrpcClient } from '../clients/grpc-client.ts';
import {
  ack,
  codeOf,
  message,
  ProxiedCluster,
  receive,
  send,
} from '../clusters/proxied-cluster.ts';

const GROUPS = ['a', 'b', 'c', 'd'];
const MESSAGES = 60;

/** Returns a function that gives a working connection, to either proxy. */
function reconnecting(cluster: ProxiedCluster, id: string): () => Promise<GrpcClient> {
  let client: GrpcClient | undefined;
  return async () => {
    await cluster.sleep(cluster.simulation.prng.below(600));
    while (client?.isGone !== false) {
      client = await cluster.connect(id, cluster.simulation.prng.below(2)).catch(() => undefined);
      await cluster.sleep(50);
    }
    return client;
  };
}

async function strike(cluster: ProxiedCluster): Promise<void> {
  const { prng } = cluster.simulation;
  await cluster.sleep(500 + prng.below(3000));
  const index = prng.below(3);
  const host = cluster.proxyHosts[index] ?? cluster.brokers[0];
  if (prng.below(2) === 0) await cluster.proxies[index]?.close();
  host?.kill();
  await cluster.sleep(prng.below(1000));
  host?.restart();
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'nothing is lost, and no message overtakes another of its group (seed %d)',
  (seed) =>
    ProxiedCluster.run(
      { seed, proxySettings: ['defaultInvisibleTimeMills=15000'] },
      async (cluster) => {
        await cluster.putGroup({ consumeMessageOrderly: true });
        const idsOf = (group: string) =>
          Array.from({ length: MESSAGES }, (_, index) => `${group}${index}`);
        const received = new Set<string>();
        const producers = GROUPS.map(async (messageGroup) => {
          const client = reconnecting(cluster, messageGroup);
          for (const id of idsOf(messageGroup)) {
            while (codeOf(await send(await client(), message(id, { messageGroup }))) !== 'OK');
          }
        });
        const consumers = [true, false].map(async (autoRenew) => {
          const client = reconnecting(cluster, `consumer-${autoRenew}`);
          while (received.size < GROUPS.length * MESSAGES && cluster.simulation.nowMs < 300_000) {
            const messages = await receive(await client(), { autoRenew, batchSize: 8 });
            const next = await client();
            for (const { body } of messages) received.add(body.toString());
            await ack(next, messages);
          }
        });
        for (let count = 0; count < 10; count++) await strike(cluster);
        await Promise.all([...producers, ...consumers]);
        for (const group of GROUPS) {
          expect([...received].filter((id) => id.startsWith(group))).toEqual(idsOf(group));
        }
      },
    ),
);
