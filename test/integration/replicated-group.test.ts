/** A group of three brokers under `gantry up`: its messages outlive its master, and a restart. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { ClusterStatus } from '../../local/mod.ts';
import { byLevel } from '../levels/level.ts';
import { gantry } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';

/** Differs from the address of a cluster that a user runs besides the tests. */
const ADDRESS = '127.0.62.1:19876';
const WITHIN = { timeout: 20_000 };
const UP = ['up', '-f', 'cluster.yaml', '--nameserver', ADDRESS];

let scratch: Scratch;

const SET = "name: main, replicas: 3, config: { autoCreateTopicEnable: 'true' }";
const GROUPS = {
  controllers: `controller: { replicas: 1 }\n  brokerSets: [{ ${SET} }]`,
  DLedger: `brokerSets: [{ ${SET}, election: DLedger }]`,
};
const KINDS = byLevel<(keyof typeof GROUPS)[]>({
  quick: ['controllers'],
  gate: ['controllers', 'DLedger'],
});

function writeManifest(kind: keyof typeof GROUPS): void {
  scratch = new Scratch();
  writeFileSync(
    join(scratch.path, 'cluster.yaml'),
    `apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: shop }
spec:
  auth: { enabled: false }
  nameServer: { replicas: 1 }
  ${GROUPS[kind]}
`,
  );
}

afterEach(async () => {
  await run('down').exited;
  scratch[Symbol.dispose]();
});

const run = (...command: string[]) => gantry(command, { cwd: scratch.path });

async function masters(): Promise<string[]> {
  const { pods } = JSON.parse(await run('status', '-o', 'json').done()) as ClusterStatus;
  return pods.filter(({ master }) => master).map(({ name }) => name);
}

const admin = (...command: string[]) => run('admin', ...command, '-n', ADDRESS, '--topic', 'Hello');

/** A new master refuses messages until another broker has followed it. */
async function sent(body: string): Promise<void> {
  const ending = () => admin('send', '--body', body).exited;
  await expect.poll(ending, WITHIN).toMatchObject({ code: 0 });
}

test.each(KINDS)('with %s, messages outlive their master, and down and up', async (kind) => {
  writeManifest(kind);
  const shown = await run(...UP).done();
  expect(shown.match(/shop-main-0-\d +master/g)).toHaveLength(1);
  const [first = ''] = await masters();
  await sent('one');

  await run('kill', first).done();
  await expect.poll(masters, WITHIN).toEqual([expect.not.stringContaining(first)]);
  await sent('two');

  await run('down').done();
  await run(...UP).done();
  const stored = await admin('consume', '--count', '2').done();
  expect(stored.match(/(one|two)$/gm)?.toSorted()).toEqual(['one', 'two']);
});

test.each(KINDS)(
  'with %s, status shows master and replicas, also after a hand-over',
  async (kind) => {
    writeManifest(kind);
    await run(...UP).done();
    const table = () => run('status').done();
    const threeInSync = /(?:^shop-main-0-\d .* yes$\n?){3}/m;
    await expect.poll(table, WITHIN).toMatch(threeInSync);
    const before = await masters();
    await run('admin', 'broker', 'hand-over', '-b', 'shop-main-0', '-n', ADDRESS).done();
    const after = await masters();
    expect([before.length, after.length]).toEqual([1, 1]);
    expect(after).not.toEqual(before);
  },
);
