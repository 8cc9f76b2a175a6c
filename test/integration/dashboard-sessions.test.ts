/** A live view ends with the login that opened it. */
import { expect, test, vi } from 'vitest';
import { dashboardSchema, startDashboard } from '../../dashboard/mod.ts';
import { loadConfig } from '../../runtime/config/mod.ts';
import { formatAddress } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { Api, PASSWORD, writeSetting } from '../processes/dashboard.ts';
import { Scratch } from '../processes/scratch.ts';

const account = (name: string, role = 'admin') => ({ name, password: PASSWORD, role });

/** Reads a stream of events until it is broken off. */
async function watch(opening: Promise<Response>) {
  const response = await opening;
  expect(response.status).toBe(200);
  const view = { isOpen: true };
  void response.text().catch(() => (view.isOpen = false));
  return view;
}

test('a view ends at logout, with the account or its role, and when the session expires', async () => {
  using scratch = new Scratch();
  const folder = scratch.path;
  const writeAccounts = (...accounts: object[]) => writeSetting(folder, 'accounts', { accounts });
  writeSetting(folder, 'index.html', 'page');
  const accountsPath = writeAccounts(account('ann'), account('bob'), account('eve'));
  const { config } = loadConfig(dashboardSchema, {
    host: { name: 'dashboard', address: '127.0.0.1', homeFolder: folder, environment: {} },
    assignments: [
      'namesrvAddr=127.0.163.12:9876',
      'bindAddress=127.0.163.11',
      'managementPort=0',
      `accountsPath=${accountsPath}`,
    ],
  });
  const runtime = nodeRuntime();
  const realMs = runtime.clock.monotonicMs.bind(runtime.clock);
  let skippedMs = 0;
  using _ = vi.spyOn(runtime.clock, 'monotonicMs').mockImplementation(() => realMs() + skippedMs);
  await using dashboard = await startDashboard(runtime, config, {
    version: '0',
    pageFolder: folder,
  });
  const address = formatAddress(dashboard.address);
  const api = new Api(address);
  const logIn = async (name: string) => {
    const { headers } = await api.send('/login', { name, password: PASSWORD });
    const session = { cookie: headers.getSetCookie()[0]?.split(';')[0] ?? '' };
    return { session, view: await watch(api.send('/events', undefined, session)) };
  };
  const [first, second, ofBob] = [await logIn('ann'), await logIn('ann'), await logIn('bob')];
  const ofEve = await watch(new Api(address, 'eve').send('/events'));
  const areOpen = () => [first.view, ofBob.view, ofEve, second.view].map(({ isOpen }) => isOpen);

  await api.send('/logout', {}, first.session);
  await expect.poll(areOpen).toEqual([false, true, true, true]);
  writeAccounts(account('ann'), account('bob', 'viewer'));
  skippedMs += 2000;
  await expect.poll(areOpen).toEqual([false, false, false, true]);
  skippedMs += 12 * 3_600_000;
  await expect.poll(areOpen).toEqual([false, false, false, false]);
});
