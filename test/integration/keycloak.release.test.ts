/** Logins at a real Keycloak, whose realm has the default scopes and mappers. */
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { root } from '../../tools/tree.ts';
import { logIn } from '../logins/visitor.ts';
import { PASSWORD, startDashboard, writeSetting } from '../processes/dashboard.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';

const [DASHBOARD, NAMES, HOST] = ['127.0.243.4:8082', '127.0.243.5:9876', '127.0.243.6'];
const REALMS = `http://${HOST}:8080/realms`;
const [ID, SECRET] = ['mq.example.com', 'hidden-_.~ +/:%'];
const START_MS = 600_000;

const userOf = (username: string, roles: object) => ({
  username,
  enabled: true,
  email: `${username}@example.com`,
  firstName: username,
  lastName: username,
  credentials: [{ type: 'password', value: PASSWORD }],
  ...roles,
});

const REALM = {
  realm: 'staff',
  enabled: true,
  clients: [{ clientId: ID, secret: SECRET, redirectUris: [`http://${DASHBOARD}/login/callback`] }],
  roles: { realm: [{ name: 'platform' }], client: { [ID]: [{ name: 'platform' }] } },
  users: [
    userOf('ann', { realmRoles: ['platform'] }),
    userOf('bob', { clientRoles: { [ID]: ['platform'] } }),
  ],
};

const scratch = new Scratch();
const folder = scratch.path;
let keycloak: Running | undefined;

beforeAll(async () => {
  const home = `${folder}/keycloak`;
  const installed = execFileSync(`${root}/test/logins/install`, { encoding: 'utf8' }).trim();
  cpSync(installed, home, { recursive: true });
  writeSetting(`${home}/data/import`, 'staff-realm.json', REALM);
  const env = {
    KC_CACHE: 'local',
    KC_HTTP_ENABLED: 'true',
    KC_HTTP_HOST: HOST,
    KC_HOSTNAME_STRICT: 'false',
    JAVA_OPTS_APPEND: '-XX:TieredStopAtLevel=1',
  };
  keycloak = new Running([`${home}/bin/kc.sh`, 'start', '--optimized', '--import-realm'], { env });
  await keycloak.seen(/Listening on/, START_MS);
}, START_MS);

afterAll(async () => {
  await keycloak?.stop();
  scratch[Symbol.dispose]();
});

async function logInAs(username: string, changes: Record<string, string> = {}) {
  const claims = [
    { value: 'platform', role: 'admin' },
    { value: '*', role: 'viewer' },
  ];
  const options = {
    publicUrl: `http://${DASHBOARD}`,
    accountsPath: writeSetting(folder, 'accounts.yaml', { claims }),
    oidcIssuer: `${REALMS}/staff`,
    oidcClientId: ID,
    oidcClientSecretPath: writeSetting(folder, 'secret', SECRET),
    oidcRolesClaim: 'realm_access.roles',
    ...changes,
  };
  await using dashboard = await startDashboard({
    address: DASHBOARD,
    folder,
    nameServer: NAMES,
    options,
  });
  const outcome = await logIn(DASHBOARD, { username, password: PASSWORD });
  await dashboard.seen(/"action":"login"/);
  expect(dashboard.output).not.toMatch(/hidden-|eyJ/);
  return { ...outcome, log: dashboard.output };
}

test('the example of the guide gives the roles of the realm', async () => {
  expect(await logInAs('ann')).toMatchObject({
    name: 'ann@example.com',
    roles: ['admin', 'viewer'],
  });
  expect(await logInAs('bob')).toMatchObject({ roles: ['viewer'] });
});

test('the roles of a client can be used too', async () => {
  const { roles } = await logInAs('bob', { oidcRolesClaim: `resource_access.${ID}.roles` });
  expect(roles).toEqual(['admin', 'viewer']);
});

test('for a claim that does not come, the log names those that do', async () => {
  const { log } = await logInAs('ann', { oidcRolesClaim: 'groups' });
  expect(log).toMatch(/"warn".*no claim.*realm_access/);
});

test.each([
  [
    'Invalid client credentials',
    { oidcClientSecretPath: writeSetting(folder, 'old', 'hidden-old') },
  ],
  ['Invalid scopes', { oidcScopes: 'openid groups' }],
  ['Realm does not exist', { oidcIssuer: `${REALMS}/stuff` }],
])('the page and the log quote "%s"', async (words, changes) => {
  const quoted = expect.stringContaining(words);
  expect(await logInAs('ann', changes)).toMatchObject({ roles: [], failure: quoted, log: quoted });
});
