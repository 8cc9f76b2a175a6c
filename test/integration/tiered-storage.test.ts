/** A broker keeps its old messages in a real S3 server with TLS, behind a proxy that spoils requests. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startBroker } from '../processes/gantry.ts';
import { send, served } from '../processes/numbered-messages.ts';
import { Scratch } from '../processes/scratch.ts';
import { FaultyProxy } from '../s3/faulty-proxy.ts';
import { startSeaweed } from '../s3/seaweed.ts';
import { NO_LOCAL_HISTORY, tierOptions } from '../s3/tier-options.ts';

/** They fill two files of the log, and each file has two packs. */
const MESSAGES = 2200;
/** With this seed, each fault comes early, and none comes twice in a row. */
const FAULTS = { delayMs: 10, percent: { error: 10, throttling: 10, cut: 15 }, seed: 784 };

test('messages that have left the disk are read from S3, whole and in order', async () => {
  using scratch = new Scratch();
  await using s3 = await startSeaweed(join(scratch.path, 's3'));
  using proxy = await FaultyProxy.start(s3, FAULTS);
  const folder = join(scratch.path, 'broker');
  await using broker = await startBroker({
    address: '127.0.199.1:10911',
    folder,
    options: {
      mappedFileSizeCommitLog: 10 * 1024 * 1024,
      ...NO_LOCAL_HISTORY,
      ...tierOptions(s3, proxy.endpoint),
    },
  });
  await send(broker, 0, MESSAGES);
  const logFiles = () =>
    readdirSync(join(folder, 'store', 'commitlog')).filter((name) => /^\d+$/.test(name));
  await expect.poll(logFiles, { timeout: 90_000 }).toHaveLength(1);
  const expected = Array.from({ length: MESSAGES }, (_, number) => `message ${number}`);
  expect(await served(broker, `message ${MESSAGES - 1}`)).toEqual(expected);
  expect(Object.values(proxy.faults)).not.toContain(0);
}, 180_000);
