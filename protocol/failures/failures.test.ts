import { expect, test } from 'vitest';
import { failures, fateOfAnswer } from './failures.ts';
import { responseCodes } from './response-codes.ts';

test.each([
  'SYSTEM_ERROR',
  'SERVICE_NOT_AVAILABLE',
  'FLUSH_DISK_TIMEOUT',
  'FLUSH_SLAVE_TIMEOUT',
  'SLAVE_NOT_AVAILABLE',
  'RPC_TIME_OUT',
] as const)('%s without a stated fate leaves the fate unknown', (name) => {
  expect(fateOfAnswer({ code: responseCodes[name] })).toBe('unknown');
});

test.each([
  'SYSTEM_BUSY',
  'MESSAGE_ILLEGAL',
  'NO_PERMISSION',
  'TOPIC_NOT_EXIST',
  'GO_AWAY',
] as const)('%s without a stated fate means that nothing is stored', (name) => {
  expect(fateOfAnswer({ code: responseCodes[name] })).toBe('notStored');
});

test('a stated fate counts more than the code, and a word that we do not know means unknown', () => {
  for (const { remoting: code } of Object.values(failures)) {
    const read = ['notStored', 'unknown', 'other'].map((fate) =>
      fateOfAnswer({ code, fields: { fate } }),
    );
    expect(read).toEqual(['notStored', 'unknown', 'unknown']);
  }
});
