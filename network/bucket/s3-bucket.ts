/**
 * An S3 bucket. The library s3mini lists objects, `signing.ts` signs all requests, and the bytes go
 * through an `HttpClient`. A request is repeated a few times if the network or the server fails.
 *
 * Each successful answer is checked for completeness, so that a truncated answer is not taken as whole.
 */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { S3mini } from 's3mini';
import {
  endOfTurn,
  type HttpAnswer,
  HttpClient,
  type HttpRequest,
  NetworkError,
  SLICE_BYTES,
  sleep,
} from '../../runtime/mod.ts';
import { type Bucket, BucketError, type ListedObject } from './bucket.ts';
import type { KeySource } from './key-source.ts';
import { type KeyParts, RenewedKeys } from './keys.ts';
import { isBeyondObject, isMissingObject, Refusal, refusalOf, textOf } from './refusals.ts';
import { S3Versions, type VersionRequest } from './s3-versions.ts';
import { type Keys, signRequest } from './signing.ts';

const PAGE_OBJECTS = 1000;
const RETRY_PAUSES_MS = [200, 1000, 3000];
/** Pauses after throttling. They are long, because one failed request wastes a whole upload. */
const THROTTLED_PAUSES_MS = [200, 500, 1000, 2000, 4000, 8000];
/** Pauses while access keys are refused. The kubelet may need a minute to deliver new keys. */
const KEY_PAUSES_MS = [...RETRY_PAUSES_MS, 10_000, 20_000, 30_000, 60_000];
/** Idle timeout of each attempt to read a range. It starts short, because a consumer is waiting. */
const PART_SILENT_MS = [2000, 4000, 8000, 16_000];
const IDLE_CONNECTIONS_MAX = 64;
/** How much of an object's end is read back if the answer to its write proves nothing. */
const PROOF_BYTES = 4096;
const NO_BODY = Buffer.alloc(0);
const UNKNOWN_AUTHORITY = /^.*?(?:first|issuer|self-signed) certificate/;

/** The query parameter for the next page of a list. Tencent COS documents only the older `marker`. */
type PageParameter = 'continuation-token' | 'marker';

export interface Account {
  readonly url: string;
  /** The URL with the bucket in the host name, for servers that refuse the bucket in the path. */
  readonly virtualUrl: string;
  /** The prefix of all object keys. It is empty or ends with a slash. */
  readonly folder: string;
  readonly region: string;
  readonly source: KeySource;
  readonly failsFast: boolean;
}

export class S3Bucket implements Bucket {
  readonly versions: S3Versions;
  readonly #parts: KeyParts;
  readonly #account: Account;
  readonly #keys: RenewedKeys;
  readonly #http: HttpClient;
  #url: string;
  #pageParameter: PageParameter = 'continuation-token';
  /** Before the first success, refused access keys indicate wrong settings, and are not retried. */
  #hasSucceeded = false;
  #hasSeenVersions = false;

  constructor(parts: KeyParts, account: Account) {
    this.#parts = parts;
    this.#account = account;
    this.#keys = new RenewedKeys(parts, account.source);
    this.#http = new HttpClient(parts, IDLE_CONNECTIONS_MAX);
    this.#url = account.url;
    this.versions = new S3Versions({
      folder: account.folder,
      hasSeenVersions: () => this.#hasSeenVersions,
      ask: (request, read) => this.#askVersions(request, read),
    });
  }

  async *list(prefix: string): AsyncGenerator<ListedObject[]> {
    const { folder } = this.#account;
    let token: string | undefined;
    do {
      const page = await this.#attempt('list', prefix, (whole) => this.#listPage(whole, token));
      yield page.objects.map(({ Key, Size, LastModified }) => ({
        key: Key.slice(folder.length),
        bytes: Size,
        writtenMs: LastModified.getTime(),
      }));
      token = page.next;
    } while (token);
  }

  find(key: string): Promise<Buffer | undefined> {
    return this.#attempt('read', key, async (whole) => {
      const answer = await this.#ask(whole, { method: 'GET' });
      if (answer !== undefined) requireWholeObject(answer);
      return answer?.body;
    });
  }

  findPart(key: string, position: number, bytes: number): Promise<Buffer | undefined> {
    const headers = { range: `bytes=${position}-${position + bytes - 1}` };
    return this.#attempt('read', key, async (whole, failures) => {
      const silentMs = PART_SILENT_MS[failures] ?? Math.max(...PART_SILENT_MS);
      const answer = await this.#ask(whole, { method: 'GET', headers, silentMs });
      if (answer !== undefined && isBeyondObject(answer)) return Buffer.alloc(0);
      if (answer !== undefined) requireRange(answer, position, bytes);
      return answer?.body;
    });
  }

  async write(key: string, body: Buffer): Promise<void> {
    const md5 = await this.#md5Of(body);
    const headers = {
      'content-length': String(body.length),
      'content-type': 'application/octet-stream',
      // This header makes the server refuse a body that was damaged in transit.
      'content-md5': md5.toString('base64'),
    };
    const answer = await this.#attempt('write', key, (whole) =>
      this.#ask(whole, { method: 'PUT', headers, body }),
    );
    if (answer !== undefined && hasChecksum(answer, md5)) return;
    const reason = await this.#readBack(key, body);
    if (reason === undefined) return;
    throw new BucketError(
      `Cannot write ${this.#url}/${this.#account.folder}${key}: the server reports success, but ${reason}`,
    );
  }

  async remove(key: string): Promise<void> {
    await this.#attempt('remove', key, (whole) => this.#ask(whole, { method: 'DELETE' }));
  }

  #askVersions<T>({ key, method, query, verb }: VersionRequest, read: (answer: HttpAnswer) => T) {
    return this.#attempt(verb, key, async (whole) => {
      const path = method === 'GET' ? '' : escapePath(whole);
      const url = new URL(`${this.#url}/${path}?${new URLSearchParams(query).toString()}`);
      return read(await this.#sendSigned({ url, method, headers: {}, body: NO_BODY }));
    });
  }

  /** Resolves with the reason why the object is not `body`, as far as its size and its end show. */
  async #readBack(key: string, body: Buffer): Promise<string | undefined> {
    const position = Math.max(0, body.length - PROOF_BYTES);
    try {
      const found = await (position === 0
        ? this.find(key)
        : this.findPart(key, position, PROOF_BYTES + 1));
      if (found?.equals(body.subarray(position)) === true) return undefined;
      return 'does not have the object; check the endpoint and the proxies before the storage';
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      return `does not show the object. ${error.message}`;
    }
  }

  /** Undefined if there is no such object. */
  async #ask(whole: string, asked: Partial<HttpRequest> & Pick<HttpRequest, 'method'>) {
    const url = new URL(`${this.#url}/${escapePath(whole)}`);
    const answer = await this.#sendSigned({ url, headers: {}, body: NO_BODY, ...asked });
    if (answer.status < 300) {
      this.#hasSucceeded = true;
      this.#hasSeenVersions ||= (answer.headers['x-amz-version-id'] ?? 'null') !== 'null';
      return answer;
    }
    if (asked.headers?.['range'] !== undefined && isBeyondObject(answer)) return answer;
    if (asked.method === 'PUT' || !isMissingObject(answer)) throw refusalOf(answer);
    return undefined;
  }

  /** s3mini gets no access keys, as it does not support session tokens. We sign its requests. */
  async #listPage(whole: string, token: string | undefined) {
    let count = 0;
    const fetch = async (target: unknown): Promise<Response> => {
      const answer = await this.#fetchPage(new URL(target as string));
      count += countListed(answer);
      return new Response(answer.body);
    };
    const lister = new S3mini({ accessKeyId: '', secretAccessKey: '', endpoint: this.#url, fetch });
    const found = await lister.listObjectsPaged('/', whole, PAGE_OBJECTS, token);
    const objects = found?.objects?.filter(
      ({ Key, LastModified, Size }) =>
        Key.startsWith(whole) && Size >= 0 && Number.isFinite(LastModified.getTime()),
    );
    if (objects?.length !== count) throw new Error('no list');
    return { objects, next: found?.nextContinuationToken };
  }

  async #attempt<T>(
    verb: string,
    key: string,
    run: (whole: string, failures: number) => Promise<T>,
  ): Promise<T> {
    const { runtime, signal } = this.#parts;
    const { failsFast, folder, virtualUrl } = this.#account;
    const whole = `${folder}${key}`;
    for (let failures = 0; ; failures++) {
      const url = this.#url;
      try {
        return await run(whole, failures);
      } catch (error) {
        signal?.throwIfAborted();
        const refusal = asRefusal(error);
        const { reaction, message, lacksKeys } = refusal;
        if (reaction === 'use virtual host') this.#url = virtualUrl;
        if (url !== this.#url) continue;
        const usual = pausesAfter(refusal);
        const awaitsKeys = lacksKeys && this.#hasSucceeded && !failsFast;
        const pauseMs = (awaitsKeys ? KEY_PAUSES_MS : usual)[failures];
        if (pauseMs === undefined) {
          throw new BucketError(`Cannot ${verb} ${url}/${whole}: ${message}`, {
            isRefusal: refusal.isFinal,
          });
        }
        // Add jitter, so that requests that failed together are not repeated together.
        await sleep(runtime.clock, pauseMs + runtime.random.below(pauseMs / 2), signal);
      }
    }
  }

  async #fetchPage(url: URL): Promise<HttpAnswer> {
    url.search = url.search.replace('continuation-token=', `${this.#pageParameter}=`);
    const answer = await this.#sendSigned({ url, method: 'GET', headers: {}, body: NO_BODY });
    if (answer.status >= 300) throw refusalOf(answer);
    requireWholeList(answer);
    this.#pageParameter = findPageParameter(url, answer) ?? this.#pageParameter;
    this.#hasSucceeded = true;
    return answer;
  }

  /** If the access keys are refused and their source has new ones, tries once more with those. */
  async #sendSigned(request: HttpRequest): Promise<HttpAnswer> {
    const { clock } = this.#parts.runtime;
    const send = async (keys: Keys): Promise<HttpAnswer> =>
      this.#http.exchange(await signRequest(request, keys, this.#account.region, clock.wallMs()));
    const used = await this.#keys.current();
    const answer = await send(used);
    if (answer.status < 300 || refusalOf(answer).reaction !== 'renew keys') return answer;
    const renewed = await this.#keys.renew();
    return isDeepStrictEqual(renewed, used) ? answer : send(renewed);
  }

  async #md5Of(bytes: Buffer): Promise<Buffer> {
    const hash = createHash('md5');
    for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
      hash.update(bytes.subarray(at, at + SLICE_BYTES));
      await endOfTurn(this.#parts.runtime.clock);
    }
    return hash.digest();
  }
}

/** The parameter for the next page, if any. Throws if none works, as s3mini would silently stop. */
function findPageParameter(url: URL, answer: HttpAnswer): PageParameter | undefined {
  if (textOf(answer, 'IsTruncated') !== 'true') return undefined;
  if (textOf(answer, 'NextContinuationToken') !== '') return 'continuation-token';
  if (!['', url.searchParams.get('marker')].includes(textOf(answer, 'NextMarker'))) return 'marker';
  throw new Refusal('the list is not complete; use a storage that has ListObjectsV2', 'give up');
}

/** Escapes all but letters, digits, `-._~` and slashes, as the signature requires. */
function escapePath(path: string): string {
  const escapeOne = (sign: string) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`;
  return encodeURIComponent(path)
    .replace(/[!'()*]/g, escapeOne)
    .replaceAll('%2F', '/');
}

function pausesAfter({ reaction }: Refusal): readonly number[] {
  if (reaction === 'slow down') return THROTTLED_PAUSES_MS;
  return reaction === 'wait' ? RETRY_PAUSES_MS : [];
}

/** Replaces Node's advice about an unknown certificate authority with the settings that help here. */
function explainUntrusted(message: string): string {
  const reason = UNKNOWN_AUTHORITY.exec(message)?.[0];
  if (reason === undefined) return message;
  return `${reason}: name its authority in s3.caSecretName, or in the option that ends in TrustCertPath`;
}

function asRefusal(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  if (error instanceof NetworkError) return new Refusal(explainUntrusted(error.message), 'wait');
  // The file with an access key or a token cannot be read.
  if (error instanceof BucketError) return new Refusal(error.message, 'give up', true);
  // The library throws plain errors for answers that it cannot parse.
  return new Refusal('the answer is not one of S3; check the endpoint', 'give up');
}

const CONTENT_RANGE = /^bytes (\d+)-(\d+)\/(\d+|\*)$/;
const LIST_START = /^[^<]*(?:<\?xml[^>]*>\s*)?<ListBucketResult[\s>]/;

/** Requires a length or chunked encoding, to tell a broken connection from the end of the body. */
function requireWholeObject(answer: HttpAnswer): void {
  const { headers, status } = answer;
  requireNoPage(answer);
  const isChunked = /chunked$/i.test(headers['transfer-encoding'] ?? '');
  if (status === 200 && (isChunked || headers['content-length'] !== undefined)) return;
  throw new Refusal(
    'the answer may be only a part of the object; let proxies pass on the status and Content-Length',
    'wait',
  );
}

/** Requires the range that was asked for. It may be shorter only at the end of the object. */
function requireRange(answer: HttpAnswer, position: number, bytes: number): void {
  const { body, headers, status } = answer;
  requireNoPage(answer);
  if (status === 200) {
    throw new Refusal(
      'the answer has the whole object; use a storage that reads ranges',
      'give up',
    );
  }
  const [, first, last, size] = CONTENT_RANGE.exec(headers['content-range'] ?? '') ?? [];
  const end = Math.min(position + bytes, size === '*' ? Infinity : Number(size));
  if (Number(first) === position && Number(last) + 1 === end && body.length === end - position) {
    return;
  }
  throw new Refusal('the answer has another range; check the proxies before the storage', 'wait');
}

/** Requires a complete list. s3mini would read any other answer as an empty list or a last page. */
function requireWholeList({ body, status }: HttpAnswer): void {
  const text = body.toString('latin1');
  if (status !== 200 || !LIST_START.test(text)) throw new Error('no list');
  if (text.trimEnd().endsWith('</ListBucketResult>')) return;
  throw new Refusal('the list is cut; check the network to the storage', 'wait');
}

/** The number of objects that a list has, for a comparison with those that were understood. */
function countListed({ body }: HttpAnswer): number {
  return body.toString('latin1').split('<Contents').length - 1;
}

/** Whether the answer to a write has the checksum of the object. Server-side encryption hides it. */
function hasChecksum({ headers }: HttpAnswer, md5: Buffer): boolean {
  return headers['etag']?.replaceAll('"', '').toLowerCase() === md5.toString('hex');
}

/** No object is stored as HTML, so such an answer is the page of a proxy, as during maintenance. */
function requireNoPage({ headers }: HttpAnswer): void {
  if (!/^text\/html/i.test(headers['content-type'] ?? '')) return;
  throw new Refusal('the answer is a web page; check the proxies before the storage', 'wait');
}
