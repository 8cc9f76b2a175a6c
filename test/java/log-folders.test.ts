/** A commit log in several folders goes from the Java broker to Gantry and back. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { startBroker } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { send, served } from '../processes/numbered-messages.ts';
import { Scratch } from '../processes/scratch.ts';

const numbers = (count: number) => Array.from({ length: count }, (_, at) => `message ${at}`);

test('each reads what the other has spread over the folders', { timeout: 900_000 }, async () => {
  using scratch = new Scratch();
  const [a, b, c] = ['a', 'b', 'c'].map((name) => `${scratch.path}/${name}/commitlog`);
  const placeWith = (storePathCommitLog: string, more = {}) => ({
    address: '127.0.175.1:10911',
    folder: scratch.path,
    // A file holds about 25 messages.
    options: {
      mappedFileSizeCommitLog: 262_144,
      maxMessageSize: 32_768,
      storePathCommitLog,
      ...more,
    },
  });
  const filesIn = (folder = '') => readdirSync(folder).filter((name) => /^\d+$/.test(name));
  // The disk of a test machine may be nearly full.
  const roomy = { diskSpaceCleanForciblyRatio: 100, diskSpaceWarningLevelRatio: 100 };
  {
    await using java = await startJavaBroker(placeWith(`${a},${b}`));
    await send(java, 0, 80);
    expect(await served(java, 'message 79')).toEqual(numbers(80));
  }
  const ofJava = filesIn(a);
  const moved = { readOnlyCommitLogStorePaths: a };
  {
    await using ours = await startBroker(placeWith(`${b},${c}`, { ...moved, ...roomy }));
    await send(ours, 80, 200);
    expect(await served(ours, 'message 199')).toEqual(numbers(200));
  }
  expect(Math.min(ofJava.length, filesIn(b).length, filesIn(c).length)).toBeGreaterThan(0);
  expect(ofJava).toEqual(expect.arrayContaining(filesIn(a)));
  await using java = await startJavaBroker(placeWith(`${b},${c}`, moved));
  await send(java, 200, 210);
  expect(await served(java, 'message 209')).toEqual(numbers(210));
});
