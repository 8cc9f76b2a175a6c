/**
 * Password hashes in the form `scrypt:N:r:p:SALT:KEY`, with salt and key in base64url. A hash needs no
 * quotes in YAML or in a shell.
 */
import { scrypt, scryptSync, timingSafeEqual } from 'node:crypto';

interface Cost {
  readonly N: number;
  readonly r: number;
  readonly p: number;
}

/** This cost needs 16 MiB, which a small container can spare. */
const USUAL_COST: Cost = { N: 16_384, r: 8, p: 5 };
const KEY_BYTES = 32;
const MEMORY_BYTES_MAX = 64 * 1024 * 1024;
const FORMAT = /^scrypt:([1-9]\d{1,5}):8:([1-9]|10):([\w-]{22,86}):([\w-]{43})$/;

/** Hashes synchronously, so a server must not use `USUAL_COST` here. `salt` has 16 to 64 bytes. */
export function hashPassword(password: string, salt: Buffer, cost = USUAL_COST): string {
  const key = scryptSync(password, salt, KEY_BYTES, cost);
  const texts = [salt, key].map((bytes) => bytes.toString('base64url'));
  return ['scrypt', cost.N, cost.r, cost.p, ...texts].join(':');
}

/** Whether `text` is a valid hash. False also if checking it would take too much time or memory. */
export function isPasswordHash(text: string): boolean {
  return findParts(text) !== undefined;
}

/** Whether the password matches the hash. The check runs on another thread. */
export async function fitsHash(password: string, hash: string): Promise<boolean> {
  const parts = findParts(hash);
  if (parts === undefined) return false;
  const options = { ...parts.cost, maxmem: 2 * MEMORY_BYTES_MAX };
  const key = await new Promise<Buffer>((resolve, reject) => {
    scrypt(password, parts.salt, KEY_BYTES, options, (error, bytes) =>
      error === null ? resolve(bytes) : reject(error),
    );
  });
  return timingSafeEqual(key, parts.key);
}

function findParts(hash: string) {
  const [, blocks, passes, salt = '', key = ''] = FORMAT.exec(hash) ?? [];
  const cost = { N: Number(blocks), r: 8, p: Number(passes) };
  if (!Number.isInteger(Math.log2(cost.N)) || 128 * cost.N * cost.r > MEMORY_BYTES_MAX) {
    return undefined;
  }
  return { cost, salt: Buffer.from(salt, 'base64url'), key: Buffer.from(key, 'base64url') };
}
