import { expect, test } from 'vitest';
import { DrivenStore } from '../../test/stores/driven-store.ts';
import { Checkpoint } from './checkpoint.ts';

const NOW_MS = 1_800_000_000_000;
const PATH = '/checkpoint';
const times = {
  logMs: 1_700_000_000_123,
  queueMs: 1_700_000_000_123,
  indexMs: 0,
  confirmOffset: 4219,
};
const index = { name: '20231114221320123', header: Buffer.alloc(40, 7) };

function disk() {
  return new DrivenStore().runtime.disk;
}

test('RocketMQ’s part has the bytes of the worked example, and then the log offset', () => {
  const at = disk();
  const checkpoint = new Checkpoint(at, PATH, NOW_MS);
  checkpoint.reserve();
  checkpoint.set(times, { logOffset: 4219, topics: 3, index });
  const file = at.open(PATH, 'existing');
  const bytes = Buffer.alloc(48);
  file.read(bytes, 0);
  expect(file.size()).toBe(4096);
  expect(bytes.toString('hex')).toBe(
    '0000018bcfe5687b0000018bcfe5687b00000000000000000000000000000000000000000000107b000000000000107b',
  );
});

test.each([index, undefined])('a checkpoint that was set can be read again', (mark) => {
  const at = disk();
  new Checkpoint(at, PATH, NOW_MS).set(times, { logOffset: 4219, topics: 3, index: mark });
  const again = new Checkpoint(at, PATH, NOW_MS);
  expect(again.point).toEqual({ logOffset: 4219, topics: 3, index: mark });
  expect(again.trustedMs).toBe(1_700_000_000_123 - 3000);
  expect(again.confirmOffset).toBe(4219);
});

test('our part is ignored after another broker has written the file', () => {
  const at = disk();
  const checkpoint = new Checkpoint(at, PATH, NOW_MS);
  expect(checkpoint.point).toBeUndefined();
  checkpoint.set(times, { logOffset: 4219, topics: 3, index });
  at.open(PATH, 'existing').write(Buffer.from([1]), 7);
  expect(new Checkpoint(at, PATH, NOW_MS).point).toBeUndefined();
});

test.each([
  { durableEnd: 4000, logMs: times.logMs },
  { durableEnd: 0, logMs: 0 },
])('RocketMQ finds no log time without an offset: $durableEnd', ({ durableEnd, logMs }) => {
  const at = disk();
  const bytes = Buffer.alloc(4096);
  for (const position of [0, 8]) bytes.writeBigInt64BE(BigInt(times.logMs), position);
  const file = at.open(PATH, 'create');
  file.write(bytes, 0);
  new Checkpoint(at, PATH, NOW_MS).completeForRocketmq(durableEnd);
  file.read(bytes, 0);
  const numbers = [0, 8, 40].map((position) => Number(bytes.readBigInt64BE(position)));
  expect(numbers).toEqual([logMs, times.logMs, durableEnd]);
  expect(new Checkpoint(at, PATH, NOW_MS)).toMatchObject({ point: undefined, isWhole: true });
});

test('a missing or truncated file is read as all zeros', () => {
  const at = disk();
  at.open(PATH, 'create').write(Buffer.alloc(20, 1), 0);
  const checkpoint = new Checkpoint(at, PATH, NOW_MS);
  expect(checkpoint).toMatchObject({ point: undefined, isWhole: false, trustedMs: 0 });
  // Opening the file does not change it.
  expect(at.open(PATH, 'existing').size()).toBe(20);
  checkpoint.reserve();
  expect(at.open(PATH, 'existing').size()).toBe(4096);
  expect(new Checkpoint(at, '/other', NOW_MS).trustedMs).toBe(0);
});
