/** Against a server that answers as each test says. `test/integration/s3-versions.test.ts` has a real one. */
import { expect, test } from 'vitest';
import { type Answer, accept, refuse, serve } from '../../test/s3/scripted-server.ts';
import type { Versions } from './bucket.ts';

const ON = accept('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>');
const DENIED = refuse(403, 'AccessDenied');
const EXPIRY =
  '<NoncurrentVersionExpiration><NoncurrentDays>90</NoncurrentDays></NoncurrentVersionExpiration>';

function rule(filter: string, action = EXPIRY, status = 'Enabled'): Answer {
  return accept(
    `<LifecycleConfiguration><Rule><Filter>${filter}</Filter><Status>${status}</Status>${action}</Rule></LifecycleConfiguration>`,
  );
}

async function versionsAt(...answers: Answer[]) {
  const { open, requests } = await serve(...answers);
  const bucket = await open();
  const urls = () => requests.map(({ request }) => `${request.method} ${request.url}`);
  return { bucket, urls, versions: bucket.versions as Versions };
}

test.each([
  ['no versions', [accept('<VersioningConfiguration/>')], false],
  ['no sign of versions', [DENIED], false],
  ['no rules', [ON, refuse(404, 'NoSuchLifecycleConfiguration')], true],
  ['a rule for all', [ON, rule('')], false],
  ['a rule for its folder', [ON, rule('<Prefix>a/b/</Prefix>')], false],
  ['a rule for another folder', [ON, rule('<Prefix>a/c/</Prefix>')], true],
  ['a disabled rule', [ON, rule('', EXPIRY, 'Disabled')], true],
  ['a rule for current objects', [ON, rule('', '<Expiration><Days>7</Days></Expiration>')], true],
  ['a rule for some objects', [ON, rule('<Tag><Key>k</Key></Tag>')], 'only some versions'],
  ['a rule for a subfolder', [ON, rule('<Prefix>a/b/log/1</Prefix>')], 'only some versions'],
  ['rules that may not be read', [ON, DENIED], 'Cannot read the lifecycle rules'],
  ['the page of a proxy', [ON, accept('<html>Sign in</html>')], 'not one of S3'],
])('whether hidden objects stay in a bucket with %s', async (_, answers, expected) => {
  const asked = (await versionsAt(...answers)).versions.keepsHidden('log/');
  expect(await asked.then(String, String)).toContain(String(expected));
});

test('keys with no further rights learn of versions from any answer', async () => {
  const versioned: Answer = (response) =>
    response.writeHead(204, { 'x-amz-version-id': 'v1' }).end();
  const { bucket, versions } = await versionsAt(versioned, DENIED);
  await bucket.remove('1');
  await expect(versions.keepsHidden('log/')).rejects.toThrow('403 AccessDenied');
});

const entry = (kind: string, key: string, id: string, isLatest = false) =>
  `<${kind}><Key>a/b/log/${key}</Key><VersionId>${id}</VersionId><IsLatest>${isLatest}</IsLatest><LastModified>1970-01-01T00:00:0${id}Z</LastModified></${kind}>`;
const page = (...entries: string[]) =>
  accept(`<ListVersionsResult>${entries.join('')}</ListVersionsResult>`);
const MORE =
  '<IsTruncated>true</IsTruncated><NextKeyMarker>a/b/log/gone</NextKeyMarker><NextVersionIdMarker>3</NextVersionIdMarker>';

test('an object is hidden with all its versions, also across pages, and stays hidden if one is locked', async () => {
  const { urls, versions } = await versionsAt(
    page(
      MORE,
      entry('Version', 'back', '2', true),
      entry('DeleteMarker', 'back', '1'),
      entry('DeleteMarker', 'gone', '3', true),
    ),
    page(entry('Version', 'gone', '2'), entry('Version', 'gone', '1')),
    accept(),
    DENIED,
  );
  const hidden = (await Array.fromAsync(versions.listHidden('log/'))).flat();
  expect(hidden).toMatchObject([
    { key: 'log/gone', hiddenMs: 3000, writtenMs: 2000, versionIds: ['2', '1', '3'] },
  ]);
  await expect(Promise.all(hidden.map((one) => versions.destroy(one)))).rejects.toThrow('403');
  expect(urls().slice(1)).toEqual([
    expect.stringContaining('key-marker=a%2Fb%2Flog%2Fgone&version-id-marker=3'),
    'DELETE /mq/a/b/log/gone?versionId=2',
    'DELETE /mq/a/b/log/gone?versionId=1',
  ]);
});

test('a list that repeats its page ends', async () => {
  const { versions } = await versionsAt(page(MORE));
  await expect(Array.fromAsync(versions.listHidden('log/'))).rejects.toThrow('does not go on');
});
