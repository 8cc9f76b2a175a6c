/** The dashboard of `gantry up` without a manifest. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { DashboardPage } from '../kubernetes/dashboard-page.ts';
import { gantry } from '../processes/gantry.ts';
import { LocalCluster } from '../processes/local-cluster.ts';

test('it keeps its address while it runs, and moves if that is taken at its start', async () => {
  await using cluster = await LocalCluster.up('127.0.188.1:19876');
  const up = async () => new URL(/^dashboard +(\S+)$/m.exec(await cluster.run(['up']))?.[1] ?? '');
  const pod = async () => (await cluster.status()).pods.find(({ role }) => role === 'dashboard');
  const url = await up();
  const page = new DashboardPage(url.host, '');
  await using create = gantry(['admin', 'topic', 'create', 'tried', '-n', cluster.nameServer]);
  await create.done();
  expect(await page.previewUpdate('tried')).toMatchObject({ id: expect.any(String) });

  // The form in which the operator writes a long list.
  const list = { cluster: 'a/b', topics: { tried: 'a/tried' }, groups: {}, users: {} };
  const file = join(cluster.folder, 'state/quickstart/pods/quickstart-dashboard-0/managed/managed');
  writeFileSync(file, gzipSync(JSON.stringify(list)).toString('base64'));
  await expect.poll(() => page.previewUpdate('tried')).toMatchObject({ id: null });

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
