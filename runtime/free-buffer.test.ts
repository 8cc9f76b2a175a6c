import { execFileSync } from 'node:child_process';
import { execPath } from 'node:process';
import { expect, test } from 'vitest';
import { freeBuffer, freeMemoryOf } from './free-buffer.ts';

test('a large buffer is freed, but not through a view of a part of it', () => {
  const whole = Buffer.alloc(100_000, 1);
  freeBuffer(whole.subarray(1));
  expect(whole.at(-1)).toBe(1);
  freeBuffer(whole);
  expect(whole).toHaveLength(0);
});

test('the memory of a view is freed whole', () => {
  const whole = Buffer.alloc(100_000);
  freeMemoryOf(whole.subarray(1, 2));
  expect(whole).toHaveLength(0);
});

test('the memory that small buffers share stays', () => {
  const sizes = [1, 2048, Buffer.poolSize / 2 - 1];
  const neighbours = sizes.map((bytes) => {
    const neighbour = Buffer.from('kept');
    freeBuffer(Buffer.allocUnsafe(bytes));
    freeMemoryOf(Buffer.allocUnsafe(bytes));
    return neighbour;
  });
  expect(neighbours.map(String)).toEqual(['kept', 'kept', 'kept']);
});

test('after the preparation, a freed buffer no longer makes V8 discard code', () => {
  const code = `
    import { writeSync } from 'node:fs';
    import * as free from '${new URL('free-buffer.ts', import.meta.url).href}';
    free.prepareToFreeBuffers();
    writeSync(1, 'prepared');
    free.freeBuffer(Buffer.alloc(100_000));`;
  const flags = ['--trace-protector-invalidation', '--input-type=module'];
  const output = String(execFileSync(execPath, [...flags, '-e', code]));
  expect(output).toMatch(/ArrayBufferDetaching[^]*prepared$/);
});
