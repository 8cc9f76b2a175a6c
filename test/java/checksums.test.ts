/** The Java broker verifies the checksums that Gantry writes over whole records. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { startBroker } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { send, served } from '../processes/numbered-messages.ts';
import { Scratch } from '../processes/scratch.ts';

test('it accepts all records before one with a changed property', {
  timeout: 600_000,
}, async () => {
  using scratch = new Scratch();
  const placeWith = (more: object) => ({
    address: '127.0.233.1:10911',
    folder: scratch.path,
    options: { mappedFileSizeCommitLog: 262_144, maxMessageSize: 32_768, ...more },
  });
  {
    await using ours = await startBroker(placeWith({ brokerRole: 'SYNC_MASTER' }));
    await send(ours, 0, 10);
  }
  const path = `${scratch.path}/store/commitlog/${'0'.repeat(20)}`;
  const log = readFileSync(path);
  log.write('K', log.lastIndexOf('CLUSTER'));
  writeFileSync(path, log);
  const verifying = { enabledAppendPropCRC: 'true', forceVerifyPropCRC: 'true' };
  await using java = await startJavaBroker(placeWith(verifying));
  await send(java, 10, 11);
  const kept = [0, 1, 2, 3, 4, 5, 6, 7, 8, 10].map((number) => `message ${number}`);
  expect(await served(java, 'message 10')).toEqual(kept);
});
