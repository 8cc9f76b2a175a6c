import { expect, test, vi } from 'vitest';
import { hashPassword, loadConfig } from '../../runtime/config/mod.ts';
import { makeDurableFolder, type Runtime, replaceFile, sleep } from '../../runtime/mod.ts';
import { Simulation, simulated } from '../../test/simulation/mod.ts';
import { dashboardSchema } from '../config.ts';
import { Accounts, digestOf } from './accounts.ts';
import { Person } from './person.ts';

const PATH = '/etc/accounts.yaml';
const HASH = hashPassword('right', Buffer.alloc(16), { N: 16, r: 8, p: 1 });
const host = { name: 'host', address: '127.0.0.1', homeFolder: '/home', environment: {} };

async function open(runtime: Runtime, text: string, option = 'accountsPath'): Promise<Accounts> {
  makeDurableFolder(runtime.disk, '/etc');
  replaceFile(runtime.disk, PATH, Buffer.from(text));
  const assignments = ['namesrvAddr=names:9876', `${option}=${PATH}`];
  return new Accounts(runtime, loadConfig(dashboardSchema, { host, assignments }).config);
}

test('a file from Windows, with a password that looks like a number, stays in force when it breaks', () =>
  simulated(1, async (runtime) => {
    const accounts = await open(
      runtime,
      '\uFEFFaccounts:\r\n  - { name: ann, password: 007, role: reader }\r\n',
    );
    replaceFile(runtime.disk, PATH, Buffer.from('accounts: ['));
    await sleep(runtime.clock, 5000);
    expect(accounts.grantsOfAccount('ann', digestOf('007'))).toMatchObject([{ role: 'reader' }]);
    expect(accounts.grantsOfAccount('ann', digestOf('7'))).toEqual([]);
  }));

test.each([
  ['accountsPath', `accounts: [{ name: admin, passwordHash: ${HASH}, role: admin }]`, 0],
  ['accountsPath', 'accounts: [{ name: admin, password: right, role: admin }]', 1],
  ['adminPasswordPath', `${HASH}\n`, 0],
  ['adminPasswordPath', 'right\n', 1],
])('%s with %s takes only the password, with %i warnings', async (option, text, warnings) => {
  const runtime = new Simulation(1).host('host').boot();
  const warn = vi.spyOn(runtime.log, 'warn');
  const accounts = await open(runtime, text, option);
  for (const password of [HASH, '', 'right', 'wrong']) {
    for (const name of ['admin', 'other']) {
      await accounts.verify(name, password);
      const count = Number(name === 'admin' && password === 'right');
      expect(accounts.grantsOfAccount(name, digestOf(password))).toHaveLength(count);
    }
  }
  expect(warn).toHaveBeenCalledTimes(warnings);
  expect(JSON.stringify(warn.mock.calls)).not.toContain('right');
});

test('a claim keeps its tenant, which gives nothing until its prefixes are known', () =>
  simulated(1, async (runtime) => {
    const accounts = await open(runtime, 'claims: [{ value: a, role: admin, tenant: pay }]');
    const person = new Person('ann', accounts.grantsOfClaims(['a']));
    expect(person.tenantsOf('admin')).toEqual(['pay']);
    expect([person.hasEverywhere('viewer'), person.may('viewer', 'pay%in')]).toEqual([
      false,
      false,
    ]);
  }));

test.each([
  ['accounts: [{ name: a, role: admin }]', 'either passwordHash or password'],
  ['accounts: [{ name: a, passwordHash: hidden, role: admin }]', 'gantry hash-password'],
  [
    `accounts: [{ name: a, passwordHash: ${HASH.replace('16', '131072')}, role: admin }]`,
    'not valid',
  ],
  [`accounts: [{ name: a, password: ${HASH}, role: admin }]`, 'expected it in passwordHash'],
  ['claims: [{ value: a, role: admin, tenant: }]', 'claims.0.tenant'],
  ['claims: [{ value: a, role: admin, tenant: a, names: [b] }]', 'names and a tenant'],
  [
    'accounts: [{ name: a, password: hidden, role: boss }]',
    'accounts.0.role must be one of viewer',
  ],
  ['accounts: [{ name: a, password: hidden, role: admin, name_s: [a] }]', 'an unknown field'],
  ['accounts: [{ name: a, password:hidden, role: admin }]', 'accounts.0 has an unknown field'],
  ['accounts: [{ name: a, password: "", role: admin }]', 'accounts.0.password'],
  ['claims: [{ value: *hidden, role: viewer }]', 'needs quotes'],
  ['accounts:\n  - password: "hidden', 'line 2 (missing char) is not valid YAML'],
])('%s is refused without repeating a password', (text, reason) =>
  simulated(1, async (runtime) => {
    await expect(open(runtime, text)).rejects.toThrow(reason);
    await expect(open(runtime, text)).rejects.not.toThrow('hidden');
  }),
);

test('a role counts only for the names of its own grant, and dead letters belong to their group', () => {
  const person = new Person('ann', [
    { role: 'viewer' },
    { role: 'operator', names: ['pay-*', 'mail'] },
  ]);
  const names = ['pay-in', 'mail', '%DLQ%mail', 'mailer', 'orders'];
  expect(names.filter((name) => person.may('operator', name))).toEqual([
    'pay-in',
    'mail',
    '%DLQ%mail',
  ]);
  expect([person.hasEverywhere('viewer'), person.hasEverywhere('reader')]).toEqual([true, false]);
});

test('a password that has fitted is worth nothing after its hash is replaced', async () => {
  const simulation = new Simulation(1);
  const runtime = simulation.host('host').boot();
  const accounts = await open(runtime, HASH, 'adminPasswordPath');
  await accounts.verify('admin', 'right');
  replaceFile(runtime.disk, PATH, Buffer.from(HASH.replace(':16:', ':32:')));
  await simulation.settle(sleep(runtime.clock, 5000));
  expect(accounts.grantsOfAccount('admin', digestOf('right'))).toEqual([]);
});
