/** Consumers of a replicated group go on in a rolling update, and on full volumes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { showOutcome } from '../traffic.ts';
import { ClosedShop } from './closed-shop.ts';
import { SLOW_MS } from './namespace.ts';

const PAUSE_MS_MAX = 2000;
const CHECKPOINT_MS = 20_000;
const BALLAST = '/var/lib/gantry/ballast';
/** Takes all blocks, and then all room for further files. */
const FILL = `
const untilFull = (step) => {
  try { for (;;) step(); } catch (error) { if (error.code !== 'ENOSPC') throw error; }
};
fs.mkdirSync('${BALLAST}', { recursive: true });
for (const bytes of [1 << 20, 4096]) untilFull(() => fs.appendFileSync('${BALLAST}/all', Buffer.alloc(bytes)));
untilFull(() => fs.writeFileSync('${BALLAST}/' + Math.random(), ''));
`;
const SLOWLY = { timeout: SLOW_MS, interval: 1000 };

let shop: ClosedShop;

function fields(more: object = {}): object {
  const config = {
    cleanFileForciblyEnable: 'false',
    mappedFileSizeCommitLog: '16777216',
    mappedFileSizeConsumeQueue: '600000',
    ...more,
  };
  const storage = { size: '400Mi', storageClassName: 'device' };
  return { brokerSets: [{ name: 'main', replicas: 3, storage, config, update: { settle: '3s' } }] };
}

beforeAll(async () => {
  shop = await ClosedShop.start(3);
  await shop.install(fields());
});

afterAll(() => shop[Symbol.asyncDispose]());

/** Resolves when, after `act`, each broker is ready in another container. */
async function restartAll(act: (pods: readonly string[]) => Promise<unknown>): Promise<void> {
  const before = await shop.list('pods', 'app.kubernetes.io/component=broker');
  await act(before.map(({ metadata }) => metadata.name));
  for (const { metadata, status: old } of before) {
    await shop.until('pod', metadata.name, ({ status }) => {
      const { containerID, ready } = status.containerStatuses?.[0] ?? {};
      return ready === true && containerID !== old.containerStatuses[0].containerID;
    });
  }
}

async function runInBrokers(code: string): Promise<void> {
  for (const pod of (await shop.brokerPods()).keys()) {
    await shop.kubectl('exec', pod, '--', 'node', '-e', code);
  }
}

test('a rolling update pauses no producer and no consumer for long', async () => {
  const nameServers = shop.nameServer('it');
  const java = await shop.applications.start({ name: 'orders', place: 'inside', nameServers });
  let sinceMs = 0;
  const ours = await shop.whileSending('it', async () => {
    sinceMs = Date.now();
    const spec = fields({ defaultTopicQueueNums: '9' });
    await restartAll(() => shop.patch('rmq', 'it', { spec }));
    await shop.whole();
    await java.works();
  });
  await java.end();
  showOutcome('rolling update', ours);
  shop.applications.show(sinceMs);
  expect(ours.violations).toEqual([]);
  const { longestDeliveryMs, longestPauseMs } = ours;
  const pauses = { ...java.pausesMs(sinceMs), longestDeliveryMs, longestPauseMs };
  expect(Object.entries(pauses).filter(([, ms]) => ms > PAUSE_MS_MAX)).toEqual([]);
});

test('brokers on full volumes serve consumers after a clean stop and after a crash', async () => {
  await shop.apply(
    'apiVersion: gantrymq.io/v1alpha1\nkind: Topic\nmetadata: { name: kept }\nspec: { clusterRef: { name: it } }',
  );
  await shop.converged('rmqt', 'kept');
  await shop.send('it', 'kept', 'sent-before');
  // A full group serves what its checkpoints cover.
  await sleep(CHECKPOINT_MS);
  const stop = (pod: string) => shop.kubectl('delete', 'pod', pod, '--wait=false');
  for (const end of [stop, (pod: string) => shop.signal(pod, 'SIGKILL')]) {
    await runInBrokers(FILL);
    await restartAll((pods) => Promise.all(pods.map((pod) => end(pod))));
    await expect.poll(() => shop.consume('it', 'kept'), SLOWLY).toContain('sent-before');
  }
  await runInBrokers(`fs.rmSync('${BALLAST}', { recursive: true })`);
  await expect
    .poll(() => shop.send('it', 'kept', 'sent-after').then(() => true), SLOWLY)
    .toBe(true);
  await shop.whole();
  expect(await shop.consume('it', 'kept', 2)).toContain('sent-after');
});
