/** The HTTP interface of a proxy in a process, called by curl and by Node's clients. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { Running } from '../processes/running.ts';

/** Every broker has a topic with the name of its cluster. */
const TOPIC = '/v1/topics/DefaultCluster';

interface Received {
  readonly messages: readonly { tag: string; bodyBase64: string; receiptHandle: string }[];
}

async function curl(...more: string[]): Promise<string> {
  const quiet = ['--silent', '--show-error', '--insecure', '--noproxy', '*'];
  await using running = new Running([
    'curl',
    ...quiet,
    '-w',
    '%{http_code} %{http_version}',
    ...more,
  ]);
  return await running.done(0, 60_000);
}

test('curl, fetch and HTTP/2 clients send and receive large binary bodies', async () => {
  await using cluster = await ProcessCluster.start({
    groups: [{ name: 'broker-a' }],
    proxies: 1,
    settings: { proxy: ['httpEnabled=true'] },
  });
  const { folder } = cluster;
  const proxy = cluster.server('proxy0').address;
  const body = randomBytes(1_500_000);
  writeFileSync(`${folder}/body`, body);
  writeFileSync(`${folder}/huge`, Buffer.alloc(5_000_000));
  const post = (path: string, init?: RequestInit) =>
    fetch(`http://${proxy}${TOPIC}${path}`, { method: 'POST', ...init });
  await expect.poll(async () => (await post('/messages?tag=fetch', { body })).status).toBe(200);

  const ways = {
    plain: ['1.1', 'http'],
    tls: ['2', 'https'],
    old: ['1.1', 'https', '--http1.1', '-H', 'Transfer-Encoding: chunked'],
    upgrade: ['1.1', 'http', '--http2'],
    h2c: ['2', 'http', '--http2-prior-knowledge'],
  };
  for (const [tag, [version, scheme, ...flags]] of Object.entries(ways)) {
    const send = (file: string) =>
      curl(
        ...flags,
        `${scheme}://${proxy}${TOPIC}/messages?tag=${tag}`,
        '--data-binary',
        `@${folder}/${file}`,
      );
    expect(await send('body'), tag).toMatch(new RegExp(`"messageId".*\\n200 ${version}$`));
    expect(await send('huge'), tag).toMatch(new RegExp(`PAYLOAD_TOO_LARGE.*\\n413 ${version}$`));
  }

  const session = connect(`http://${proxy}`);
  const byHttp2 = (path: string) =>
    text(session.request({ ':method': 'POST', ':path': TOPIC + path }).end());
  const byFetch = async (path: string) => (await post(path)).text();
  for (const [group, ask] of Object.entries({ byHttp2, byFetch })) {
    const tags: string[] = [];
    while (tags.length <= Object.keys(ways).length) {
      const { messages } = JSON.parse(await ask(`/groups/${group}/receive?max=32`)) as Received;
      for (const one of messages) expect(one.bodyBase64 === body.toString('base64')).toBe(true);
      tags.push(...messages.map(({ tag }) => tag));
      const handles = JSON.stringify({ receiptHandles: messages.map((one) => one.receiptHandle) });
      expect((await post(`/groups/${group}/ack`, { body: handles })).status).toBe(200);
    }
    expect(tags.sort()).toEqual(['fetch', ...Object.keys(ways)].sort());
  }
  session.close();
  await once(session, 'close');
});
