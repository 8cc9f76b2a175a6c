/** Against a server that answers as each test says. `test/integration/s3-backups.test.ts` has a real one. */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { keysAsJson, keysAsXml } from '../../test/s3/key-answers.ts';
import {
  type Answer,
  accept,
  listAll,
  part,
  raw,
  refuse,
  refuseAsAgent,
  serve,
  take,
} from '../../test/s3/scripted-server.ts';

test('an object is sent signed and with its checksum, and again after a failure', async () => {
  const reset: Answer = (response) => response.destroy();
  const { open, requests } = await serve(refuse(503, 'SlowDown'), reset, take);
  const bytes = Buffer.alloc(1_000_000, 'some bytes');
  await (await open()).write('log/1', bytes);
  expect(requests.map(({ body }) => body.equals(bytes))).toEqual([true, true, true]);
  expect(requests[2]?.request).toMatchObject({
    method: 'PUT',
    url: '/mq/a/b/log/1',
    headers: {
      'content-md5': createHash('md5').update(bytes).digest('base64'),
      authorization: expect.stringMatching(
        /Credential=the-key\/\d+\/here\/s3\/.*content-md5;content-type;/,
      ),
    },
  });
});

test.each([
  ['continuation-token', 'NextContinuationToken'],
  ['marker', 'NextMarker'],
])('a list goes through all pages by %s, and its keys lack the prefix', async (parameter, tag) => {
  const page = (key: string, more: string) =>
    accept(
      `<ListBucketResult><Contents><Key>a/b/${key}</Key><Size>7</Size><LastModified>1970-01-01T00:00:01Z</LastModified></Contents>${more}</ListBucketResult>`,
    );
  const next = `<IsTruncated>true</IsTruncated><${tag}>on</${tag}>`;
  const { open, requests } = await serve(page('log/1', next), page('log/2', ''));
  expect((await listAll(await open())).flat()).toEqual([
    { key: 'log/1', bytes: 7, writtenMs: 1000 },
    { key: 'log/2', bytes: 7, writtenMs: 1000 },
  ]);
  expect(requests[1]?.request.url).toMatch(new RegExp(`${parameter}=on.*prefix=a%2Fb%2Flog%2F`));
});

test('a long object waits for the server, so that a reset does not hide a refusal', async () => {
  const { open, plain, time } = await serve((response) => response.destroy());
  time.pauseMs = 2000;
  plain.on('checkContinue', (request, response) =>
    refuse(403, 'AccessDenied')(response, request, Buffer.alloc(0)),
  );
  const bucket = await open({ endpoint: 'http://localhost' });
  await expect(bucket.write('1', Buffer.alloc(300_000))).rejects.toThrow('403 AccessDenied');
});

test('a server that never says "100 Continue" gets a long object too', async () => {
  const { open, plain, requests } = await serve(take);
  plain.on('checkContinue', (request, response) => plain.emit('request', request, response));
  await (await open({ endpoint: 'http://localhost' })).write('1', Buffer.alloc(300_000));
  expect(requests.map(({ body }) => body.length)).toEqual([300_000]);
});

test('a missing object is no failure, but a missing bucket is', async () => {
  const gone = refuse(404, 'NoSuchKey');
  const { open } = await serve(accept('here'), gone, gone, refuse(404, 'NoSuchBucket'));
  const bucket = await open();
  expect(await bucket.find('1')).toEqual(Buffer.from('here'));
  expect(await bucket.find('1')).toBeUndefined();
  await bucket.remove('1');
  await expect(listAll(bucket)).rejects.toThrow('404 NoSuchBucket; create the bucket');
});

const PAGE = '<html><body>Please sign in</body></html>';
/** Under server-side encryption, the ETag is no checksum. */
const takeEncrypted: Answer = (response) => response.writeHead(200, { etag: '"0a1b"' }).end();

test.each([
  ['a web page', accept(PAGE), accept(PAGE)],
  ['a proxy that drops it', accept(), refuse(404, 'NoSuchKey')],
  ['a store that cuts it', takeEncrypted, refuse(416, 'InvalidRange')],
  ['a store that has other bytes', takeEncrypted, part('904-4999/5000', 'b'.repeat(4096))],
  ['a store that has more bytes', takeEncrypted, part('904-5000/5001', 'a'.repeat(4097))],
])('the success that %s reports is no proof of a write', async (_who, written, read) => {
  for (const bytes of [0, 5000]) {
    const { open } = await serve(written, read);
    const write = (await open()).write('1', Buffer.alloc(bytes, 'a'));
    await expect(write).rejects.toThrow('the server reports success, but');
  }
});

test('a write whose answer lacks the checksum is proved by the end of the object', async () => {
  const { open, requests } = await serve(takeEncrypted, part('904-4999/5000', 'a'.repeat(4096)));
  await (await open()).write('1', Buffer.alloc(5000, 'a'));
  expect(requests[1]?.request.headers.range).toBe('bytes=904-5000');
});

test.each(['', PAGE, '<Error><Code>NotFound</Code></Error>'])(
  'a 404 without NoSuchKey does not mean that an object is missing: %s',
  async (body) => {
    const { open } = await serve((response) => response.writeHead(404).end(body));
    const bucket = await open();
    await expect(bucket.find('1')).rejects.toThrow('answers 404');
    await expect(bucket.remove('1')).rejects.toThrow('answers 404');
    await expect(bucket.findPart('1', 0, 1)).rejects.toThrow('answers 404');
  },
);

test.each([
  [403, 'AccessDenied', true],
  [403, 'InvalidObjectState', true],
  [503, 'ServiceUnavailable', false],
  [400, 'RequestTimeout', false],
  [404, 'NotFound', false],
])('only the store tells a refusal from an outage: %i %s', async (status, code, isRefusal) => {
  const bucket = await (await serve(refuse(status, code))).open();
  await expect(bucket.find('key')).rejects.toMatchObject({ isRefusal });
});

test('the page of a proxy is an outage, even if its status is 200', async () => {
  const page = { 'content-type': 'text/html; charset=utf-8' };
  const { open } = await serve((response) => response.writeHead(200, page).end('<p>Back soon'));
  const bucket = await open();
  const outage = { isRefusal: false, message: expect.stringContaining('a web page') };
  await expect(bucket.find('1')).rejects.toMatchObject(outage);
  await expect(bucket.findPart('1', 0, 1)).rejects.toMatchObject(outage);
});

test('a range after the end of an object is empty', async () => {
  const { open } = await serve(refuse(416, 'InvalidRange'));
  expect(await (await open()).findPart('1', 9, 1)).toHaveLength(0);
});

const listOf = (contents: string) =>
  `<ListBucketResult><Contents>${contents}</Contents></ListBucketResult>`;
const TIME = '<LastModified>1970-01-01T00:00:01Z</LastModified>';

test.each([
  '',
  '<html>A ListBucketResult has the form of a ListBucketResult</html>',
  listOf('<Name>a/b/log/1</Name>'),
  listOf(`<Key>a/b/log/1</Key><Size>large</Size>${TIME}`),
  listOf(`<Key>elsewhere/1</Key><Size>7</Size>${TIME}`),
])('an answer that is not understood is no list: %s', async (body) => {
  const { open } = await serve(accept(body));
  await expect(listAll(await open())).rejects.toThrow('the answer is not one of S3');
});

test('a page that is not from S3 is not taken for an empty bucket', async () => {
  const { open } = await serve(accept('<html><body>Please sign in</body></html>'));
  await expect(listAll(await open())).rejects.toThrow('the answer is not one of S3');
});

test.each([
  [403, 'InvalidAccessKeyId', 'check the access key and its secret'],
  [301, 'PermanentRedirect', 'check the region and the endpoint'],
  [403, 'InvalidSecurity', 'check the access key and its secret'],
  [403, 'SecurityTokenExpired', 'renew the keys and their session token'],
  [400, 'PublicEndpointForbidden', 'use the internal endpoint of the region'],
  [404, 'KMS.NotFound', 'check that the encryption key of the bucket is enabled and may be used'],
  [451, 'Other', 'check that the account of the bucket is active and its bills are paid'],
  [400, 'Other', 'check the endpoint, the region and the name of the bucket'],
])('the refusal %i %s is not repeated, and its text is not shown', async (status, code, advice) => {
  const { open, requests } = await serve(refuse(status, code));
  await expect((await open()).find('1')).rejects.toMatchObject({
    name: 'BucketError',
    message: `Cannot read https://localhost/mq/a/b/1: the server answers ${status} ${code}; ${advice}`,
  });
  expect(requests).toHaveLength(1);
});

test.each([
  [{ trustCertPath: '' }, /certificate: name its authority in s3\.caSecretName/],
  [{ isVirtualHost: true }, /^Cannot read https:\/\/mq\.localhost\/a\/b\/1: Hostname/],
])('a server with a wrong certificate gets no request: %o', async (settings, reason) => {
  const { open, requests } = await serve(accept());
  await expect((await open(settings)).find('1')).rejects.toThrow(reason);
  expect(requests).toEqual([]);
});

test('a silent server is given up, and a stop does not wait for it', async () => {
  const stopping = new AbortController();
  const silent: Answer = () => server.staySilent();
  const server = await serve(silent, silent, silent, silent, () => stopping.abort(Error('stop')));
  const bucket = await server.open({}, stopping.signal);
  await expect(bucket.find('1')).rejects.toThrow('no answer within 60 s');
  await expect(bucket.find('1')).rejects.toThrow(/^stop$/);
});

const agent = { credentialsPath: '', podIdentityEndpoint: 'https://localhost', tokenPath: '/none' };

test.each([
  [{ endpoint: 'https://me:password@localhost' }, /^Cannot use the endpoint: expected [^@]*$/],
  [{ endpoint: 'localhost:9000' }, /expected http/],
  [{ bucket: 'a/b' }, /Cannot use the bucket "a\/b"/],
  [{ prefix: 'a/../b' }, /expected no folder/],
  [{ credentialsPath: '/nowhere' }, /\/nowhere\/AWS_ACCESS_KEY_ID is missing or empty/],
  [{ credentialsPath: '' }, /0 sources are set, expected one/],
  [{ stsEndpoint: 'https://localhost' }, /2 sources are set, expected one/],
  [{ tokenPath: '/none' }, /a token file is only for/],
  [agent, /\/none is missing or empty/],
  [{ ...agent, tokenPath: '' }, /no token file is set/],
  [{ ...agent, tokenPath: '/eyJa.eyJb.c' }, /^[^J]*expected the path of a file[^J]*$/],
  [{ ...agent, roleArn: 'arn:a' }, /both an STS endpoint and a role ARN/],
  [
    { ...agent, podIdentityEndpoint: 'https://me:pw@localhost' },
    /^[^@]*expected an endpoint[^@]*$/,
  ],
  [{ ...agent, podIdentityEndpoint: 'http://other.localhost' }, /without encryption/],
  [{ trustCertPath: '/nowhere' }, /there is no file \/nowhere/],
])('the settings %o are refused', async (settings, reason) => {
  const { open } = await serve();
  const message = expect.stringMatching(reason);
  await expect(open(settings)).rejects.toMatchObject({ name: 'BucketError', message });
});

test.each(['SecondLevelDomainForbidden', 'PathStyleDomainForbidden'])(
  'after %s the bucket is named in the host name',
  async (code) => {
    const { open, requests } = await serve(refuse(403, code), accept(), refuse(403, code));
    const bucket = await open({ endpoint: 'http://localhost' });
    await bucket.find('1');
    await expect(bucket.find('2')).rejects.toThrow('use the endpoint of the region');
    expect(requests.map(({ request }) => `${request.headers.host}${request.url}`)).toEqual([
      'localhost/mq/a/b/1',
      'mq.localhost/a/b/1',
      'mq.localhost/a/b/2',
    ]);
  },
);

test('a wrong region at Aliyun is not taken for missing rights', async () => {
  const body = '<Error><Code>AccessDenied</Code><Endpoint>other.localhost</Endpoint></Error>';
  const { open } = await serve((response) => response.writeHead(403).end(body));
  await expect((await open()).find('1')).rejects.toThrow('AccessDenied; check the region');
});

test.each([0, 300_000])(
  '%i bytes are sent with their length, and again if too slowly',
  async (bytes) => {
    const { open, requests } = await serve(refuse(400, 'UserNetworkTooSlow'), take);
    await (await open({ bucket: 'at_google' })).write('1', Buffer.alloc(bytes));
    expect(requests[1]?.request.headers['content-length']).toBe(String(bytes));
  },
);

test.each(['', '<NextMarker>1</NextMarker>'])(
  'a list that cannot go on is refused: %s',
  async (more) => {
    const { open } = await serve(
      accept(`<ListBucketResult><IsTruncated>true</IsTruncated>${more}</ListBucketResult>`),
    );
    await expect(listAll(await open())).rejects.toThrow('the list is not complete');
  },
);

test('a session token is signed, and read again after a refusal or a minute', async () => {
  const server = await serve(refuse(400, 'ExpiredToken'), accept());
  const write = (token: string) => writeFileSync(`${server.folder}/AWS_SESSION_TOKEN`, token);
  write('one\n');
  const bucket = await server.open();
  write('two');
  await bucket.find('1');
  write('three');
  server.time.nowMs += 60_000;
  await bucket.remove('1');
  expect(server.sessions()).toEqual(['one', 'two', 'three']);
  expect(server.requests[2]?.request.headers.authorization).toContain(';x-amz-security-token');
});

test.each([
  ['have expired', 'ExpiredToken', {}],
  ['are half replaced', 'SignatureDoesNotMatch', { AWS_ACCESS_KEY_ID: 'next' }],
  ['have the token of others', 'InvalidTokenId', { AWS_SESSION_TOKEN: 'other' }],
  ['are being written', 'ExpiredToken', { AWS_ACCESS_KEY_ID: '' }],
])('work that has begun waits two minutes for keys that %s', async (_what, code, meanwhile) => {
  const { open, folder, time } = await serve(accept(), (response, request, body) => {
    const isNew = request.headers['x-amz-security-token'] === 'new';
    (isNew ? accept('here') : refuse(403, code))(response, request, body);
  });
  const write = (files: Record<string, string>) =>
    Object.entries(files).forEach(([name, text]) => writeFileSync(`${folder}/${name}`, text));
  const bucket = await open({ endpoint: 'http://localhost' });
  await bucket.find('1');
  write(meanwhile);
  await expect(bucket.find('1')).rejects.toThrow(/answers 403|missing or empty/);
  time.onPause = (delayMs) => {
    time.nowMs += delayMs;
    if (time.nowMs >= 120_000) write({ AWS_ACCESS_KEY_ID: 'next', AWS_SESSION_TOKEN: 'new' });
  };
  expect(await bucket.find('1')).toEqual(Buffer.from('here'));
});

test('a bucket that fails fast does not wait for new keys', async () => {
  const { open, time } = await serve(accept(), refuse(403, 'ExpiredToken'));
  const bucket = await open({ failsFast: true });
  await bucket.find('1');
  const pausesMs: number[] = [];
  time.onPause = (delayMs) => void pausesMs.push(delayMs);
  await expect(bucket.find('1')).rejects.toThrow('ExpiredToken');
  expect(Math.max(0, ...pausesMs)).toBeLessThan(5000);
});

test('missing rights are reported at once, also after a success', async () => {
  const { open, requests } = await serve(accept(), refuse(403, 'AccessDenied'));
  const bucket = await open();
  await bucket.find('1');
  await expect(bucket.remove('1')).rejects.toThrow('AccessDenied');
  expect(requests).toHaveLength(2);
});

const HOUR_MS = 3_600_000;

describe.each([
  {
    kind: 'web identity',
    settings: { stsEndpoint: 'https://localhost/keys', roleArn: 'arn:a' },
    format: keysAsXml,
    asks: 'POST Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Aa&RoleSessionName=gantry&WebIdentityToken=',
  },
  {
    kind: 'pod identity',
    settings: { podIdentityEndpoint: 'http://localhost/keys' },
    format: keysAsJson,
    asks: 'GET ',
  },
])('with $kind', ({ kind, settings, format, asks }) => {
  const give = (session: string) => accept(format(session, HOUR_MS));
  const [fine, down] = [accept(), refuse(503, 'Down')];

  async function start(...answers: readonly Answer[]) {
    const server = await serve(...answers);
    const tokenPath = `${server.folder}/token`;
    writeFileSync(tokenPath, 'first\n');
    const bucket = await server.open({ ...settings, credentialsPath: '', tokenPath });
    const readAt = (hours: number) => {
      server.time.nowMs = hours * HOUR_MS;
      return bucket.find('1');
    };
    return { ...server, tokenPath, readAt };
  }

  test('keys are renewed after half of their time, with the newest token', async () => {
    const server = await start(down, give('one'), fine, fine, give('two'), fine);
    await server.readAt(0);
    writeFileSync(server.tokenPath, 'second');
    await server.readAt(0.4);
    await server.readAt(0.6);
    expect(server.sessions()).toEqual(['one', 'one', 'two']);
    const asked = server.requests
      .filter(({ request }) => request.url === '/keys')
      .map(
        ({ request, body }) => `${request.method} ${request.headers.authorization ?? String(body)}`,
      );
    expect(asked).toEqual(['first', 'first', 'second'].map((token) => `${asks}${token}`));
  });

  test('old keys serve while their source is down, until they expire', async () => {
    const { readAt, sessions } = await start(give('one'), fine, down, fine, down);
    await readAt(0);
    await readAt(0.9);
    await expect(readAt(1)).rejects.toThrow(`no keys by ${kind}`);
    expect(sessions()).toEqual(['one', 'one']);
  });

  test('work that has begun outlasts expired keys and a source that refuses for a while', async () => {
    const stale = refuse(400, 'ExpiredTokenException');
    const server = await start(give('one'), fine, stale, down, down, down, give('two'), fine);
    await server.readAt(0);
    await server.readAt(1);
    expect(server.sessions()).toEqual(['one', 'two']);
  });

  test('requests at the same time share one renewal', async () => {
    const { readAt, sessions } = await start(give('one'), fine);
    await Promise.all([0, 0, 0].map(readAt));
    expect(sessions()).toEqual(['one', 'one', 'one']);
  });

  test('a token that could not be verified is sent again', async () => {
    const server = await start(refuse(400, 'InvalidIdentityToken'), give('one'), fine);
    await server.readAt(0);
    expect(server.sessions()).toEqual(['one']);
  });

  test('refused keys are replaced once', async () => {
    const denied = refuse(403, 'AccessDenied');
    const { readAt, sessions } = await start(give('one'), denied, give('two'), denied);
    await expect(readAt(0)).rejects.toThrow('may list, get, put and delete');
    expect(sessions()).toEqual(['one', 'two']);
  });

  test.each([
    ['trust policy', refuse(403, 'AccessDenied')],
    ['400 AccessDeniedException; let the role trust', refuseAsAgent('AccessDeniedException')],
    ['400 InvalidTokenException; check the audience', refuseAsAgent('InvalidTokenException')],
    ['answers 307', refuse(307, 'Moved')],
    ['no temporary keys', accept('{"the-key')],
    ['no temporary keys', accept('null')],
    ['no temporary keys', give('the-key\r\nand more')],
  ])('a wrong answer is explained and not quoted: %s', async (reason, answer) => {
    const { readAt, requests } = await start(answer);
    const message = await readAt(0).catch(String);
    expect(message).toContain(reason);
    expect(message).not.toMatch(/the-key|first/);
    expect(requests).toHaveLength(1);
  });
});

test('a part of an object is asked for as a range, and the whole object is no answer', async () => {
  const { open, requests } = await serve(
    part('3-5/6', 'art'),
    refuse(404, 'NoSuchKey'),
    accept('a part'),
  );
  const bucket = await open();
  expect(String(await bucket.findPart('log/1', 3, 3))).toBe('art');
  expect(requests[0]?.request.headers.range).toBe('bytes=3-5');
  expect(await bucket.findPart('log/1', 3, 3)).toBeUndefined();
  await expect(bucket.findPart('log/1', 3, 3)).rejects.toThrow(/use a storage that reads ranges/);
});

test('a part is short only at the end of its object', async () => {
  const wrong = [part('3-4/9', 'ab'), part('0-3/9', 'abcd'), part('3-6/9', 'ab')];
  const { open } = await serve(...wrong, part('3-6/*', 'good'), part('3-5/6', 'end'));
  const bucket = await open();
  expect(String(await bucket.findPart('1', 3, 4))).toBe('good');
  expect(String(await bucket.findPart('1', 3, 4))).toBe('end');
});

test.each([
  ['a length', '200 OK\r\ncontent-length: 5\r\n\r\nwho'],
  ['chunks', '200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\nwho\r\n'],
  ['neither', '200 OK\r\n\r\nwho'],
])('an object that is cut is read again, with %s', async (_, cut) => {
  const { open } = await serve(raw(cut), accept('whole'));
  expect(String(await (await open()).find('1'))).toBe('whole');
});

test('a list that is cut is not taken for its last page', async () => {
  const { open } = await serve(raw('200 OK\r\n\r\n<ListBucketResult><Name>mq</Name>'));
  await expect(listAll(await open())).rejects.toThrow('the list is cut');
});

test('a throttled request comes again six times, after longer and longer pauses', async () => {
  const { open, time } = await serve(refuse(503, 'SlowDown'));
  const pausesMs: number[] = [];
  time.onPause = (delayMs) => pausesMs.push(delayMs);
  await expect((await open()).find('1')).rejects.toThrow('503 SlowDown');
  expect(pausesMs).toEqual([...new Set(pausesMs)].sort((a, b) => a - b));
  expect(pausesMs).toHaveLength(6);
});

test('the reader of a part waits only briefly for a silent server, and longer each time', async () => {
  const silent: Answer = () => server.staySilent(5);
  const slow: Answer = (...asked) => {
    server.staySilent(5);
    part('0-1/9', 'in')(...asked);
  };
  const server = await serve(silent, slow);
  expect(String(await (await server.open()).findPart('1', 0, 2))).toBe('in');
  expect(server.requests).toHaveLength(2);
});

test('a key is escaped as its signature needs it', async () => {
  const { open, requests } = await serve(accept());
  await (await open()).remove('%ä/a+b (1)?#');
  expect(requests[0]?.request.url).toBe('/mq/a/b/%25%C3%A4/a%2Bb%20%281%29%3F%23');
});
