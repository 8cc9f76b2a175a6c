import { chmodSync, mkdirSync, readdirSync, statSync, symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { replaceFile } from '../../runtime/mod.ts';
import { nodeDisk } from '../../runtime/node/mod.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { lockStore } from './store-lock.ts';

test('others can read neither new files nor an older store, and its group keeps its rights', async () => {
  using scratch = new Scratch();
  const folders = ['config', 'commitlog', 'dledger-n0', 'foreign'].map(
    (name) => `${scratch.path}/${name}`,
  );
  for (const folder of folders) {
    mkdirSync(folder);
    chmodSync(folder, 0o2775);
  }
  (await lockStore(nodeDisk, { folder: scratch.path })).release();
  expect(folders.map((path) => statSync(path).mode & 0o7777)).toEqual([
    0o2770, 0o2770, 0o2770, 0o2775,
  ]);
  replaceFile(nodeDisk, `${scratch.path}/new`, 'text');
  expect(statSync(`${scratch.path}/new`).mode & 0o007).toBe(0);
});

test('a log folder is locked under every path, and is as before after the release', async () => {
  using scratch = new Scratch();
  const [one = '', other = ''] = ['one', 'other'].map((name) => `${scratch.path}/${name}`);
  for (const root of [one, other]) mkdirSync(root);
  const first = await lockStore(nodeDisk, { folder: one });
  // As with a mount, nothing beside the one path is beside the other.
  symlinkSync(`${one}/commitlog`, `${other}/commitlog`);
  await expect(lockStore(nodeDisk, { folder: other })).rejects.toMatchObject({ code: 'InUse' });
  first.release();
  expect(readdirSync(`${one}/commitlog`)).toEqual([]);
  const second = await lockStore(nodeDisk, { folder: other });
  first.release();
  await expect(lockStore(nodeDisk, { folder: one })).rejects.toMatchObject({ code: 'InUse' });
  second.release();
});
