/** The properties by which a gRPC client describes itself in its settings, and their limits. */
import type { Settings } from '../api/messages.ts';
import { quoted, StatusError } from '../api/status.ts';

const COUNT_MAX = 32;
const KEY = /^[a-zA-Z][\w.-]{0,63}$/;
const VALUE_LENGTH_MAX = 256;
const BYTES_MAX = 4096;

export function checkClientProperties(pairs: Settings['clientProperties']): void {
  if (pairs.length > COUNT_MAX) refuse(`there are ${pairs.length}, the limit is ${COUNT_MAX}`);
  let bytes = 0;
  for (const { key, value } of pairs) {
    if (!KEY.test(key)) {
      refuse(
        `the key ${quoted(key)} must be a letter and up to 63 letters, digits, "_", "." or "-"`,
      );
    }
    if (value.length > VALUE_LENGTH_MAX) {
      refuse(
        `the value of ${key} has ${value.length} characters, the limit is ${VALUE_LENGTH_MAX}`,
      );
    }
    bytes += key.length + Buffer.byteLength(value);
  }
  if (bytes > BYTES_MAX) refuse(`they have ${bytes} bytes, the limit is ${BYTES_MAX}`);
}

function refuse(reason: string): never {
  throw new StatusError('INVALID_CLIENT_PROPERTIES', `Cannot use the client properties: ${reason}`);
}
