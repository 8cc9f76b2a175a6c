/**
 * Loads `x509.ts` when the first certificate is made, because its library would slow every start. It is
 * loaded synchronously: a server makes its self-signed certificate while it accepts a connection.
 */
import type * as X509 from './x509.ts';

export function makeCertificate(request: X509.CertificateRequest): X509.KeyPair {
  // In the build, this file is in `dist/parts/`. An application's bundle may have no `import.meta`.
  const file = import.meta.url.endsWith('.ts') ? './x509.ts' : '../x509.js';
  const load = process.getBuiltinModule('node:module').createRequire(import.meta.url);
  return (load(file) as typeof X509).makeCertificate(request);
}
