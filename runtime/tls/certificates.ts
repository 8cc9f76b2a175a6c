/**
 * Certificates and keys in PEM files. A new connection reloads the files if the last read was at least
 * `RELOAD_MS` ago. If the new files do not match each other, as when only one is updated yet, the old
 * certificates stay in use.
 */
import { type KeyObject, X509Certificate } from 'node:crypto';
import type { SecureContext, TLSSocket } from 'node:tls';
import { DiskError } from '../disk.ts';
import { readBytes } from '../durable-file.ts';
import type { Runtime } from '../runtime.ts';
import { requireAsciiValues } from '../typed-text.ts';
import { contextOptionsOf, namesIn, type TlsChoice } from './handshake.ts';
import { makeCertificate } from './make-certificate.ts';
import { hasOldCipher, openPrivateKey } from './private-key.ts';
import { tlsModule } from './tls-module.ts';
import type { KeyPair } from './x509.ts';

const RELOAD_MS = 5_000;
const PEM_BLOCK =
  /^\uFEFF?-----BEGIN ([A-Z\d ]+)-----[ \t]*$(?:(?!-----)[^])*^-----END \1-----[ \t]*$/gm;
/** Matches the BEGIN or END line of a PEM block, or a truncated BEGIN line at the end of the file. */
const PEM_MARK = /-----(?:BEGIN |END |B[EGIN]*$)/;
/** The self-signed certificate, for clients that want TLS and accept any certificate. */
const SELF_SIGNED = { commonName: 'localhost', names: ['localhost'], validDays: 3650 };

/** Paths of PEM files. Empty or absent paths are not used. */
export interface PemFiles extends TlsChoice {
  /** This side's certificate, followed by its intermediate certificates. */
  readonly certificate?: string;
  readonly key?: string;
  readonly keyPassword?: string;
  /** The trusted authorities; by default those of the system. */
  readonly trusted?: string;
  /** Whether to use a self-signed certificate, which is made in memory when it is first needed. */
  readonly isSelfSigned?: boolean;
}

export type PemTexts = Readonly<Record<'certificate' | 'key' | 'trusted', string>>;

export class Certificates {
  readonly #runtime: Pick<Runtime, 'disk' | 'log' | 'clock'>;
  readonly #files: PemFiles;
  readonly #trustedText: string | undefined;
  readonly #ownNames = new Set<string>();
  #nextReloadMs: number;
  /** The content of the files at the last read. */
  #texts: PemTexts;
  #context: SecureContext | undefined;
  #selfSigned: KeyPair | undefined;

  /**
   * If `trustedText` is given, it is used, and `files.trusted` is only its name in messages. Throws a
   * `TlsError` that says which file is wrong, and how.
   */
  constructor(
    runtime: Pick<Runtime, 'disk' | 'log' | 'clock'>,
    files: PemFiles,
    trustedText?: string,
  ) {
    this.#trustedText = trustedText;
    this.#runtime = runtime;
    this.#files = files;
    this.#texts = this.#read();
    if (files.isSelfSigned === true) checkTexts(this.#texts, files);
    else this.#context = this.#makeContext();
    this.#nextReloadMs = runtime.clock.monotonicMs() + RELOAD_MS;
  }

  get context(): SecureContext {
    this.#context ??= this.#makeContext();
    this.#reloadIfDue();
    return this.#context;
  }

  /** All names that this server's certificate has had. Other servers may still use an earlier name. */
  get ownNames(): ReadonlySet<string> {
    this.#reloadIfDue();
    return this.#ownNames;
  }

  #makeContext(): SecureContext {
    if (this.#files.isSelfSigned === true) {
      this.#selfSigned ??= makeCertificate({ ...SELF_SIGNED, nowMs: this.#runtime.clock.wallMs() });
    }
    const context = contextOf(this.#texts, this.#files, this.#selfSigned);
    const { certificate } = this.#texts;
    for (const name of certificate === '' ? [] : namesIn(new X509Certificate(certificate))) {
      this.#ownNames.add(name);
    }
    return context;
  }

  #reloadIfDue(): void {
    const { clock, log } = this.#runtime;
    if (clock.monotonicMs() < this.#nextReloadMs) return;
    this.#nextReloadMs = clock.monotonicMs() + RELOAD_MS;
    try {
      const texts = this.#read();
      if (isSame(texts, this.#texts)) return;
      this.#texts = texts;
      this.#context = this.#makeContext();
      log.info('Read new certificates', { ...this.#files, keyPassword: undefined });
    } catch (error) {
      if (!(error instanceof TlsError)) throw error;
      log.warn('Goes on with the old certificates', { reason: error.message });
    }
  }

  #read(): PemTexts {
    const { certificate, key, trusted } = this.#files;
    return {
      certificate: this.#readFile(certificate),
      key: this.#readFile(key),
      trusted: this.#trustedText ?? this.#readFile(trusted),
    };
  }

  #readFile(path = ''): string {
    if (path === '') return '';
    try {
      const { disk } = this.#runtime;
      if (disk.exists(path)) return requireAsciiValues(readBytes(disk, path), path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      throw new TlsError(error.message, { cause: error });
    }
    throw new TlsError(`Cannot use TLS: there is no file ${path}`);
  }
}

/** `files` gives the texts their names in error messages. A text without a name is ignored. */
export function contextOf(texts: PemTexts, files: PemFiles, selfSigned?: KeyPair): SecureContext {
  const key = checkTexts(texts, files)?.export({ type: 'pkcs8', format: 'pem' });
  const { certificate, trusted } = texts;
  try {
    return tlsModule().createSecureContext({
      ...selfSigned,
      ...(files.certificate && { cert: certificate, key }),
      ...contextOptionsOf(files),
      // Like Java, trust every listed authority, also one that is not a root.
      ...(files.trusted && { ca: trusted, allowPartialTrustChain: true }),
      // Without a session id context, clients with a certificate could not resume a session by ticket.
      sessionIdContext: 'gantry',
    });
  } catch (cause) {
    // The first certificate of each file is valid, so the error is in a later certificate.
    const names = [files.certificate, files.trusted].filter(Boolean).join(' or ');
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new TlsError(`Cannot use TLS: expected whole certificates in ${names}: ${reason}`, {
      cause,
    });
  }
}

function checkTexts(
  { certificate, key, trusted }: PemTexts,
  files: PemFiles,
): KeyObject | undefined {
  if (files.trusted) requireCertificate(trusted, files.trusted);
  if (files.key && !files.certificate) {
    throw new TlsError('Cannot use TLS: a key is named and no certificate');
  }
  if (!files.certificate) return undefined;
  const shown = requireCertificate(certificate, files.certificate);
  const opened = requireKey(key, files);
  if (shown.checkPrivateKey(opened)) return opened;
  throw new TlsError(
    `Cannot use TLS: the key in ${files.key} does not belong to the certificate in ${files.certificate}`,
  );
}

function requireCertificate(text: string, path: string): X509Certificate {
  let first: X509Certificate;
  try {
    first = new X509Certificate(text);
  } catch (cause) {
    throw new TlsError(`Cannot use TLS: ${path} holds no certificate in PEM form`, { cause });
  }
  // Check every block. Node silently ignores an unreadable certificate and all later ones.
  const blocks = text.match(PEM_BLOCK) ?? [];
  if (PEM_MARK.test(text.replace(PEM_BLOCK, '')) || !blocks.every(isReadable)) {
    throw new TlsError(
      `Cannot use TLS: ${path} is cut off or damaged, expected whole certificates`,
    );
  }
  return first;
}

function isReadable(block: string): boolean {
  try {
    return !block.includes('CERTIFICATE-----') || new X509Certificate(block).raw.length > 0;
  } catch {
    return false;
  }
}

function requireKey(text: string, { key, keyPassword = '' }: PemFiles): KeyObject {
  if (!key) throw new TlsError('Cannot use TLS: a certificate is named and no key');
  try {
    return openPrivateKey(text, keyPassword);
  } catch (cause) {
    const isLocked = text.includes('ENCRYPTED');
    const why = isLocked ? 'a key that this password does not open' : 'no private key in PEM form';
    const advice = hasOldCipher(cause)
      ? '. If the password is right, this Node lacks the old cipher of the key: convert it with `openssl pkcs8 -topk8 -v2 aes256 -provider legacy -provider default`'
      : '';
    throw new TlsError(`Cannot use TLS: ${key} holds ${why}${advice}`, { cause });
  }
}

function isSame(one: PemTexts, other: PemTexts): boolean {
  return (
    one.certificate === other.certificate && one.key === other.key && one.trusted === other.trusted
  );
}

/**
 * Why the peer's certificate is not trusted. Node reports that only to a `tls.Server`, so this reads
 * the undocumented handle. If that stops working, every client is refused.
 */
export function whyUntrusted(socket: TLSSocket): string | undefined {
  const handle: unknown = Reflect.get(socket, '_handle');
  const verify: unknown =
    typeof handle === 'object' && handle !== null ? Reflect.get(handle, 'verifyError') : undefined;
  if (typeof verify !== 'function') return 'this Node cannot verify certificates of clients';
  const error: unknown = Reflect.apply(verify, handle, []);
  return error instanceof Error ? `the client's certificate: ${error.message}` : undefined;
}

/** The error for an unusable certificate, key or PEM file. A person has to correct it. */
export class TlsError extends Error {
  override readonly name = 'TlsError';
}
