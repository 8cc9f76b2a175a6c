import { expect, test } from 'vitest';
import { simulated } from '../../simulation/mod.ts';
import { authority, serverCertificate, writeServerFiles } from '../../test/fakes/certificates.ts';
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

test.each([
  ['an indented authority', authority + authority.replaceAll(/^/gm, '  '), false],
  ['no line break between authorities', authority + authority.trim() + authority, false],
  ['a lost line', authority + authority.split('\n').toSpliced(3, 1).join('\n'), false],
  ['a cut first line', `${authority}-----BEG`, false],
  [
    'comments and Windows line ends',
    `${authority}# ------\n${authority}`.replaceAll('\n', '\r\n'),
    true,
  ],
  ['a byte order mark and no last line break', `\uFEFF${authority}${authority.trim()}`, true],
])('a file of authorities with %s', (_name, trusted, isTaken) => {
  const texts = { certificate: '', key: '', trusted };
  const read = () => contextOf(texts, { trusted: 'ca.pem' });
  if (isTaken) expect(read).not.toThrow();
  else expect(read).toThrow('ca.pem is cut off or damaged');
});
