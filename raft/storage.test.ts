import { expect, test } from 'vitest';
import { type Runtime, readBytes, replaceFile } from '../runtime/mod.ts';
import { simulated } from '../test/simulation/mod.ts';
import type { Entry } from './message.ts';
import { RaftStorage } from './storage.ts';

const PATH = '/data/state';
const members = [{ id: 'a', address: 'a:1' }];
const entry = (index: number, term: number): Entry => ({
  index,
  term,
  kind: 'data',
  data: Buffer.from(`entry ${index} of ${term}`),
});

function open({ disk }: Runtime) {
  return RaftStorage.open(disk, PATH, members);
}

async function write(runtime: Runtime): Promise<void> {
  const { storage } = open(runtime);
  const common = { snapshot: undefined };
  const vote = { term: 1, votedFor: 'a' };
  await storage.save({ ...common, vote, entries: [entry(1, 1), entry(2, 1), entry(3, 1)] });
  await storage.save({ ...common, vote: undefined, entries: [entry(2, 2)] });
  storage.close();
}

test('a node finds its vote and its entries again, the newest of each index', async () => {
  await simulated(1, async (runtime) => {
    await write(runtime);
    const { stored } = open(runtime);
    expect(stored.vote).toEqual({ term: 1, votedFor: 'a' });
    expect(stored.entries).toEqual([entry(1, 1), entry(2, 2)]);
    expect(stored.snapshot.members).toEqual(members);
  });
});

test('wherever the last batch is torn, all before it is there', async () => {
  await simulated(1, async (runtime) => {
    await write(runtime);
    const whole = readBytes(runtime.disk, PATH);
    const last = whole.lastIndexOf('entry 2 of 2') - 33;
    for (let end = last; end < last + 33 + 'entry 2 of 2'.length; end++) {
      const reserve = Buffer.alloc(100 * (end % 2));
      replaceFile(runtime.disk, PATH, Buffer.concat([whole.subarray(0, end), reserve]));
      const { storage, stored } = open(runtime);
      expect(stored.entries.map(({ term }) => term)).toEqual([1, 1, 1]);
      storage.close();
    }
  });
});

test('damage before the last batch is no torn write: the node does not start', async () => {
  await simulated(1, async (runtime) => {
    await write(runtime);
    const bytes = readBytes(runtime.disk, PATH);
    const at = bytes.indexOf('entry 1 of 1');
    bytes[at] = 0;
    replaceFile(runtime.disk, PATH, bytes);
    expect(() => open(runtime)).toThrow(/damaged at byte \d+; remove this node/);
  });
});

test('a snapshot replaces what it contains', async () => {
  await simulated(1, async (runtime) => {
    await write(runtime);
    const { storage } = open(runtime);
    const snapshot = { index: 2, term: 2, members, data: Buffer.from('state') };
    storage.rewrite({ term: 4, votedFor: undefined }, snapshot, [entry(3, 3)]);
    storage.close();
    const { stored } = open(runtime);
    expect(stored).toEqual({
      vote: { term: 4, votedFor: undefined },
      snapshot,
      entries: [entry(3, 3)],
    });
  });
});
