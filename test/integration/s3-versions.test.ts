/** Hidden objects on a real S3 server, with versions, object lock and a lifecycle rule. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { HiddenObjects } from '../../broker/mod.ts';
import { openBucket } from '../../network/bucket/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { Scratch } from '../processes/scratch.ts';
import {
  createLockedBucket,
  createVersionedBucket,
  LOCKED_BUCKET,
  put,
} from '../s3/locked-bucket.ts';
import { BUCKET, startSeaweed } from '../s3/seaweed.ts';

const RULE =
  '<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter><NoncurrentVersionExpiration><NoncurrentDays>90</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>';

test('hidden objects go with all their versions, unless a lock or a rule of the owner holds them', async () => {
  using scratch = new Scratch();
  await using s3 = await startSeaweed(join(scratch.path, 's3'));
  const runtime = nodeRuntime();
  const endpoint = s3.client.endpoint.origin;
  const clients = {
    [BUCKET]: s3.client,
    [LOCKED_BUCKET]: await createLockedBucket(s3, join(scratch.path, 'writer')),
    plain: await createVersionedBucket(s3, 'plain'),
    ruled: await createVersionedBucket(s3, 'ruled'),
  };
  await put(new URL(`${endpoint}/ruled?lifecycle`), RULE);
  const sweep = async (name: keyof typeof clients) => {
    const { credentialsPath } = s3;
    const place = {
      endpoint,
      bucket: name,
      prefix: 'mq',
      region: 'us-east-1',
      isVirtualHost: false,
    };
    const none = {
      trustCertPath: '',
      stsEndpoint: '',
      roleArn: '',
      podIdentityEndpoint: '',
      tokenPath: '',
    };
    const bucket = await openBucket(runtime, { ...place, ...none, credentialsPath });
    for (const key of ['log/gone', 'log/gone', 'log/kept']) {
      await bucket.write(key, Buffer.from(key));
    }
    await bucket.remove('log/gone');
    // As if the week had passed.
    const hidden = new HiddenObjects(runtime, () => Infinity);
    await hidden.sweep({
      versions: bucket.versions,
      folders: ['log/'],
      findExpired: async (all) => all,
    });
    expect([await bucket.find('log/gone'), String(await bucket.find('log/kept'))]).toEqual([
      undefined,
      'log/kept',
    ]);
    return [(await clients[name].listObjectVersions('mq/log/gone'))?.length, hidden.problem];
  };
  expect(await sweep(BUCKET)).toEqual([0, undefined]);
  expect(await sweep('plain')).toEqual([0, undefined]);
  expect(await sweep('ruled')).toEqual([3, undefined]);
  expect(await sweep(LOCKED_BUCKET)).toEqual([
    3,
    expect.stringContaining('Cannot remove a version'),
  ]);
}, 180_000);
