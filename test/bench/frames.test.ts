import { expect, test } from 'vitest';
import { decodeCommand } from '../../protocol/mod.ts';
import { commitFrame, pullFrame, sendFrame } from './frames.ts';

test.each(['json', 'binary'] as const)(
  'a send frame with a %s header says what a producer would',
  (header) => {
    const command = decodeCommand(sendFrame(header, 1024));
    expect(command).toMatchObject({ code: 310, opaque: 1_000_000_001, version: 479 });
    expect(command.fields).toMatchObject({ a: 'bench', b: 'BenchTopic', e: '0', n: 'broker-a' });
    expect(command.body.length).toBe(1024);
  },
);

test('a pull frame has room for an offset of twelve digits', () => {
  const { code, fields } = decodeCommand(pullFrame());
  expect(code).toBe(11);
  expect(fields['queueOffset']).toBe('0'.repeat(12));
});

test('a commit has room for the position and the id of its half message', () => {
  const { code, fields, flag } = decodeCommand(commitFrame());
  expect({ code, flag }).toEqual({ code: 37, flag: 2 });
  expect(fields['commitLogOffset']).toBe('0'.repeat(15));
  expect(fields['tranStateTableOffset']).toBe('0'.repeat(12));
  expect(fields['msgId']).toMatch(/K0{10}$/);
});

test('messages of each kind differ in properties and flags only', () => {
  const half = decodeCommand(sendFrame('json', 10, { kind: 'half' })).fields;
  const plain = decodeCommand(sendFrame('json', 10)).fields;
  expect(half).toEqual({
    ...plain,
    f: '4',
    i: `${plain['i']}TRAN_MSG\u0001true\u0002PGROUP\u0001bench\u0002`,
  });
});
