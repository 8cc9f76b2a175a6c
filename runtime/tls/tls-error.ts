/** The error for an unusable certificate, key or PEM file. A person has to correct it. */
export class TlsError extends Error {
  override readonly name = 'TlsError';
}
