import { expect, test } from 'vitest';
import { RaftLog } from './log.ts';

test('an entry does not keep the memory of the message in which it arrived', () => {
  const log = new RaftLog({ index: 0, term: 0, members: [], data: Buffer.alloc(0) }, []);
  const data = Buffer.alloc(65_536, 'x').subarray(100, 103);
  log.append([{ index: 1, term: 1, kind: 'data', data }]);
  const [kept] = log.slice(1, 1);
  expect([kept?.data.toString(), kept?.data.buffer.byteLength]).toEqual(['xxx', 3]);
});
