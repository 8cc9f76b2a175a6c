/** A fake cluster with the topic `T` of one queue, and a producer, for quick tests of the client. */
import { Consumer, type ConsumerOptions, Producer, type Runtime } from '../../../client/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../simulation/mod.ts';
import { FakeCluster } from '../cluster.ts';

export interface ConsumerWorld {
  readonly runtime: Runtime;
  readonly cluster: FakeCluster;
  readonly nameServers: string;
  readonly pass: (durationMs: number) => Promise<void>;
  readonly consume: (options?: Partial<ConsumerOptions>) => Promise<Consumer>;
}

/** The topic has a message for each of `bodies`. */
export function withMessages(
  bodies: Iterable<string>,
  run: (world: ConsumerWorld) => Promise<void>,
): Promise<void> {
  return simulated(1, async (runtime) => {
    await using cluster = await FakeCluster.start(runtime);
    cluster.topics.set('T', 1);
    const { nameServers } = cluster;
    await using producer = Producer.start(runtime, { nameServers });
    for (const body of bodies) await producer.send({ topic: 'T', body });
    const fixed = { group: 'g', subscriptions: { T: '*' }, startFrom: 'first' } as const;
    await run({
      runtime,
      cluster,
      nameServers,
      pass: (durationMs) => sleep(runtime.clock, durationMs),
      consume: (options) => Consumer.start(runtime, { nameServers, ...fixed, ...options }),
    });
  });
}
