/** Logins in the browser: at a real OIDC provider, and by password over HTTPS to a closed cluster. */
import { once } from 'node:events';
import { Provider } from 'oidc-provider';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { PASSWORD, startDashboard, writeSetting } from '../processes/dashboard.ts';
import { startBroker, startNameServer, writeServerCertificate } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';
import { launchChromium, Viewer } from './viewer.ts';

const [NAMES, BROKER, DASHBOARD] = ['127.0.154.1:9876', '127.0.154.2:10911', '127.0.154.3:8082'];
const PROVIDER = { host: '127.0.154.4', port: 8080 };
const ISSUER = `http://${PROVIDER.host}:${PROVIDER.port}`;
const GROUPS: Readonly<Record<string, readonly string[]>> = { ann: ['support'], bob: ['sales'] };

let browser: Browser;

beforeAll(async () => {
  browser = await launchChromium();
});

afterAll(() => browser.close());

/** Its login page takes any name. */
async function startProvider(publicUrl: string): Promise<Disposable> {
  const provider = new Provider(ISSUER, {
    clients: [
      {
        client_id: 'gantry',
        client_secret: PASSWORD,
        redirect_uris: [`${publicUrl}login/callback`],
      },
    ],
    claims: { email: ['email'], profile: ['realm_access'] },
    pkce: { required: () => true },
    findAccount: (_context, id) => ({
      accountId: id,
      claims: () => ({ sub: id, email: `${id}@example.com`, realm_access: { roles: GROUPS[id] } }),
    }),
  });
  const server = provider.listen(PROVIDER);
  await once(server, 'listening');
  return { [Symbol.dispose]: () => server.close().closeAllConnections() };
}

async function logInAtProvider(viewer: Viewer, name: string): Promise<void> {
  const { page } = viewer;
  // The provider's own pages ask for a font.
  await page.route(/^https:/, (route) => route.abort());
  await viewer.click(viewer.link('Log in with single sign-on'));
  await page.locator('[name=login]').fill(name);
  await page.locator('[name=password]').fill('any');
  await viewer.click(viewer.button('Sign-in'));
  await viewer.click(viewer.button('Continue'));
  await page.waitForURL(/mq\//);
}

test('under a path prefix, OIDC leads back to the view, with the role of the claim', async () => {
  using scratch = new Scratch();
  const folder = scratch.path;
  const publicUrl = `http://${DASHBOARD}/tools/mq/`;
  const options = {
    publicUrl,
    oidcIssuer: ISSUER,
    oidcClientId: 'gantry',
    oidcClientSecretPath: writeSetting(folder, 'secret', `${PASSWORD}\n`),
    oidcRolesClaim: 'realm_access.roles',
    accountsPath: writeSetting(folder, 'accounts.yaml', {
      claims: [{ value: 'support', role: 'reader' }],
    }),
  };
  // Neither the cluster nor the provider runs yet.
  await using dashboard = await startDashboard({
    address: DASHBOARD,
    folder,
    nameServer: NAMES,
    options,
  });
  await using ann = await Viewer.at(browser, publicUrl.slice(0, -1));
  await ann.open();
  await ann.click(ann.link('Log in with single sign-on'));
  await expect.poll(() => ann.text()).toContain('The login at the provider has failed');
  expect(await ann.text()).toContain('ECONNREFUSED');
  expect(await ann.findBarriers()).toEqual([]);

  using _provider = await startProvider(publicUrl);
  await ann.open('/topics?search=orders');
  await logInAtProvider(ann, 'ann');
  await expect.poll(() => ann.text('header')).toMatch(/ann@example\.com\s+reader/);
  expect(ann.page.url()).toBe(`${publicUrl}#/topics?search=orders`);
  expect(await ann.button('Create topic').count()).toBe(0);
  await ann.open('/');
  await expect.poll(() => ann.text()).toContain('No name server answers');
  await ann.click(ann.button('Log out'));
  await ann.link('Log in with single sign-on').waitFor();

  await using bob = await Viewer.at(browser, publicUrl);
  await bob.open();
  await logInAtProvider(bob, 'bob');
  await expect.poll(() => bob.text()).toContain('You have no role here');
  expect(await bob.text()).toContain('no role for realm_access.roles ["sales"]');
  await bob.page.goto(`${publicUrl}login/callback?code=stolen&state=any`);
  await expect.poll(() => bob.text()).toContain('has failed');
  expect(dashboard.output).toMatch(/"person":"bob@example.com".*"result":"refused"/);
});

test('an admin logs in over HTTPS, changes a closed cluster, and is told when the dashboard is gone', async () => {
  using scratch = new Scratch();
  const folder = scratch.path;
  const tls = writeServerCertificate(folder);
  const user = `${folder}/user`;
  writeSetting(user, 'username', 'servers');
  const secret = writeSetting(user, 'password', PASSWORD);
  const closed = {
    ...tls,
    useTLS: true,
    authenticationEnabled: true,
    authorizationEnabled: true,
    serverUserPath: user,
  };
  await using _names = await startNameServer(NAMES, `${folder}/names`, closed);
  await using _broker = await startBroker({
    address: BROKER,
    folder: `${folder}/broker`,
    nameServer: NAMES,
    options: closed,
  });
  const options = {
    useTLS: true,
    userPath: user,
    adminPasswordPath: secret,
    httpsCertPath: tls['tls.server.certPath'] ?? '',
    httpsKeyPath: tls['tls.server.keyPath'] ?? '',
  };
  const place = { address: DASHBOARD, folder, nameServer: NAMES, options };
  const dashboard = await startDashboard(place);
  await using viewer = await Viewer.at(browser, `https://${DASHBOARD}/`, {
    ignoreHTTPSErrors: true,
  });
  await viewer.open('/topics');
  await viewer.page.getByLabel('Account').fill('admin');
  for (const password of ['wrong', PASSWORD]) {
    await viewer.page.getByLabel('Password').fill(password);
    await viewer.click(viewer.button('Log in'));
    await expect
      .poll(() => viewer.text())
      .toMatch(password === PASSWORD ? 'Create topic' : 'is wrong');
  }
  expect(await viewer.page.context().cookies()).toMatchObject([{ secure: true, httpOnly: true }]);
  await viewer.click(viewer.button('Create topic'));
  await viewer.page.getByLabel('Name', { exact: true }).fill('orders');
  await viewer.click(viewer.button('Preview'));
  await viewer.notice('onBrokers').waitFor();
  await viewer.click(viewer.page.locator('dialog [type=submit]'));
  await viewer.notice('done').waitFor();
  await viewer.click(viewer.button('Close'));
  await expect.poll(() => viewer.text()).toContain('The topic has no messages');

  await dashboard.stop();
  await viewer.notice('offline').waitFor();
  await using _again = await startDashboard(place);
  await viewer.button('Log in').waitFor();
  expect(viewer.faults).toEqual([]);
});
