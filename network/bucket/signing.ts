/** Signature Version 4, by the signer of the AWS SDK. It gets keys and time from us, and does no I/O. */
import { createHash, createHmac, type Hash } from 'node:crypto';
import { SignatureV4 } from '@smithy/signature-v4';
import { type HttpRequest } from '../../runtime/mod.ts';

export interface Keys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Empty for permanent keys. */
  readonly sessionToken: string;
  /** Absent for keys from files, which do not state an expiry. */
  readonly expiresMs?: number;
}

/** Content-Length is not signed, as a proxy may change it. Ceph needs Content-Type to be signed. */
const UNSIGNED_HEADERS = new Set(['content-length']);

export async function signRequest(
  request: HttpRequest,
  credentials: Keys,
  region: string,
  nowMs: number,
): Promise<HttpRequest> {
  const { url, method } = request;
  const signer = new SignatureV4({
    service: 's3',
    region,
    credentials,
    sha256: Sha256,
    uriEscapePath: false,
  });
  const { headers } = await signer.sign(
    {
      method,
      protocol: url.protocol,
      hostname: url.hostname,
      path: url.pathname,
      query: Object.fromEntries(url.searchParams),
      // The payload need not be signed, because the signed Content-MD5 protects it.
      headers: { ...request.headers, host: url.host, 'x-amz-content-sha256': 'UNSIGNED-PAYLOAD' },
    },
    { signingDate: new Date(nowMs), unsignableHeaders: UNSIGNED_HEADERS },
  );
  return { ...request, headers };
}

/** Adapts Node's hashes to the signer's interface. The signer passes only strings and byte arrays. */
class Sha256 {
  readonly #hash: Hash | ReturnType<typeof createHmac>;

  constructor(secret?: unknown) {
    this.#hash =
      secret === undefined
        ? createHash('sha256')
        : createHmac('sha256', secret as string | Uint8Array);
  }

  update(bytes: unknown): void {
    this.#hash.update(bytes as string | Uint8Array);
  }

  digest(): Promise<Uint8Array> {
    return Promise.resolve(this.#hash.digest());
  }
}
