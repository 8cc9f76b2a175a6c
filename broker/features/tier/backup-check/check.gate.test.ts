/** The check of the newest backup passes exactly if the bucket has all that a restore needs. */
import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import type { StoreError } from '../../../../store/mod.ts';
import { brokerConfig } from '../../../../test/fakes/broker-world.ts';
import { BACKED_UP, BackupWorld } from '../../../../test/s3/backup-world.ts';
import { TIERED, TierWorld } from '../../../../test/s3/tier-world.ts';
import { STORE } from '../../../../test/simulation/clusters/servers.ts';
import type { Host } from '../../../../test/simulation/mod.ts';
import { ENCRYPTING, KEY_PATH, keyLine } from '../../../../test/stores/keys.ts';
import { checkBackup } from './check.ts';

const DLEDGER = [
  'enableDLegerCommitLog=true',
  'dLegerGroup=group',
  'dLegerPeers=n0-alone0:40911',
  'dLegerSelfId=n0',
];
const DAMAGED = /^Unreadable: The newest backup of group "group" is damaged: /;

async function backedUp(settings: readonly string[] = []) {
  const world = new BackupWorld();
  for (const controller of world.controllers) controller.kill();
  world.simulation.mounted.set(KEY_PATH, () => keyLine(1));
  const host = await world.startAlone([...BACKED_UP, ...settings]);
  await world.simulation.run(5000);
  await world.backUp(host);
  for (let count = 0; count < 7; count++) await world.send(host, `${count}`, { bytes: 20_000 });
  await world.backUp(host);
  return { world, host };
}

/** Each check must leave the bucket and the disk as they were. */
async function check(world: BackupWorld, settings: readonly string[] = [], host = world.newHost()) {
  const runtime = host.boot();
  const config = brokerConfig(['brokerName=group', ...BACKED_UP, ...settings]);
  const open = async () => world.bucket.openedBy('check', runtime.clock);
  const before = [world.bucket.keys(), host.filesIn('/data')];
  const outcome = await world.simulation
    .settle(checkBackup(runtime, config, { open, scratch: '/data' }))
    .then(
      ({ time, tieredObjects }) => `Passed: ${time}, ${tieredObjects} tiered`,
      ({ code, message }: StoreError) => `${code}: ${message}`,
    );
  expect([world.bucket.keys(), host.filesIn('/data')]).toEqual(before);
  expect(world.bucket.writes.filter(({ by }) => by === 'check')).toEqual([]);
  host.kill();
  return outcome;
}

const DAMAGES: Readonly<Record<string, (bytes: Buffer) => Buffer | undefined>> = {
  changed: (bytes) => Buffer.from(bytes).fill((bytes.at(-2) ?? 0) ^ 1, bytes.length - 2),
  cut: (bytes) => bytes.subarray(0, -1),
  removed: () => undefined,
};

async function checkWith(
  world: BackupWorld,
  [key, damage]: readonly [string, string],
  settings: readonly string[],
): Promise<string> {
  const { objects } = world.bucket;
  const whole = objects.get(key) ?? assert.fail(key);
  const bytes = DAMAGES[damage]?.(whole.bytes);
  if (bytes === undefined) objects.delete(key);
  else objects.set(key, { ...whole, bytes });
  const outcome = await check(world, settings);
  objects.set(key, whole);
  return outcome;
}

test.each([
  ['plain', []],
  ['encrypted', [ENCRYPTING]],
  ['DLedger', DLEDGER],
])('a backup (%s) passes, and is damaged if any of its objects is', async (_kind, settings) => {
  const { world, host } = await backedUp(settings);
  host.kill();
  const time = new Date((await world.backups()).at(-1)?.timeMs ?? 0).toISOString();
  expect(await check(world, settings)).toBe(`Passed: ${time}, 0 tiered`);
  const parts = world.bucket.keys('/log/');
  expect(parts.length).toBeGreaterThan(3);
  const cases = parts.flatMap((key) => Object.keys(DAMAGES).map((one) => [key, one] as const));
  for (const one of [...cases, [world.bucket.keys('/backups/').at(-1) ?? '', 'changed'] as const]) {
    expect(await checkWith(world, one, settings), one.join(' ')).toMatch(DAMAGED);
  }
});

test.each([
  ['first', 0, []],
  ['last', -1, []],
  ['last encrypted', -1, [ENCRYPTING]],
])(
  'once the damaged %s object is deleted, the next backup is whole, and a restore needs no time',
  async (_place, at, settings) => {
    const { world, host } = await backedUp(settings);
    world.bucket.objects.delete(world.bucket.keys('/log/').at(at) ?? '');
    expect(await check(world, settings)).toMatch(DAMAGED);
    await world.backUp(host);
    expect(await check(world, settings)).toMatch(/^Passed/);
    const copy = await world.startAlone([...world.restoring(), ...settings]);
    expect(await world.bodiesOf(copy)).toHaveLength(7);
  },
);

test('a record that changed on the disk before its backup is damage too', async () => {
  const { world, host } = await backedUp(['enabledAppendPropCRC=true']);
  await world.send(host, 'sealed', { properties: 'KEYS\u0001original\u0002' });
  await world.simulation.run(2000);
  changeInLog(host, 'original');
  await world.backUp(host);
  expect(await check(world)).toMatch(/^Unreadable: .* the record at \d+ had changed/);
});

function changeInLog(host: Host, text: string): void {
  const path = host.filesIn(`${STORE}/commitlog`).findLast((one) => {
    return host.readFile(one).includes(text);
  });
  host.flipBit(path ?? '', host.readFile(path ?? '').indexOf(text));
}

test("the broker's own store is not touched", async () => {
  const { world, host } = await backedUp();
  host.kill();
  expect(await check(world, [], host)).toMatch(/^Passed/);
});

describe('a backup is not called damaged if the check cannot run:', () => {
  const cases: [string, string[], ((world: BackupWorld) => unknown)?][] = [
    ['the bucket is away', [ENCRYPTING], ({ bucket }) => (bucket.refuses = () => true)],
    ['no key file is named', []],
    ['Cannot use the key file', ['encryptionKeyPath=/nowhere']],
    [
      'Add that key',
      [ENCRYPTING],
      ({ simulation }) => simulation.mounted.set(KEY_PATH, () => keyLine(2)),
    ],
    ['the bucket has none', ['backupId=two']],
    ['backupEndpoint is empty', ['backupEndpoint=']],
  ];
  test.each(cases)('%s', async (reason, settings, prepare) => {
    const { world } = await backedUp([ENCRYPTING]);
    prepare?.(world);
    expect(await check(world, settings)).toMatch(
      new RegExp(`^Backup: Cannot check the backup of group "group": .*${reason}`),
    );
  });

  test.each([1, 30_000, 100_000, 150_000])('the disk has only %i bytes', async (bytes) => {
    const { world } = await backedUp();
    const host = world.simulation.host('small', { diskBytes: bytes });
    expect(await check(world, [], host)).toMatch(/^Backup: Cannot check /);
  });
});

const startOf = (key: string): number => Number.parseInt(key.split('/').at(-2) ?? '', 10);

test.each([[[]], [[ENCRYPTING]]])(
  'a backup with tiering needs the objects of the files that have left its log %j',
  async (more) => {
    const { world, host } = await TierWorld.alone([...BACKED_UP, ...more]);
    await world.fill(host, 20);
    await world.backUp(host);
    await world.shorten(host);
    await world.backUp(host);
    host.kill();
    const settings = [...TIERED, ...more];
    const logStart = (await world.backups()).at(-1)?.start ?? 0;
    const packs = world.packs('/tier/').filter((key) => startOf(key) < logStart);
    expect(packs.length).toBeGreaterThan(2);
    expect(await check(world, settings)).toMatch(new RegExp(`^Passed.* ${packs.length} tiered`));
    for (const key of packs) {
      for (const damage of ['cut', 'removed']) {
        expect(await checkWith(world, [key, damage], settings)).toContain(
          `is damaged: the tiered object ${key}`,
        );
      }
    }
  },
);
