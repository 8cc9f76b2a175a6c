import { createPrivateKey, X509Certificate } from 'node:crypto';
import { expect, test } from 'vitest';
import { makeCertificate } from './x509.ts';

const nowMs = Date.UTC(2026, 5, 2);

test.each([2026, 2045, 2060])('a certificate made in %d is valid and signed by its key', (year) => {
  const { cert, key } = makeCertificate({
    commonName: 'localhost',
    names: ['localhost'],
    nowMs: Date.UTC(year, 5, 2),
    validDays: 3650,
  });
  const certificate = new X509Certificate(cert);
  expect(certificate.verify(certificate.publicKey)).toBe(true);
  expect(certificate.checkPrivateKey(createPrivateKey(key))).toBe(true);
  expect(certificate.subjectAltName).toBe('DNS:localhost');
  expect(certificate.validFromDate.getTime()).toBe(Date.UTC(year, 5, 1));
  expect(certificate.validToDate.getUTCFullYear()).toBe(year + 10);
});

test.each([1, 20, 3000])('an authority signs a certificate with %d host names', (count) => {
  const issuer = makeCertificate({ commonName: 'authority', nowMs, validDays: 10 });
  const other = makeCertificate({ commonName: 'authority', nowMs, validDays: 10 });
  const hosts = Array.from({ length: count }, (_, at) => `*.group-${at}.shop.example`);
  const names = [...hosts, '192.0.2.7', '2001:db8::7'];
  const { cert } = makeCertificate({ commonName: 'servers', names, nowMs, validDays: 1, issuer });
  const [leaf, authority] = [new X509Certificate(cert), new X509Certificate(issuer.cert)];
  expect([leaf.ca, authority.ca]).toEqual([false, true]);
  expect(leaf.checkIssued(authority) && leaf.verify(authority.publicKey)).toBe(true);
  expect(leaf.checkIssued(new X509Certificate(other.cert))).toBe(false);
  expect(leaf.checkHost(`pod.group-${count - 1}.shop.example`)).toBeDefined();
  expect(leaf.checkIP('192.0.2.7')).toBeDefined();
  expect(leaf.checkIP('2001:db8::7')).toBeDefined();
});
