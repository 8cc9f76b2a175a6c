import { expect, test } from 'vitest';
import {
  authority,
  rc4ServerKey,
  serverCertificate,
  writeServerFiles,
} from '../../test/fakes/certificates.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { sleep } from '../clock.ts';
import { replaceFile } from '../durable-file.ts';
import { Certificates, contextOf } from './certificates.ts';

test('a chain that is cut anywhere leaves the old certificates in use, and stops a start', () =>
  simulated(1, async (runtime) => {
    runtime.disk.makeFolder('/tls');
    const files = writeServerFiles(runtime, '/tls');
    const certificates = new Certificates(runtime, files);
    const { context } = certificates;
    replaceFile(runtime.disk, '/tls/ca.pem', (authority + authority).slice(0, -200));
    expect(() => new Certificates(runtime, { trusted: '/tls/ca.pem' })).toThrow('is cut off');
    for (const bytes of [100, serverCertificate.length + 200]) {
      replaceFile(runtime.disk, files.certificate, (serverCertificate + authority).slice(0, bytes));
      await sleep(runtime.clock, 5000);
      expect(certificates.context).toBe(context);
      expect(() => new Certificates(runtime, files)).toThrow(files.certificate);
    }
  }));

const trust = (trusted: string) =>
  contextOf({ certificate: '', key: '', trusted }, { trusted: 'ca.pem' });

test.each([
  ['an indented authority', authority + authority.replaceAll(/^/gm, '  ')],
  ['no line break between authorities', authority + authority.trim() + authority],
  ['a lost line', authority + authority.split('\n').toSpliced(3, 1).join('\n')],
  ['a cut first line', `${authority}-----BEG`],
])('refuses a file of authorities with %s', (_name, text) => {
  expect(() => trust(text)).toThrow('ca.pem is cut off or damaged');
});

test.each([
  ['a comment and CRLF', `${authority}# ------\n${authority}`.replaceAll('\n', '\r\n')],
  ['a byte order mark and no last line break', `\uFEFF${authority}${authority.trim()}`],
])('takes a file of authorities with %s', (_name, text) => {
  expect(() => trust(text)).not.toThrow();
});

test("a key that is encrypted as in RocketMQ's guide opens only with its password", () => {
  const texts = { certificate: serverCertificate, key: rc4ServerKey, trusted: '' };
  const open = (keyPassword: string) =>
    contextOf(texts, { certificate: 'c', key: 'k', keyPassword });
  expect(() => open('secret')).not.toThrow();
  expect(() => open('wrong')).toThrow('this password does not open');
});
