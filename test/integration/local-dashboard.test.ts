/** The dashboard of `gantry up` without a manifest. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { LocalCluster } from '../processes/local-cluster.ts';

test('it keeps its address while it runs, and moves if that is taken at its start', async () => {
  await using cluster = await LocalCluster.up('127.0.63.47:19876');
  const up = async () => new URL(/^dashboard +(\S+)$/m.exec(await cluster.run(['up']))?.[1] ?? '');
  const pod = async () => (await cluster.status()).pods.find(({ role }) => role === 'dashboard');
  const url = await up();
  const preview = await fetch(new URL('api/actions/create-topic', url), {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ topic: 'tried' }),
  });
  expect(await preview.json()).toMatchObject({ id: expect.any(String) });
  const first = await pod();
  expect([await up(), await pod()]).toEqual([url, first]);
  expect(await cluster.run(['logs', 'quickstart-dashboard-0'])).toContain('Dashboard started');

  await cluster.run(['down']);
  await expect(fetch(url)).rejects.toThrow('fetch failed');
  await using other = createServer().listen(Number(url.port), url.hostname);
  await once(other, 'listening');
  const moved = await up();
  expect(moved.host).not.toBe(url.host);
  expect((await fetch(moved)).status).toBe(200);
});
