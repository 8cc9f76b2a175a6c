/** A bucket of SeaweedFS that locks each object for a day, and in which one user may not delete. */
import { createHash, createHmac } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SignatureV4 } from '@smithy/signature-v4';
import { S3mini } from 's3mini';
import { KEYS, type Seaweed, WRITER_KEYS } from './seaweed.ts';

export const LOCKED_BUCKET = 'locked';

const LOCK =
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>';
const POLICY = JSON.stringify({
  Version: '2012-10-17',
  Statement: [
    {
      Effect: 'Deny',
      Principal: '*writer',
      Action: 's3:DeleteObject',
      Resource: `arn:aws:s3:::${LOCKED_BUCKET}/*`,
    },
  ],
});
const region = 'us-east-1';
const credentials = {
  accessKeyId: KEYS.AWS_ACCESS_KEY_ID,
  secretAccessKey: KEYS.AWS_SECRET_ACCESS_KEY,
};

/** `folder` gets the keys of that user. The client has all rights. */
export async function createLockedBucket({ client }: Seaweed, folder: string): Promise<S3mini> {
  const endpoint = `${client.endpoint.origin}/${LOCKED_BUCKET}`;
  await put(new URL(endpoint), '');
  await put(new URL(`${endpoint}?object-lock`), LOCK);
  await put(new URL(`${endpoint}?policy`), POLICY);
  mkdirSync(folder);
  for (const [name, text] of Object.entries(WRITER_KEYS)) writeFileSync(join(folder, name), text);
  return new S3mini({ ...credentials, endpoint, region });
}

/** A bucket with versions and no lock. */
export async function createVersionedBucket({ client }: Seaweed, name: string): Promise<S3mini> {
  const endpoint = `${client.endpoint.origin}/${name}`;
  await put(new URL(endpoint), '');
  return new S3mini({ ...credentials, endpoint, region });
}

export async function put(url: URL, body: string): Promise<void> {
  const { host, hostname, pathname: path, protocol, searchParams } = url;
  const signer = new SignatureV4({ service: 's3', region, credentials, sha256: Sha256 as never });
  const place = { protocol, hostname, path, query: Object.fromEntries(searchParams) };
  const headers = { host, 'x-amz-bucket-object-lock-enabled': 'true' };
  const signed = await signer.sign({ method: 'PUT', ...place, headers, body });
  const answer = await fetch(url, { method: 'PUT', headers: signed.headers, body });
  if (!answer.ok) throw new Error(`Cannot put ${url.href}: ${await answer.text()}`);
}

/** The signer calls it with `new`. */
function Sha256(secret?: Buffer) {
  return secret === undefined ? createHash('sha256') : createHmac('sha256', secret);
}
