/** Who may do what in the dashboard: every route with every role, and the guards around them. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { Admin, Producer } from '../../client/mod.ts';
import {
  Api,
  guessUntilRefused,
  type Json,
  PASSWORD,
  ROUTES,
  serveDashboard,
  writeSetting,
} from '../processes/dashboard.ts';
import {
  gantry,
  startBroker,
  startNameServer,
  writeServerCertificate,
} from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';

const [NAMES, BROKER] = ['127.0.151.1:9876', '127.0.151.2:10911'];
const [CLOSED, READ_ONLY, OPEN] = ['127.0.151.3:8082', '127.0.151.4:8082', '127.0.151.5:8082'];
const ROLES = ['viewer', 'reader', 'operator', 'admin'] as const;
const ACCOUNTS = [
  ...ROLES.map((role) => ({ name: role, role, password: PASSWORD })),
  { name: 'team', role: 'admin', password: PASSWORD, names: ['team-*'] },
];
const BODY = 'a confidential body';

/** The role of each route, written a second time: a change must be made in both places. */
const NEEDS = {
  viewer:
    'overview events history search settings* tenants topics topics/:topic topics/:topic/lite-topics producers groups groups/:group topics/:topic/messages groups/:group/dead-letters messages messages/PLACE messages/PLACE/life delayed transactions',
  reader: 'groups/:group/stacks topics/:topic/export messages/PLACE/body',
  operator:
    'actions/create-topic actions/update-topic actions/delete-topic actions/create-group actions/update-group actions/start-canary actions/end-canary actions/delete-group actions/reset-offsets actions/restore-offsets actions/send-message actions/resend-dead-letters actions/redeliver-message actions/recall-message actions/check-transactions jobs/:id jobs/:id/stop',
  admin:
    'users* audit* actions/hand-over* actions/force-election* actions/change-setting* actions/create-user* actions/update-user* actions/delete-user* actions/put-rule* actions/delete-rule* actions/put-grant* actions/delete-grant*',
};

/** A valid value for each field that a route needs. */
const SAMPLES: Readonly<Record<string, unknown>> = {
  topic: 'orders',
  group: 'billing',
  brokerName: 'broker-a',
  broker: 'broker-a',
  queueId: 0,
  queueOffset: 0,
  span: '10m',
  text: 'orders',
  server: BROKER,
  format: 'csv',
  to: 'first',
  offsets: [{ brokerName: 'broker-a', queueId: 0, offset: 0 }],
  body: 'b',
  handle: 'h',
  messages: 'a = 1',
  consumers: 'c',
  ids: ['i'],
  state: 'open',
  key: 'k',
  value: 'v',
  user: 'u',
  tenant: 't',
  password: 'p',
  resource: 'Topic:t',
  decision: 'Allow',
  actions: ['Pub'],
  id: 'i',
};

const scratch = new Scratch();
const stack = new AsyncDisposableStack();
const folder = scratch.path;
const accountsPath = writeSetting(folder, 'accounts.yaml', { accounts: ACCOUNTS });

beforeAll(async () => {
  stack.use(await startNameServer(NAMES, `${folder}/names`));
  stack.use(await startBroker({ address: BROKER, folder: `${folder}/broker`, nameServer: NAMES }));
  await using admin = Admin.start({ nameServers: NAMES });
  await using producer = Producer.start({ nameServers: NAMES });
  for (const topic of ['orders', 'team-orders']) {
    await admin.putTopic({ topic, readQueues: 1, writeQueues: 1 });
    await vi.waitUntil(() => admin.findRoute(topic), 20_000);
    await producer.send({ topic, body: BODY, keys: 'order-1' });
    await producer.send({ topic, body: BODY, delayMs: 3_600_000 });
  }
  const all = {
    [CLOSED]: { accountsPath, auditPath: `${folder}/audit.jsonl` },
    [READ_ONLY]: { accountsPath, readOnly: true },
    [OPEN]: {},
  };
  for (const [address, options] of Object.entries(all)) {
    stack.use(
      await serveDashboard({ address, folder: `${folder}/${address}`, nameServer: NAMES, options }),
    );
  }
});

afterAll(async () => {
  await stack.disposeAsync();
  scratch[Symbol.dispose]();
});

function needOf({ path }: (typeof ROUTES)[number]) {
  const name = path.slice(1).replace(':topic/:brokerName/:queueId/:queueOffset', 'PLACE');
  const role = ROLES.find((one) => NEEDS[one].split(/\*? |\*$/).includes(name));
  if (role === undefined) throw new Error(`The test does not know the role of ${path}`);
  return { role, isClusterWide: NEEDS[role].split(' ').includes(`${name}*`) };
}

function fieldsOf({ input }: (typeof ROUTES)[number]): string[] {
  const { required = [] } = input as { required?: string[] };
  const names = ['topic', 'group'].filter((field) => field in input.properties);
  return [...new Set([...required, ...names])];
}

/** `refused` with the code, or `let in` for any other answer, except a bug. */
async function outcomeOf(api: Api, route: (typeof ROUTES)[number]): Promise<string> {
  const rest = fieldsOf(route).filter((field) => !route.path.includes(`:${field}`));
  const input = Object.fromEntries(rest.map((field) => [field, SAMPLES[field]]));
  const path = route.path.replaceAll(/:(\w+)/g, (_whole, field: string) => String(SAMPLES[field]));
  const query = new URLSearchParams(input as Record<string, string>).toString();
  const response = await (route.method === 'POST'
    ? api.send(path, input)
    : api.send(`${path}?${query}`));
  if (response.ok) return response.body?.cancel().then(() => 'let in') ?? 'let in';
  const { code, message } = (await response.json()) as Json;
  if (message.startsWith('Cannot use this input')) return message;
  return [401, 403, 500].includes(response.status) ? code : 'let in';
}

test.each(ROUTES.map((route) => [route.method, route.path, route] as const))(
  '%s %s lets in only its roles',
  async (method, _path, route) => {
    const { role, isClusterWide } = needOf(route);
    const namesOthers = fieldsOf(route).some((field) => field === 'topic' || field === 'group');
    const outcomes: Record<string, string> = { stranger: await outcomeOf(new Api(CLOSED), route) };
    for (const { name } of ACCOUNTS) outcomes[name] = await outcomeOf(new Api(CLOSED, name), route);
    outcomes['read-only admin'] = await outcomeOf(new Api(READ_ONLY, 'admin'), route);
    expect(outcomes).toEqual({
      stranger: 'NotLoggedIn',
      ...Object.fromEntries(
        ROLES.map((one, rank) => [one, rank >= ROLES.indexOf(role) ? 'let in' : 'Forbidden']),
      ),
      team: isClusterWide || namesOthers ? 'Forbidden' : 'let in',
      'read-only admin': method === 'POST' ? 'ReadOnly' : 'let in',
    });
  },
);

test('a viewer neither sees nor searches bodies', async () => {
  const paths = [
    '/topics/orders/messages',
    '/messages?text=order-1',
    '/messages/orders/broker-a/0/0',
  ];
  for (const path of paths) {
    expect(JSON.stringify(await new Api(CLOSED, 'reader').call(path))).toContain(BODY);
    expect(JSON.stringify(await new Api(CLOSED, 'viewer').call(path))).not.toContain(BODY);
  }
  await expect(new Api(CLOSED, 'viewer').call('/topics/orders/messages?text=conf')).rejects.toThrow(
    'Forbidden',
  );
});

test('a person with a pattern of names learns nothing of other topics', async () => {
  const paths = [
    '/overview',
    '/topics?kind=all',
    '/search?text=orders',
    '/messages?text=order-1',
    '/delayed',
  ];
  for (const path of paths) {
    expect(JSON.stringify(await new Api(CLOSED, 'admin').call(path))).toContain('"orders"');
    const seen = JSON.stringify(await new Api(CLOSED, 'team').call(path));
    expect(seen).toContain('"team-orders"');
    expect(seen).not.toContain('"orders"');
  }
});

test('only the person who has asked for a preview can confirm it', async () => {
  const { id } = await new Api(CLOSED, 'operator').call('/actions/delete-topic', {
    topic: 'orders',
  });
  await expect(new Api(CLOSED, 'admin').call(`/jobs/${id}`, {})).rejects.toThrow('PreviewExpired');
});

test('pages of other sites cannot use the API, and a server is called only if the cluster names it', async () => {
  const api = new Api(OPEN);
  const statusWith = async (headers: Record<string, string>) =>
    (await api.send('/actions/create-group', { group: 'g' }, headers)).status;
  expect(await statusWith({ origin: `http://${OPEN}` })).toBe(200);
  expect(await statusWith({ origin: 'http://other.test' })).toBe(403);
  expect(await statusWith({ 'sec-fetch-site': 'same-site' })).toBe(403);
  expect(await statusWith({ 'content-type': 'text/plain' })).toBe(400);
  const rebound = await new Promise((resolve) => {
    request(`http://${OPEN}/api/overview`, { headers: { host: 'other.test:8082' } }, (answer) =>
      resolve(answer.resume().statusCode),
    ).end();
  });
  expect(rebound).toBe(403);
  await expect(api.call(`/settings?server=${CLOSED}`)).rejects.toThrow('The cluster has no server');
});

test('without a login it refuses to listen beyond loopback', async () => {
  await using refused = gantry(['dashboard', `namesrvAddr=${NAMES}`, 'bindAddress=192.0.2.1']);
  expect((await refused.exited).code).not.toBe(0);
  expect(refused.output).toContain('expected a login');
});

test('a session ends at logout and when its password changes, and guessing is slowed down', async () => {
  const api = new Api(CLOSED);
  const logIn = async (password: string) => api.send('/login', { name: 'guest', password });
  const setPassword = (password: string) =>
    writeSetting(folder, 'accounts.yaml', {
      accounts: [...ACCOUNTS, { name: 'guest', role: 'viewer', password }],
    });
  const cookieOf = (response: Response) => ({
    cookie: response.headers.get('set-cookie')?.split(';')[0] ?? '',
  });
  const statusOf = async (response: Response) =>
    (await api.send('/topics', undefined, cookieOf(response))).status;
  setPassword('first');
  await expect.poll(async () => (await logIn('first')).status, { interval: 2500 }).toBe(200);
  const [kept, left] = [await logIn('first'), await logIn('first')];
  expect(kept.headers.get('set-cookie')).toMatch(/HttpOnly; SameSite=Lax/);
  await api.send('/logout', {}, cookieOf(left));
  expect([await statusOf(kept), await statusOf(left)]).toEqual([200, 401]);
  setPassword('second');
  await expect.poll(() => statusOf(kept)).toBe(401);
  await guessUntilRefused((guess) => logIn(`guess-${guess}`));
});

test('the audit has changes, refusals and views of bodies, but no secrets', async () => {
  await new Api(CLOSED, 'admin').act('create-user', { user: 'shop', password: 'hidden-password' });
  await new Api(CLOSED, 'operator').act('send-message', { topic: 'orders', body: 'hidden-body' });
  await new Api(CLOSED, 'operator').act('update-topic', { topic: 'team-orders', readQueues: 2 });
  const text = readFileSync(`${folder}/audit.jsonl`, 'utf8');
  expect(text).not.toMatch(/hidden-|confidential|correct horse/);
  const records = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);
  const changes = [{ name: 'readQueues', before: '1', after: '2', difference: null }];
  for (const wanted of [
    { person: 'admin', action: 'create-user', result: 'done' },
    { person: 'operator', action: 'update-topic', details: expect.objectContaining({ changes }) },
    { person: 'viewer', action: 'POST /api/actions/delete-topic', result: 'refused' },
    { person: 'reader', action: 'view-body' },
    { person: null, action: 'POST /api/login', result: 'refused' },
  ]) {
    expect(records).toContainEqual(expect.objectContaining(wanted));
  }
});

test('while the OIDC provider is down, a login fails and leads back to the page', async () => {
  const address = '127.0.151.6:8082';
  const oidc = { oidcIssuer: 'http://127.0.151.7:8080', oidcClientId: 'gantry' };
  const options = { ...oidc, accountsPath, publicUrl: `http://${address}/mq` };
  await using _dashboard = await serveDashboard({ address, folder, nameServer: NAMES, options });
  for (const path of ['login/start', 'login/callback?code=a&state=b']) {
    const { headers } = await fetch(`http://${address}/mq/${path}`, { redirect: 'manual' });
    expect(headers.get('location')).toBe(`http://${address}/mq/#/?login=failed`);
  }
  expect(await new Api(address).call('/session')).toMatchObject({
    login: { hasOidc: true },
    person: null,
  });
});

test('with a certificate it serves TLS, and a wrong key or a missing file stops its start', async () => {
  const [httpsCertPath = '', httpsKeyPath = ''] = Object.values(writeServerCertificate(folder));
  const start = (options: Record<string, string>) =>
    serveDashboard({ address: '127.0.151.8:8082', folder, nameServer: NAMES, options });
  await expect(start({ httpsCertPath, httpsKeyPath: accountsPath })).rejects.toThrow('Cannot use');
  await expect(start({ userPath: `${folder}/nobody` })).rejects.toThrow('the file does not exist');
  await using _dashboard = await start({ httpsCertPath, httpsKeyPath });
  const socket = connect({ host: '127.0.151.8', port: 8082, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  expect(socket.getPeerX509Certificate()?.toString().trim()).toBe(
    new X509Certificate(readFileSync(httpsCertPath)).toString().trim(),
  );
  socket.destroy();
});

test('the OpenAPI document describes every route', async () => {
  const { paths } = await new Api(CLOSED).call('/openapi.json');
  for (const { method, path } of ROUTES) {
    expect(
      paths[path.replaceAll(/:(\w+)/g, '{$1}')][method.toLowerCase()].responses,
    ).toHaveProperty('200');
  }
});
