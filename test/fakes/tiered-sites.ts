/** Two simulated sites with one bucket. Their log leaves the disk as soon as it is in the bucket. */
import assert from 'node:assert/strict';
import type { Broker } from '../../broker/mod.ts';
import { NO_LOCAL_HISTORY } from '../s3/tier-options.ts';
import { bodiesIn, TIERED } from '../s3/tier-world.ts';
import type { SitePair } from './site-pair.ts';

export const TIERED_SITE = [
  ...TIERED,
  ...Object.entries(NO_LOCAL_HISTORY).map(([name, value]) => `${name}=${value}`),
];

/** Sends messages of 9 kB, and returns their names. */
export async function fill(pair: SitePair, broker: string, prefix: string, count: number) {
  const names = Array.from({ length: count }, (_, index) => `${prefix}-${index}`);
  for (const name of names) assert.notEqual(await pair.send(broker, name.padEnd(9000)), undefined);
  return names;
}

/** An empty file that is ready for the next records does not count. */
export function hasOneLogFile(broker: Broker | undefined): boolean {
  const { config, store } = broker?.replication ?? assert.fail('the broker runs');
  return store.writtenEnd - store.minOffset <= config.mappedFileSizeCommitLog;
}

export async function waitUntilTiered(pair: SitePair, broker: string): Promise<void> {
  const isShort = () => hasOneLogFile(pair.server(broker).running.broker);
  await pair.simulation.run(60_000, isShort);
  assert.ok(isShort(), 'all full files have left the disk');
}

export async function readNames(pair: SitePair, broker: string, topic = 'orders') {
  const [client, names] = [pair.clientOf(broker), [] as string[]];
  for (let offset = 0, idle = 0; idle < 10; idle++) {
    const answer = await pair.simulation.settle(client.pull(topic, offset));
    if (answer?.code !== 0) await pair.simulation.run(20);
    else {
      names.push(...bodiesIn(answer.body));
      [offset, idle] = [Number(answer.fields['nextBeginOffset']), 0];
    }
  }
  return names;
}
