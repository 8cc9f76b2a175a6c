/** `node:tls`, loaded when it is first used: servers without TLS start some milliseconds sooner. */
import type Tls from 'node:tls';

export function tlsModule(): typeof Tls {
  return process.getBuiltinModule('node:tls');
}
