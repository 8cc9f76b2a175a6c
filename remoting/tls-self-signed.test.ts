import { createPrivateKey, X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import { makeSelfSigned } from './tls-self-signed.ts';

test.each([2026, 2045, 2060])('a certificate made in %d is valid and signed by its key', (year) => {
  const { cert, key } = makeSelfSigned(Date.UTC(year, 5, 2));
  const certificate = new X509Certificate(cert);
  expect(certificate.verify(certificate.publicKey)).toBe(true);
  expect(certificate.checkPrivateKey(createPrivateKey(key))).toBe(true);
  expect(certificate.subjectAltName).toBe('DNS:localhost');
  expect(certificate.validFromDate.getTime()).toBe(Date.UTC(year, 5, 1));
  expect(certificate.validToDate.getUTCFullYear()).toBe(year + 10);
});
