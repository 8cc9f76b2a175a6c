import { deflateSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { ReceivedMessage } from '../../client/mod.ts';
import { SYS_FLAG } from '../../protocol/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { selectSameContent } from './copies.ts';

function formsOf(text: string): ReceivedMessage[] {
  const plain: Partial<ReceivedMessage> = {
    keys: [],
    storeTimestamp: 0,
    brokerName: 'a',
    body: Buffer.from(text),
  };
  const compressed = [1, 9].map((level) => ({
    ...plain,
    body: deflateSync(text, { level }),
    compression: SYS_FLAG.compressed,
  }));
  return [plain, ...compressed] as ReceivedMessage[];
}

test('a copy is found by its content, however it is compressed', () =>
  simulated(1, async (runtime) => {
    const [same, others] = [formsOf('first'), formsOf('second')];
    for (const message of same) {
      expect(await selectSameContent({ runtime }, [...others, ...same], message)).toEqual(same);
    }
  }));
