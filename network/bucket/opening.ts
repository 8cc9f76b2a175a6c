/**
 * Checks the settings of a bucket and opens it. Its keys come only from the named source: they are
 * never taken from the environment or from a metadata service.
 */
import { Certificates, DiskError, type Runtime, TlsError } from '../../runtime/mod.ts';
import { type Bucket, BucketError } from './bucket.ts';
import type { KeySettings } from './key-source.ts';

export interface BucketSettings extends KeySettings {
  /** The storage's URL, such as `https://s3.example.com:9000`. */
  readonly endpoint: string;
  readonly bucket: string;
  /** The folder in the bucket; may be empty. */
  readonly prefix: string;
  readonly region: string;
  /** Whether the bucket is named in the host name, and not in the path. */
  readonly isVirtualHost: boolean;
  /** A PEM file of trusted certificate authorities. If empty, Node's own list is used. */
  readonly trustCertPath: string;
  /** Whether a request fails within seconds if its keys are refused. For callers with own retries. */
  readonly failsFast?: boolean;
}

const ENDPOINT = /^https?:\/\/[\w.:[\]-]+\/?$/;
const BUCKET = /^[a-z\d][a-z\d._-]*$/;

/** Makes no request yet. When `signal` is aborted, all requests reject with its reason. */
export async function openBucket(
  runtime: Runtime,
  settings: BucketSettings,
  signal?: AbortSignal,
): Promise<Bucket> {
  const { failsFast = false, prefix, region, trustCertPath: trusted } = settings;
  const urls = urlsOf(settings);
  const folders = prefix.split('/').filter((name) => name !== '');
  if (folders.some((name) => name === '.' || name === '..')) {
    throw new BucketError(`Cannot use the prefix "${prefix}": expected no folder . or ..`);
  }
  try {
    const authorities = trusted === '' ? undefined : new Certificates(runtime, { trusted }).context;
    // Import late, so that only a process that uses a bucket loads the libraries and HTTP.
    const { S3Bucket } = await import('./s3-bucket.ts');
    const { keySourceOf } = await import('./key-source.ts');
    const source = keySourceOf(settings, new URL(settings.endpoint));
    const folder = folders.map((name) => `${name}/`).join('');
    const account = { ...urls, failsFast, folder, region, source };
    return new S3Bucket({ runtime, authorities, signal }, account);
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof TlsError)) throw error;
    throw new BucketError(error.message, { cause: error });
  }
}

function urlsOf({ endpoint, bucket, isVirtualHost }: BucketSettings): {
  url: string;
  virtualUrl: string;
} {
  // The message does not quote the endpoint, because it may contain a password.
  if (!ENDPOINT.test(endpoint) || !URL.canParse(endpoint)) {
    throw new BucketError(
      'Cannot use the endpoint: expected http:// or https://, a host and perhaps a port',
    );
  }
  const { protocol, host } = new URL(endpoint);
  const virtualUrl = `${protocol}//${bucket}.${host}`;
  const url = isVirtualHost ? virtualUrl : `${protocol}//${host}/${bucket}`;
  if (BUCKET.test(bucket) && URL.canParse(url)) {
    return { url, virtualUrl: URL.canParse(virtualUrl) ? virtualUrl : url };
  }
  throw new BucketError(
    `Cannot use the bucket "${bucket}" at ${endpoint}: expected lower-case letters, digits and ._-, and for a virtual host an endpoint with a name`,
  );
}
