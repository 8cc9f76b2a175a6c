/**
 * Loads a private key. RocketMQ's guide encrypts keys with RC4, which Node supports only with OpenSSL's
 * legacy provider. So a short-lived child process decrypts such a key, and the server never enables the
 * old ciphers. Key and password are passed through pipes. The result depends only on these two.
 */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { BoundedMap } from '../limits/bounded-map.ts';

const TIMEOUT_MS = 20_000;
const PROGRAM = `
const key = require('node:crypto').createPrivateKey(JSON.parse(fs.readFileSync(0, 'utf8')));
process.stdout.write(key.export({ type: 'pkcs8', format: 'pem' }));`;

/** A cache, because each port of a server opens the same keys. */
const opened = new BoundedMap<string, KeyObject>(4);

/** Throws Node's error if the key cannot be opened. */
export function openPrivateKey(key: string, passphrase: string): KeyObject {
  try {
    return createPrivateKey({ key, ...(passphrase !== '' && { passphrase }) });
  } catch (error) {
    const old = hasOldCipher(error) && openWithOldCiphers(JSON.stringify({ key, passphrase }));
    if (!old) throw error;
    return old;
  }
}

export function hasOldCipher(error: unknown): boolean {
  return (error as { code?: unknown }).code === 'ERR_OSSL_EVP_UNSUPPORTED';
}

function openWithOldCiphers(input: string): KeyObject | undefined {
  if (opened.has(input)) return opened.get(input);
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const { status, stdout } = spawnSync(
    process.execPath,
    ['--openssl-legacy-provider', '--eval', PROGRAM],
    { input, timeout: TIMEOUT_MS, env: { ...process.env, NODE_OPTIONS: '' } },
  );
  if (status !== 0) return undefined;
  return opened.set(input, createPrivateKey(stdout)).get(input);
}
