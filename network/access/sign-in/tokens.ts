/**
 * The issuers that a server trusts, and a cache of the tokens that it has verified.
 *
 * Bound: the cache holds `KEPT_BYTES_MAX` of correctly signed tokens, and evicts the oldest first.
 */
import { Failure } from '../../../protocol/mod.ts';
import { DiskError, type Runtime, readTypedText, SampledWarning } from '../../../runtime/mod.ts';
import { type Claims, Issuer } from './issuer.ts';
import { parseIssuers } from './issuer-file.ts';

export interface TokenSettings {
  readonly tokenIssuersPath: string;
  readonly tokensWithoutTls: boolean;
}

export interface CheckedToken {
  readonly text: string;
  readonly issuerName: string;
  /** The claims, or a text that says what is wrong with the token. */
  readonly outcome: Claims | string;
  /** The version of the issuers and keys that gave `outcome`. A newer version invalidates it. */
  readonly generation: number;
  readonly checkedMs: number;
}

/** A token must fit into the headers of a gRPC call, which are limited to 16 KiB. */
export const TOKEN_LENGTH_MAX = 12_288;
const KEPT_BYTES_MAX = 8 * 1024 * 1024;
const RELOAD_MS = 5000;
/** A refusal is cached only this long, because the issuer may publish the token's key later. */
const REFUSAL_MS = 1000;

export class Tokens {
  readonly needsTls: boolean;
  readonly #runtime: Runtime;
  readonly #path: string;
  readonly #unreadable: SampledWarning;
  readonly #kept = new Map<string, CheckedToken>();
  #keptBytes = 0;
  #issuers = new Map<string, Issuer>();
  #file: string | undefined;
  #generation = 0;
  #loadedMs = Number.NEGATIVE_INFINITY;

  /**
   * `runtime` must not add TLS to connections. Throws a `Failure` or a `DiskError` that says what is
   * wrong with the file.
   */
  static open(runtime: Runtime, settings: TokenSettings): Tokens | undefined {
    return settings.tokenIssuersPath === '' ? undefined : new Tokens(runtime, settings);
  }

  private constructor(runtime: Runtime, settings: TokenSettings) {
    this.needsTls = !settings.tokensWithoutTls;
    this.#runtime = runtime;
    this.#path = settings.tokenIssuersPath;
    this.#unreadable = new SampledWarning(runtime, 'Goes on with the old issuers of tokens');
    this.#load();
    this.#reloadIfDue(runtime.clock.wallMs());
  }

  /** Whether a cached outcome is still valid. `nowMs` is wall clock time. */
  isCurrent({ checkedMs, generation, outcome }: CheckedToken, nowMs: number): boolean {
    this.#reloadIfDue(nowMs);
    if (generation !== this.#generation) return false;
    return typeof outcome !== 'string' || Math.abs(nowMs - checkedMs) < REFUSAL_MS;
  }

  /** `last` is the previous result for the same connection. */
  check(
    text: string,
    issuerName: string,
    last: CheckedToken | undefined,
  ): CheckedToken | Promise<CheckedToken> {
    const nowMs = this.#runtime.clock.wallMs();
    this.#reloadIfDue(nowMs);
    const known = last?.text === text ? last : this.#kept.get(text);
    const isKnown = known?.issuerName === issuerName && this.isCurrent(known, nowMs);
    return isKnown ? known : this.#verify(text, issuerName);
  }

  async #verify(given: string, issuerName: string): Promise<CheckedToken> {
    // Copies the token, because a substring would keep its whole source string in memory.
    const text = structuredClone(given);
    const generation = this.#generation;
    const outcome =
      (await this.#issuers.get(issuerName)?.verify(text)) ??
      `${this.#path} has no issuer "${issuerName}"`;
    const token = {
      text,
      issuerName,
      outcome,
      generation,
      checkedMs: this.#runtime.clock.wallMs(),
    };
    if (typeof outcome !== 'string') this.#keep(token);
    return token;
  }

  #keep(token: CheckedToken): void {
    if (!this.#kept.has(token.text)) this.#keptBytes += token.text.length;
    this.#kept.set(token.text, token);
    for (const oldest of this.#kept.keys()) {
      if (this.#keptBytes <= KEPT_BYTES_MAX) return;
      this.#kept.delete(oldest);
      this.#keptBytes -= oldest.length;
    }
  }

  #reloadIfDue(nowMs: number): void {
    if (Math.abs(nowMs - this.#loadedMs) < RELOAD_MS) return;
    this.#loadedMs = nowMs;
    try {
      this.#load();
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof Failure)) throw error;
      this.#unreadable.raise({ reason: error.message });
    }
    for (const issuer of this.#issuers.values()) issuer.refreshIfDue();
  }

  #load(): void {
    const { disk, log } = this.#runtime;
    const file = readIssuerFile(disk, this.#path);
    if (file === this.#file) return;
    const issuers = parseIssuers(file, this.#path).map((settings) => {
      const old = this.#issuers.get(settings.name);
      const isSame = old !== undefined && JSON.stringify(old.settings) === JSON.stringify(settings);
      return isSame ? old : new Issuer(this.#runtime, settings, () => void this.#generation++);
    });
    this.#issuers = new Map(issuers.map((issuer) => [issuer.settings.name, issuer]));
    this.#file = file;
    this.#generation++;
    log.info('Read the issuers of tokens', {
      path: this.#path,
      issuers: [...this.#issuers.keys()],
    });
  }
}

/** Why this server would refuse all tokens of the subject; undefined if it knows their issuer. */
export function whyNoIssuer(
  disk: Runtime['disk'],
  path: string,
  subject: string,
): string | undefined {
  if (path === '') return 'tokenIssuersPath is not set';
  const [wanted] = subject.split(':', 1);
  try {
    const names = parseIssuers(readIssuerFile(disk, path), path).map(({ name }) => name);
    if (names.some((name) => name === wanted)) return undefined;
    return `there is no issuer "${wanted}" (known: ${names.join(', ') || 'none'})`;
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof Failure)) throw error;
    return 'the file of issuers cannot be read';
  }
}

function readIssuerFile(disk: Runtime['disk'], path: string): string {
  return disk.exists(path) ? readTypedText(disk, path) : '[]';
}
