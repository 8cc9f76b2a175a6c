/** A tenant's administrator in the browser, on a closed cluster, with a hash from the command. */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { DirectAdmin } from '../../client/mod.ts';
import { signing } from '../../network/remoting/mod.ts';
import { consoleLog, nodeRuntime } from '../../runtime/node/mod.ts';
import { root } from '../../tools/tree.ts';
import { Api, PASSWORD, startDashboard, writeSetting } from '../processes/dashboard.ts';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import { expectKnownCommand } from '../processes/known-command.ts';
import { Scratch } from '../processes/scratch.ts';
import { launchChromium, Viewer } from './viewer.ts';

const [NAMES, BROKER, DASHBOARD] = ['127.0.158.1:9876', '127.0.158.2:10911', '127.0.158.3:8082'];
/** Those that the previews have shown. */
const commands: string[] = [];

async function startCluster(stack: AsyncDisposableStack): Promise<void> {
  const folder = stack.use(new Scratch()).path;
  const userPath = `${folder}/user`;
  writeSetting(userPath, 'username', 'servers');
  writeSetting(userPath, 'password', PASSWORD);
  const closed = {
    authenticationEnabled: true,
    authorizationEnabled: true,
    serverUserPath: userPath,
  };
  stack.use(await startNameServer(NAMES, `${folder}/names`, closed));
  stack.use(
    await startBroker({
      address: BROKER,
      folder: `${folder}/broker`,
      nameServer: NAMES,
      options: closed,
    }),
  );
  await using users = DirectAdmin.start(
    signing(nodeRuntime({ log: consoleLog() }), { accessKey: 'servers', secretKey: PASSWORD }),
    { connectTimeoutMs: 10_000, callTimeoutMs: 10_000, connectionsMax: 1 },
  );
  for (const tenant of ['pay', 'shop']) {
    await users.putTenant(BROKER, tenant, { limits: new Map([['topics', 2]]) });
  }
  const command = [`${root}/cli/main.ts`, 'hash-password'];
  const hash = execFileSync(process.execPath, command, { input: `${PASSWORD}\n` }).toString();
  const accounts = [{ name: 'ann', passwordHash: hash.trim(), role: 'admin', tenant: 'pay' }];
  const options = {
    userPath,
    adminPasswordPath: writeSetting(folder, 'admin', hash),
    accountsPath: writeSetting(folder, 'accounts.yaml', { accounts }),
  };
  stack.use(await startDashboard({ address: DASHBOARD, folder, nameServer: NAMES, options }));
}

async function act(viewer: Viewer, button: string, fields: Record<string, string>): Promise<void> {
  await viewer.click(viewer.button(button));
  for (const [label, value] of Object.entries(fields)) {
    await viewer.page.locator('dialog').getByLabel(label).first().fill(value);
  }
  if (Object.keys(fields).length > 0) await viewer.click(viewer.button('Preview'));
  commands.push((await viewer.page.locator('dialog pre').textContent()) ?? '');
  await viewer.click(viewer.page.locator('dialog [type=submit]'));
  await viewer.notice('done').waitFor();
  await viewer.click(viewer.button('Close'));
}

async function startAndEndCanary(viewer: Viewer, admin: Api): Promise<void> {
  const messages = "version = '<img src=x onerror=alert(1)>'";
  await admin.act('create-group', { group: 'pay%billing' });
  await viewer.open('/groups/pay%25billing?tab=canary');
  await act(viewer, 'Start canary', { 'Messages of the canary': messages, 'Client ids': 'new' });
  await expect.poll(() => viewer.text()).toContain(messages);
  await act(viewer, 'End canary', {});
  await expect.poll(() => viewer.text()).toContain('The group has no canary');
}

test('an administrator of a tenant sees only it, and manages its users and grants', async () => {
  await using stack = new AsyncDisposableStack();
  await startCluster(stack);
  const admin = new Api(DASHBOARD, 'admin');
  for (const topic of ['pay%invoices', 'shop%orders']) await admin.act('create-topic', { topic });
  await admin.act('create-user', { user: 'shop%app', password: 'any', tenant: 'shop' });
  const viewer = await Viewer.at(stack.use(await launchChromium()), `http://${DASHBOARD}/`);
  const logIn = async (account: string, view: string) => {
    await viewer.open(view);
    await viewer.page.getByLabel('Account').fill(account);
    await viewer.page.getByLabel('Password').fill(PASSWORD);
    await viewer.click(viewer.button('Log in'));
  };
  await logIn('ann', '/');
  await viewer.link('pay%invoices').waitFor();
  expect(await viewer.text()).not.toContain('shop');
  expect(await viewer.text('nav')).not.toMatch(/Brokers|Settings|Audit/);
  await viewer.open('/topics/pay%25invoices');
  await viewer.button(/^Send/).waitFor();

  await viewer.click(viewer.link('Users and rules'));
  await act(viewer, 'Create user', { Name: 'pay%app', 'Subject of its token': 'corp:app' });
  await expect.poll(() => viewer.text()).toContain('Token of corp:app');
  await act(viewer, 'Change', { 'Subject of its token': '', 'Subject of its certificate': 'CN=a' });
  await expect.poll(() => viewer.text()).toContain('Certificate of CN=a');
  expect(await viewer.text()).not.toMatch(/shop|Token of/);

  await viewer.click(viewer.link('Tenants'));
  await act(viewer, 'Grant a topic', {
    Topic: 'pay%invoices',
    'To tenant': 'shop',
    Operations: 'Sub',
  });
  await expect
    .poll(() => viewer.text())
    .toMatch(/Topics\s+1\s+2\s+50 %.*shop\s+pay%invoices\s+Sub/s);
  expect(await viewer.findBarriers()).toEqual([]);
  const deletion = await admin.act('delete-grant', { tenant: 'shop', topic: 'pay%invoices' });

  const grant = (...actions: string[]) =>
    admin.act('put-grant', { actions, tenant: 'pay', topic: 'shop%orders' });
  await grant('Pub');
  await act(viewer, 'Send message', { Body: 'from pay' });
  await grant('Get');
  await viewer.click(viewer.link('shop%orders'));
  await expect.poll(() => viewer.text()).toContain('from pay');
  expect(await viewer.text()).not.toMatch(/Delete|Send message|Not delivered yet/);

  await startAndEndCanary(viewer, admin);

  await viewer.click(viewer.button('Log out'));
  await viewer.button('Log in').waitFor();
  await logIn('admin', '/tenants');
  await viewer.link('shop').waitFor();
  await viewer.click(viewer.button(/中文/));
  await expect.poll(() => viewer.text()).toMatch(/前缀.*pay%.*shop%/s);
  expect(viewer.faults).toEqual([]);
  for (const line of [deletion.preview.command, ...commands]) expectKnownCommand(line);
});
