/** A store keeps its messages, with their offsets, when its group becomes a DLedger group or ends as one. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DledgerWorld } from '../../../test/fakes/dledger-world.ts';
import { controllerProgram } from '../../../test/simulation/clusters/servers.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const large = (name: string): string => name.padEnd(20_000, '.');

/** `a` as a master of eight messages, and `b` as its slave that has `copied` of them. `c` has never run. */
async function pair(more: readonly string[] = [], copied = 5): Promise<[DledgerWorld, string[]]> {
  const group = new DledgerWorld(1, 3);
  const [a, b] = group.machines as [Host, Host];
  group.size = 3;
  group.mode = (host) => [
    ...more,
    ...(host === a ? [] : ['brokerRole=SLAVE', 'brokerId=1', 'haMasterAddress=a:10912']),
  ];
  for (const host of [a, b]) group.start(host);
  await group.simulation.run(500);
  for (let count = 0; count < 8; count++) {
    if (count === copied) await group.stop(b);
    await group.send(large(`plain ${count}`), a);
  }
  const before = await group.served(a);
  expect(before).toHaveLength(8);
  await group.stop(a);
  if (copied === 8) await group.stop(b);
  group.mode = (host) => [...more, ...group.dledgerSettingsOf(host)];
  return [group, before];
}

function addController(group: DledgerWorld, more: readonly string[] = []): void {
  const controller = group.simulation.host('controller');
  controller.start(controllerProgram(controller, [controller]));
  group.mode = () => [
    ...more,
    'enableControllerMode=true',
    'controllerAddr=controller:9878',
    'slaveReadEnable=true',
  ];
}

test.each([65_536, 48 * 1024 * 1024])(
  'a master and its slave become a DLedger group, with files of %i bytes',
  async (fileBytes) => {
    const [group, before] = await pair([`mappedFileSizeCommitLog=${fileBytes}`]);
    await group.heal();
    expect(await group.send('entry')).toBe(8);
    for (const host of group.brokers) {
      await group.handOverTo(host);
      await group.heal();
      expect(await group.served()).toEqual([...before, expect.stringMatching(/^entry@/)]);
    }
  },
);

test.each(['ends', 'is killed'])(
  'a member without the disk of its root and its plain log copies that log, if its first start %s',
  async (start) => {
    const [group, before] = await pair([
      'mappedFileSizeCommitLog=65536',
      'storePathDLedgerCommitLog=/data/second',
    ]);
    await group.heal();
    for (let count = 0; count < 4; count++) await group.send(large(`entry ${count}`));
    // Each new master writes a snapshot of the metadata, so the member will not miss any.
    await group.handOverTo(group.roles[1]);
    await group.heal();
    const member = group.roles[2];
    member.kill();
    const { disk } = member.boot();
    await group.simulation.settle(disk.remove('/data/store'));
    if (start === 'is killed') {
      disk.makeFolder('/data/store');
      disk.open('/data/store/checkpoint', 'create').write(Buffer.alloc(4096), 0);
    }
    member.kill();
    await group.heal();
    await group.handOverTo(member);
    await group.heal();
    expect((await group.served(member)).slice(0, 8)).toEqual(before);
  },
);

test('the shorter plain log is not elected while the longer one is away', async () => {
  const [group, before] = await pair();
  for (const host of group.brokers.slice(1)) group.start(host);
  await group.simulation.run(15_000);
  expect(() => group.master).toThrow('there is no master');
  await group.heal();
  expect(await group.served()).toEqual(before);
});

test('of equal plain logs, that of the former master is elected', async () => {
  const [group] = await pair([], 8);
  const [a, b, c] = group.machines as [Host, Host, Host];
  group.mode = (host) => [
    ...(host === b ? ['brokerRole=SLAVE'] : []),
    ...group.dledgerSettingsOf(host),
  ];
  for (const host of [a, c, b]) {
    group.start(host);
    await group.simulation.run(3000);
  }
  expect(group.master.name).toBe(a.name);
});

test('a DLedger group becomes one with controllers, though its former master has other messages', async () => {
  const group = await DledgerWorld.of(3);
  for (let count = 0; count < 5; count++) await group.send(large(`entry ${count}`));
  const [former, ...others] = group.roles;
  for (const { name } of others) group.simulation.network.partition(former.name, name);
  for (let count = 0; count < 2; count++) await group.send(large('unconfirmed'), former);
  former.kill();
  await group.simulation.run(2500);
  await group.send('later');
  const before = await group.served();
  for (const host of others) await group.stop(host);

  group.simulation.network.heal();
  addController(group);
  for (const host of [former, ...others]) group.start(host);
  await group.simulation.run(5000);
  expect(await group.send('plain')).toBe(before.length);
  await group.simulation.run(500);
  for (const host of group.brokers) {
    expect(await group.served(host)).toEqual([...before, expect.stringMatching(/^plain@/)]);
  }
});

test('the guide’s steps to controllers lose nothing, with saved defaults, a stale and an empty store', async () => {
  const guide = readFileSync(new URL('../../../docs/guides/dledger.md', import.meta.url), 'utf8');
  const steps = guide.slice(guide.indexOf('## To a group with controllers'));
  const added = steps.match(/^(?!controllerAddr)\w+=.*$/gm) ?? [];
  const group = await DledgerWorld.of(3);
  const [master, stale, empty] = group.roles;
  await group.stop(stale);
  await group.send('entry');
  for (const host of [empty, master]) await group.stop(host);
  empty.replaceDisk();

  addController(group);
  for (const host of [master, stale, empty]) {
    const saved = ['allAckInSyncStateSet=false', 'minInSyncReplicas=1'];
    group.start(host, [...group.dledgerSettingsOf(host), ...saved, ...added]);
    await group.simulation.run(12_000);
  }
  expect(await group.send('plain', master)).toBe(1);
  for (const { name } of [stale, empty]) group.simulation.network.partition(master.name, name);
  expect(await group.send('only here', master)).toBeUndefined();
});

test('stores of RocketMQ that have kept different files become a group with controllers', async () => {
  const group = new DledgerWorld(1, 3);
  const small = ['mappedFileSizeCommitLog=65536'];
  group.mode = (host) => [...small, ...group.dledgerSettingsOf(host)];
  await group.begin();
  for (let count = 0; count < 10; count++) await group.send(large(`entry ${count}`));
  const [master, ...others] = group.roles;
  for (const host of [...others, master]) await group.stop(host);
  for (const [expired, host] of group.brokers.entries()) {
    const { disk } = host.boot();
    const pathsIn = (folder: string) => disk.list(folder).map(({ name }) => `${folder}/${name}`);
    const logFiles = pathsIn(`/data/store/dledger-n${expired}/data`).sort();
    const ours = pathsIn('/data/store').filter((path) => /gantry-|checkpoint|epochFile/.test(path));
    for (const path of [...logFiles.slice(0, expired), ...ours]) {
      await group.simulation.settle(disk.remove(path));
    }
    host.kill();
  }

  addController(group, [...small, 'minInSyncReplicas=3']);
  for (const host of group.brokers) group.start(host);
  await group.simulation.run(5000);
  expect(await group.send('plain')).toBe(10);
});

test('the snapshot of any one member begins a group with controllers', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('entry');
  await group.simulation.run(500);
  const before = await group.served();
  const [a, b, c] = group.machines as [Host, Host, Host];
  const snapshot = b.snapshot();
  for (const host of group.brokers) {
    host.kill();
    host.replaceDisk(host === a ? snapshot : undefined);
  }

  addController(group);
  for (const host of [a, b, c]) {
    group.start(host);
    await group.simulation.run(3000);
  }
  expect(await group.send('plain', a)).toBe(1);
  await group.simulation.run(500);
  expect(await group.served(c)).toEqual([...before, expect.stringMatching(/^plain@/)]);
});

test('a broker that was converted by mistake, and took no message, follows its group again', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('before');
  const [, strayed] = group.roles;
  await group.stop(strayed);
  addController(group);
  group.start(strayed);
  await group.simulation.run(15_000);
  await group.stop(strayed);

  group.mode = (host) => group.dledgerSettingsOf(host);
  await group.send('after');
  group.start(strayed, ['slaveReadEnable=true']);
  await group.simulation.run(2000);
  expect(await group.served(strayed)).toEqual(await group.served());
});
