/** A broker keeps its old messages in a real S3 server with TLS. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startBroker } from '../processes/gantry.ts';
import { send, served } from '../processes/numbered-messages.ts';
import { Scratch } from '../processes/scratch.ts';
import { BUCKET, startSeaweed } from '../s3/seaweed.ts';

/** They fill two files of the log, and each file has two packs. */
const MESSAGES = 2200;

test('messages that have left the disk are read from S3, whole and in order', async () => {
  using scratch = new Scratch();
  await using s3 = await startSeaweed(join(scratch.path, 's3'));
  const folder = join(scratch.path, 'broker');
  await using broker = await startBroker({
    address: '127.0.199.1:10911',
    folder,
    options: {
      mappedFileSizeCommitLog: 10 * 1024 * 1024,
      fileReservedTime: 0,
      deleteWhen: Array.from({ length: 24 }, (_, hour) => String(hour).padStart(2, '0')).join(';'),
      cleanResourceInterval: 1000,
      flushConsumerOffsetInterval: 1000,
      tierEndpoint: `https://127.0.0.1:${s3.port}`,
      tierBucket: BUCKET,
      tierCredentialsPath: s3.credentialsPath,
      tierTrustCertPath: join(s3.credentialsPath, 'ca.crt'),
      tierId: 'first',
    },
  });
  await send(broker, 0, MESSAGES);
  await expect
    .poll(() => readdirSync(join(folder, 'store', 'commitlog')), { timeout: 90_000 })
    .toHaveLength(1);
  const expected = Array.from({ length: MESSAGES }, (_, number) => `message ${number}`);
  expect(await served(broker, `message ${MESSAGES - 1}`)).toEqual(expected);
}, 180_000);
