/**
 * A bucket of S3. The library forms requests and parses lists, `signing.ts` signs them, and the bytes
 * go through `exchange`. A request is repeated a few times if the network or the server fails.
 */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { S3mini } from 's3mini';
import {
  endOfTurn,
  exchange,
  type HttpAnswer,
  type HttpRequest,
  NetworkError,
  SLICE_BYTES,
  sleep,
} from '../runtime/mod.ts';
import { type Bucket, BucketError, type ListedObject } from './bucket.ts';
import type { KeySource } from './key-source.ts';
import { type KeyParts, RenewedKeys } from './keys.ts';
import { isMissingObject, Refusal, refusalOf, textOf } from './refusals.ts';
import { type Keys, signRequest } from './signing.ts';

const PAGE_OBJECTS = 1000;
const RETRY_PAUSES_MS = [200, 1000, 3000];
/** A restore must not lose hours of work because the kubelet takes a minute to bring new keys. */
const KEY_PAUSES_MS = [...RETRY_PAUSES_MS, 10_000, 20_000, 30_000, 60_000];

/** Names the next page of a list. Tencent COS documents only the older `marker`. */
type PageParameter = 'continuation-token' | 'marker';

export interface Account {
  /** Of the bucket. */
  readonly url: string;
  /** The same with the bucket in the host name, for servers that refuse it in the path. */
  readonly virtualUrl: string;
  /** Empty, or ends with a slash. */
  readonly folder: string;
  readonly region: string;
  readonly source: KeySource;
}

export class S3Bucket implements Bucket {
  readonly #parts: KeyParts;
  readonly #account: Account;
  readonly #keys: RenewedKeys;
  #url: string;
  #pageParameter: PageParameter = 'continuation-token';
  /** Before that, refused keys are a mistake in the settings, which is reported at once. */
  #hasSucceeded = false;

  constructor(parts: KeyParts, account: Account) {
    this.#parts = parts;
    this.#account = account;
    this.#keys = new RenewedKeys(parts, account.source);
    this.#url = account.url;
  }

  async *list(prefix: string): AsyncGenerator<ListedObject[]> {
    const { folder } = this.#account;
    let token: string | undefined;
    do {
      const page = await this.#attempt('list', prefix, async (whole) => {
        const found = await this.#client().listObjectsPaged('/', whole, PAGE_OBJECTS, token);
        if (!found?.objects) throw new Error('no list');
        return { objects: found.objects, next: found.nextContinuationToken };
      });
      yield page.objects.map(({ Key, Size, LastModified }) => ({
        key: Key.slice(folder.length),
        bytes: Size,
        writtenMs: LastModified.getTime(),
      }));
      token = page.next;
    } while (token);
  }

  async find(key: string): Promise<Buffer | undefined> {
    const found = await this.#attempt('read', key, (whole) =>
      this.#client().getObjectArrayBuffer(whole),
    );
    return found === null ? undefined : Buffer.from(found);
  }

  async findPart(key: string, position: number, bytes: number): Promise<Buffer | undefined> {
    // The library sends any header that it is given as one for encryption.
    const headers = { range: `bytes=${position}-${position + bytes - 1}` };
    const found = await this.#attempt('read', key, (whole) =>
      this.#client().getObjectArrayBuffer(whole, {}, headers as never),
    );
    return found === null ? undefined : Buffer.from(found);
  }

  async write(key: string, bytes: Buffer): Promise<void> {
    // With this header the server refuses bytes that were damaged on their way.
    const headers: Record<string, string> = { 'content-md5': await this.#md5Of(bytes) };
    await this.#attempt('write', key, (whole) =>
      this.#client().putObject(whole, bytes, undefined, undefined, headers),
    );
  }

  async remove(key: string): Promise<void> {
    await this.#attempt('remove', key, (whole) => this.#client().deleteObject(whole));
  }

  /** It knows no session tokens. Without keys, it leaves its requests unsigned. */
  #client(): S3mini {
    return new S3mini({
      accessKeyId: '',
      secretAccessKey: '',
      endpoint: this.#url,
      fetch: (target, init) => this.#fetch(new URL(target as string), init ?? {}),
    });
  }

  async #attempt<T>(verb: string, key: string, run: (whole: string) => Promise<T>): Promise<T> {
    const { runtime, signal } = this.#parts;
    const { folder, virtualUrl } = this.#account;
    const whole = `${folder}${key}`;
    for (let failures = 0; ; failures++) {
      const url = this.#url;
      try {
        return await run(whole);
      } catch (error) {
        signal?.throwIfAborted();
        const { reaction, message, lacksKeys } = asRefusal(error);
        if (reaction === 'use virtual host') this.#url = virtualUrl;
        if (url !== this.#url) continue;
        const usual = reaction === 'wait' ? RETRY_PAUSES_MS : [];
        const pauseMs = (lacksKeys && this.#hasSucceeded ? KEY_PAUSES_MS : usual)[failures];
        if (pauseMs === undefined) {
          throw new BucketError(`Cannot ${verb} ${url}/${whole}: ${message}`);
        }
        await sleep(runtime.clock, pauseMs, signal);
      }
    }
  }

  async #fetch(url: URL, { method = 'GET', headers, body }: RequestInit): Promise<Response> {
    url.search = url.search.replace('continuation-token=', `${this.#pageParameter}=`);
    const answer = await this.#sendSigned({
      url,
      method,
      headers: headers as Record<string, string>,
      body: body instanceof Uint8Array ? body : Buffer.alloc(0),
    });
    const isList = url.searchParams.has('list-type');
    requireRange(headers, answer);
    if (answer.status < 300) {
      if (isList) this.#pageParameter = findPageParameter(url, answer) ?? this.#pageParameter;
      this.#hasSucceeded = true;
      return new Response(answer.body);
    }
    if (isList || method === 'PUT' || !isMissingObject(answer)) throw refusalOf(answer);
    return new Response(null, { status: method === 'DELETE' ? 204 : 404 });
  }

  /** If the keys are refused and their source has other ones, those get one try. */
  async #sendSigned(request: HttpRequest): Promise<HttpAnswer> {
    const { clock } = this.#parts.runtime;
    const send = async (keys: Keys): Promise<HttpAnswer> =>
      exchange(this.#parts, await signRequest(request, keys, this.#account.region, clock.wallMs()));
    const used = await this.#keys.current();
    const answer = await send(used);
    if (answer.status < 300 || refusalOf(answer).reaction !== 'renew keys') return answer;
    const renewed = await this.#keys.renew();
    return isDeepStrictEqual(renewed, used) ? answer : send(renewed);
  }

  async #md5Of(bytes: Buffer): Promise<string> {
    const hash = createHash('md5');
    for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
      hash.update(bytes.subarray(at, at + SLICE_BYTES));
      await endOfTurn(this.#parts.runtime.clock);
    }
    return hash.digest('base64');
  }
}

/** The library takes any other page for an empty list, and a page without a token for the last one. */
function findPageParameter(url: URL, answer: HttpAnswer): PageParameter | undefined {
  if (!answer.body.includes('ListBucketResult')) throw new Error('no list');
  if (textOf(answer, 'IsTruncated') !== 'true') return undefined;
  if (textOf(answer, 'NextContinuationToken') !== '') return 'continuation-token';
  if (!['', url.searchParams.get('marker')].includes(textOf(answer, 'NextMarker'))) return 'marker';
  throw new Refusal('the list is not complete; use a storage that has ListObjectsV2', 'give up');
}

function requireRange(headers: RequestInit['headers'], { status }: HttpAnswer): void {
  if (status !== 200 || !('range' in (headers ?? {}))) return;
  throw new Refusal('the answer has the whole object; use a storage that reads ranges', 'give up');
}

function asRefusal(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  if (error instanceof NetworkError) return new Refusal(error.message, 'wait');
  // A file with a key or a token cannot be read.
  if (error instanceof BucketError) return new Refusal(error.message, 'give up', true);
  // The library throws plain errors for answers that it cannot parse.
  return new Refusal('the answer is not one of S3; check the endpoint', 'give up');
}
