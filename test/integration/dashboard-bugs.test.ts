/** A planted exception in each part of the dashboard fails only that work, and is logged once and counted. */
import { writeFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { Surveyor } from '../../admin/mod.ts';
import { operations } from '../../admin/operations/mod.ts';
import {
  Audit,
  dashboardSchema,
  type Route,
  startDashboard,
  waitingRoutes,
} from '../../dashboard/mod.ts';
import { loadConfig } from '../../runtime/config/mod.ts';
import { formatAddress, InternalErrors } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { Api, ROUTES } from '../processes/dashboard.ts';
import { startNameServer } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';

const NAMES = '127.0.239.1:9876';
const BUG = { code: 'Bug', message: 'The dashboard has a bug: see its log' };
const logged = vi.fn<(sentence: string, facts?: object) => void>();
const internalErrors = new InternalErrors({ error: logged });
const stack = new AsyncDisposableStack();
let api: Api;

function fail(): never {
  throw new TypeError('planted');
}

async function* failLater(): AsyncGenerator<string> {
  yield await Promise.resolve('first\n\n');
  fail();
}

function plantedRoutes(): Route[] {
  // The overview takes no fields.
  const { input } = ROUTES.find(({ path }) => path === '/overview') as Route;
  const stream = (path: string, more: object): Route => ({
    method: 'GET',
    path,
    doc: '',
    role: 'viewer',
    input,
    answer: 'download',
    run: () => ({ contentType: 'text/plain', body: failLater, ...more }),
  });
  return [
    ...ROUTES.map((route, at) => ({ ...route, path: `/planted/${at}`, input, run: fail })),
    stream('/planted/events', {}),
    stream('/planted/file', { fileName: 'file' }),
  ];
}

beforeAll(async () => {
  const folder = stack.use(new Scratch()).path;
  writeFileSync(`${folder}/index.html`, 'page');
  stack.use(await startNameServer(NAMES, `${folder}/names`));
  Object.assign(operations['create-group'], { preview: () => [], run: fail });
  (waitingRoutes as Route[]).push(...plantedRoutes());
  const { config } = loadConfig(dashboardSchema, {
    host: { name: 'dashboard', address: '127.0.0.1', homeFolder: folder, environment: {} },
    assignments: [`namesrvAddr=${NAMES}`, 'bindAddress=127.0.239.2'],
  });
  const files = { version: '0', pageFolder: folder };
  const { address } = stack.use(
    await startDashboard({ ...nodeRuntime(), internalErrors }, config, files),
  );
  api = new Api(formatAddress(address));
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => stack.disposeAsync());

async function expectContained(provoke: () => Promise<void>): Promise<void> {
  const { count } = internalErrors;
  logged.mockClear();
  await provoke();
  await provoke();
  expect(internalErrors.count - count).toBe(2);
  expect(logged.mock.calls).toMatchObject([[expect.any(String), { error: expect.any(TypeError) }]]);
}

test('each route answers with an error', async () => {
  for (const [at, { method }] of ROUTES.entries()) {
    await expectContained(async () => {
      const answer = await api.send(`/planted/${at}`, method === 'POST' ? {} : undefined);
      expect([answer.status, await answer.json()]).toEqual([500, BUG]);
    });
  }
});

test('a stream of events ends with the error, and a file is broken off', async () => {
  const read = async (name: string) => (await api.send(`/planted/${name}`)).text();
  await expectContained(() => expect(read('events')).resolves.toContain(JSON.stringify(BUG)));
  await expectContained(() => expect(read('file')).rejects.toThrow(/terminated|fetch failed/));
});

test('a job fails, by a bug in its action or around it', async () => {
  const run = async () => {
    const { id } = await api.call('/actions/create-group', { group: 'g' });
    await api.call(`/jobs/${id}`, {});
    await expect
      .poll(() => api.call(`/jobs/${id}`))
      .toMatchObject({ state: 'failed', error: BUG.message });
  };
  await expectContained(run);
  vi.spyOn(Audit.prototype, 'record').mockImplementation(() => {
    throw new TypeError('planted in another place');
  });
  await expectContained(run);
});

test('both loops of the collector go on', async () => {
  const { count } = internalErrors;
  const reads = (['readTopology', 'readTables'] as const).map((name) =>
    vi.spyOn(Surveyor.prototype, name).mockImplementationOnce(fail),
  );
  const { id } = await api.call('/actions/create-group', { group: 'g' });
  await api.call(`/jobs/${id}`, {});
  await vi.waitUntil(() => reads.every(({ mock }) => mock.calls.length > 1), 20_000);
  expect(internalErrors.count - count).toBe(3);
});
