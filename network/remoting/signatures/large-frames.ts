/**
 * Verifies the signature of a large frame in parts, so that other tenants are served in between.
 *
 * Invariant: after each part, the connection serves the same frame again, before any other frame.
 */
import {
  type HeaderScan,
  type PartCheck,
  ScannedSignature,
  type SigningKey,
} from '../../../protocol/mod.ts';
import type { ServerConnection } from '../server-connection.ts';

/** Number of bytes to hash in one slice of work. */
export const SIGNED_PART_BYTES = 65_536;

export class LargeFrames {
  readonly #begun = new WeakMap<ServerConnection, { key: SigningKey; check: PartCheck }>();
  #signature: ScannedSignature | undefined;

  /** Hashes one part. After the last part, returns the connection's key if the signature is valid. */
  verify(
    client: ServerConnection,
    scan: HeaderScan,
    buffer: Buffer,
  ): SigningKey | 'unfinished' | undefined {
    const begun = this.#begun.get(client) ?? this.#begin(client, scan, buffer);
    if (begun === undefined) return undefined;
    this.#begun.delete(client);
    const isSigned = begun.check(buffer.subarray(scan.bodyStart, scan.bodyEnd));
    if (isSigned !== undefined) return isSigned ? begun.key : undefined;
    this.#begun.set(client, begun);
    return 'unfinished';
  }

  #begin({ account, signingKey: key }: ServerConnection, scan: HeaderScan, buffer: Buffer) {
    if (key === undefined || account?.isLimited !== true) return undefined;
    this.#signature ??= new ScannedSignature();
    return { key, check: this.#signature.checkInParts(scan, buffer, key, SIGNED_PART_BYTES) };
  }
}
