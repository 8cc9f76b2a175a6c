/**
 * The keys of an issuer from one place: a file, or the issuer itself. If the keys cannot be read, the
 * previous keys stay valid.
 *
 * Bound: a token with an unknown key makes the server reread the keys. Anybody can send such a token,
 * so the keys are read at most once in `PAUSE_MS`. During the pause, the token waits for the next read.
 * If it were refused instead, an attacker's tokens could keep a valid new key from being loaded.
 */

import { Failure } from '../../../protocol/mod.ts';
import {
  Certificates,
  DiskError,
  exchange,
  type HttpParts,
  NetworkError,
  type Runtime,
  readTypedText,
  SampledWarning,
  sleep,
  TlsError,
} from '../../../runtime/mod.ts';
import { type IssuerSettings, type Keys, parseDiscovery, parseKeys } from './issuer-file.ts';
import { type SigningKey, signingKeysOf } from './key-set.ts';

const PAUSE_MS = 1000;
const DISCOVERY_MS = 300_000;

export class KeySource {
  keys: readonly SigningKey[] = [];
  /** True if the keys were not refreshed during a long idle time. Tokens then wait for new keys. */
  isStale = false;
  readonly #runtime: Runtime;
  readonly #settings: IssuerSettings;
  readonly #onChange: () => void;
  readonly #unreadable: SampledWarning;
  #text = '[]';
  #readMs = Number.NEGATIVE_INFINITY;
  #reading: Promise<void> | undefined;

  /** `onChange` is called when earlier checks of tokens become invalid. */
  constructor(runtime: Runtime, settings: IssuerSettings, onChange: () => void) {
    this.#runtime = runtime;
    this.#settings = settings;
    this.#onChange = onChange;
    this.#unreadable = new SampledWarning(runtime, 'Cannot read the keys of an issuer of tokens');
  }

  refreshIfDue(): void {
    const ageMs = this.#runtime.clock.monotonicMs() - this.#readMs;
    if (this.#settings.keysPath === undefined && ageMs < DISCOVERY_MS) return;
    if (ageMs > 2 * DISCOVERY_MS) {
      this.isStale = true;
      this.#onChange();
    }
    void this.refresh();
  }

  refresh(): Promise<void> {
    return (this.#reading ??= this.#read().finally(() => {
      this.#readMs = this.#runtime.clock.monotonicMs();
      this.#reading = undefined;
      this.isStale = false;
    }));
  }

  async #read(): Promise<void> {
    const { clock, disk, internalErrors, log } = this.#runtime;
    const { keysPath, name } = this.#settings;
    const pauseMs = this.#readMs + PAUSE_MS - clock.monotonicMs();
    if (pauseMs > 0) await sleep(clock, pauseMs);
    try {
      const keys = keysPath
        ? parseKeys(readTypedText(disk, keysPath), keysPath)
        : await discoverKeys(this.#runtime, this.#settings);
      const text = JSON.stringify(keys);
      if (text === this.#text) return;
      this.keys = signingKeysOf(keys);
      this.#text = text;
      this.#onChange();
      const count = this.keys.length;
      const leftOut = keys.length - count;
      log.info('Read new keys of an issuer of tokens', { issuer: name, count, leftOut });
    } catch (error) {
      if ([DiskError, Failure, NetworkError, TlsError].some((kind) => error instanceof kind)) {
        this.#unreadable.raise({ issuer: name, reason: (error as Error).message });
      } else internalErrors.contain('reading the keys of an issuer', error);
    }
  }
}

const FETCH_MS_MAX = 5000;
const ANSWER_BYTES_MAX = 1024 * 1024;

/**
 * Fetches an issuer's keys by OpenID Connect Discovery. The keys' URL comes only from the issuer.
 *
 * Rejects with a `NetworkError`, a `TlsError` or a `Failure`.
 */
async function discoverKeys(
  runtime: Runtime,
  { issuer, trustCertPath: trusted }: IssuerSettings,
): Promise<Keys> {
  const authorities = trusted ? new Certificates(runtime, { trusted }).context : undefined;
  const late = new AbortController();
  const timer = runtime.clock.after(FETCH_MS_MAX, () => {
    late.abort(new NetworkError('TimedOut', `no answer within ${FETCH_MS_MAX} ms`));
  });
  const parts = { runtime, authorities, signal: late.signal };
  try {
    const page = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const address = parseDiscovery(await fetchText(parts, page), page, issuer);
    return parseKeys(await fetchText(parts, address), address);
  } finally {
    timer.cancel();
  }
}

async function fetchText(parts: HttpParts, address: string): Promise<string> {
  const url = new URL(address);
  const { status, body } = await exchange(parts, {
    url,
    method: 'GET',
    headers: {
      host: url.host,
      accept: 'application/json, application/jwk-set+json',
      'user-agent': 'gantry',
    },
    body: new Uint8Array(),
    answerBytesMax: ANSWER_BYTES_MAX,
  });
  if (status === 200) return body.toString();
  throw new NetworkError('Other', `Cannot read ${address}: status is ${status}, expected 200`);
}
