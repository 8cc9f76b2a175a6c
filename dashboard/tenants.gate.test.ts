/** What the people of a tenant see. `teams.gate.test.ts` tries to reach another tenant by every route. */
import { text } from 'node:stream/consumers';
import { expect, test, vi } from 'vitest';
import { findProblems } from '../admin/mod.ts';
import { DirectAdmin, NetworkError } from '../client/mod.ts';
import { send, type Teams, withTenants } from '../test/fakes/dashboard/teams.ts';
import type { Json } from '../test/processes/dashboard.ts';
import { Jobs } from './actions/jobs.ts';
import { Audit } from './login/audit.ts';
import { personFieldOf } from './login/broker-rules.ts';
import { type Grant, Person } from './login/person.ts';
import { allRoutes, type Route } from './mod.ts';
import { overviewOf } from './routes/overview.ts';
import { authorize } from './routes/route.ts';
import { agreedTenants, usableGrants } from './state/tenants.ts';

function logIn({ cluster, dashboard }: Teams, ...grants: Grant[]) {
  const parts = { jobs: new Jobs(cluster.plain), audit: new Audit(cluster.plain, '') };
  const routes = allRoutes(() => parts);
  const ask = async (ending: string, input = {}): Promise<Json> => {
    const route = (routes.find(({ path }) => path === ending) ??
      routes.find(({ path }) => path.endsWith(ending))) as Route;
    const call = dashboard.callOf({ name: 'kim', grants }, (event) =>
      parts.audit.record({ person: 'kim', client: '', ...event }),
    );
    authorize(call.person, route, input);
    return route.run(call, input as never);
  };
  return Object.assign(ask, { audit: parts.audit });
}

const ADMIN_OF_A = { role: 'admin', tenant: 'teama' } as const;

test('totals, charts and tenants are those of the own tenant, by its current prefixes', () =>
  withTenants(false, async (teams) => {
    const { cluster } = teams;
    const ofA = logIn(teams, ADMIN_OF_A);
    const ofB = logIn(teams, { role: 'viewer', tenant: 'teamb' });
    for (let count = 0; count < 200; count++) {
      await send(cluster, 'teamb-plain', {}, 'busy');
      await cluster.sleep(100);
    }
    const latestOf = async (ask: typeof ofA) => {
      const { series } = await ask('/history', { span: '10m' });
      return [
        series.inPerSecond.at(-2) > 1,
        series.lag.at(-2) > 20,
        (await ask('/overview')).inPerSecond > 1,
      ];
    };
    expect([await latestOf(ofA), await latestOf(ofB)]).toEqual([
      [false, false, false],
      [true, true, true],
    ]);
    expect((await ofA('/history', { span: '10m', brokerName: 'group' })).series).toEqual({});
    const overview = await ofA('/overview');
    expect(overview).toMatchObject({ topicCount: 10, controllers: [], events: [] });
    expect(overview.findings.map(({ subject }: Json) => subject.name)).toContain('teama-dead');
    expect(overview.brokerGroups[0].replicas[0]).toMatchObject({ inToday: null });
    expect((await ofB('/tenants')).tenants).toMatchObject([{ given: [{ tenant: 'third' }] }]);
    expect((await logIn(teams, { role: 'admin' })('/tenants')).tenants).toHaveLength(3);
    expect((await logIn(teams, { role: 'admin', tenant: 'none' })('/topics')).total).toBe(0);

    const { id } = await ofA('/delete-topic', { topic: 'teama-plain' });
    const events = (await ofA('/events')).body(new AbortController().signal);
    await cluster.users.putTenant(cluster.master, 'teama', { prefixes: ['teama-d'] });
    await cluster.sleep(6000);
    expect((await ofA('/topics')).total).toBe(2);
    expect(await text(events)).not.toContain('teama-plain');
    await expect(ofA('/jobs/:id', { id })).rejects.toThrow('needs the role');
    using asking = vi.spyOn(DirectAdmin.prototype, 'tenants');
    asking.mockRejectedValue(new NetworkError('Other', 'no answer'));
    await cluster.sleep(31_000);
    expect((await ofA('/overview')).grants).toMatchObject([{ names: [] }]);
  }));

test('an admin of two tenants manages both, and takes no user out of its tenant', () =>
  withTenants(false, async (teams) => {
    const ask = logIn(teams, ADMIN_OF_A, { role: 'admin', tenant: 'third' });
    const { id } = await ask('/create-user', { user: 'third-app', certificateSubject: 'CN=app' });
    expect(await ask('/jobs/:id', { id })).toMatchObject({ state: 'done' });
    expect((await ask('/users')).users).toMatchObject([
      { user: 'teama-user', tenant: 'teama', hasPassword: true },
      { user: 'third-app', tenant: 'third', hasPassword: false, certificateSubject: 'CN=app' },
    ]);
    await expect(ask('/update-user', { user: 'third-app', tenant: '' })).rejects.toThrow('must be');
  }));

test('each route that hands out messages records them for each person, also in a shared read', () =>
  withTenants(false, async (teams) => {
    const topic = 'teama-plain';
    const place = { topic, brokerName: 'group', queueId: 0, queueOffset: 0 };
    const first = '"offsets":["group:0: 0"]';
    for (const [ending, input, wanted] of [
      [':topic/messages', { topic, text: 'plain-body' }, first],
      [':topic/messages', { topic, text: 'other-body' }, topic],
      ['/export', { topic, format: 'csv', text: 'plain-body' }, first],
      ['/dead-letters', { group: 'teama-dead' }, `%DLQ%teama-dead",${first}`],
      [':queueOffset', place, first],
      ['/body', place, first],
      ['/life', place, first],
      ['/messages', { text: 'teama-plain-key' }, first],
      ['/delayed', {}, 'teama-timer'],
      ['/transactions', {}, 'teama-transactional'],
    ] as const) {
      const reads = [logIn(teams, ADMIN_OF_A), logIn(teams, ADMIN_OF_A)].map(async (ask) => {
        const { body } = await ask(ending, input);
        if (ending === '/export') await text(body(new AbortController().signal));
        return ask.audit.recent.map(({ details }) => details).join();
      });
      for (const recorded of await Promise.all(reads)) {
        expect(recorded).toContain(wanted);
        expect(recorded).not.toContain('-body');
      }
    }
  }));

test('a tenant has the prefixes on which all masters with tenants agree', () => {
  const tenant = (name: string, ...prefixes: string[]) => {
    return { name, prefixes, given: [], received: [], limits: new Map(), weight: 1 };
  };
  const agreed = agreedTenants([[tenant('a', 'x', 'y'), tenant('b', 'z')], [], [tenant('a', 'y')]]);
  expect([...agreed.values()]).toEqual([tenant('a', 'y')]);
});

test('a granted topic is listed and found, and only the end of its own grant ends a preview', () =>
  withTenants(false, async (teams) => {
    const { cluster } = teams;
    const [ask, topic] = [logIn(teams, ADMIN_OF_A), 'teamb-plain'];
    const grant = async (...actions: string[]) => {
      await cluster.users.putGrant(cluster.master, { actions, tenant: 'teama', topic });
      await cluster.sleep(6000);
    };
    await send(
      cluster,
      '%DLQ%teama-plain',
      { RETRY_TOPIC: topic, UNIQ_KEY: `${topic}-id` },
      `${topic}-body`,
    );
    await grant('Pub', 'Sub');
    expect((await ask('/topics', { search: 'teamb' })).rows).toMatchObject([{ topic, groups: [] }]);
    expect((await ask('/messages', { text: `${topic}-key` })).messages).toMatchObject([{ topic }]);
    expect(await ask('/overview')).toMatchObject({ topicCount: 10 });
    const resend = () => ask('/resend-dead-letters', { group: 'teama-plain' });
    const [first, second] = [await resend(), await resend()];
    await grant('Pub');
    expect((await ask('/topics', { search: 'teamb' })).total).toBe(0);
    expect(JSON.stringify(await ask('/jobs/:id', first))).toContain('"sent":1');
    await grant('Sub');
    await expect(ask('/jobs/:id', second)).rejects.toThrow('needs the role');
  }));

test('the grants of one owner neither push out those of another nor make a call too long', () => {
  const grantOf = (topic: string) => ({ actions: ['Pub', 'Sub'], tenant: 'a', topic });
  const many = Array.from({ length: 500 }, (_, at) => grantOf(`b${at}`.padEnd(255, '%')));
  const a = {
    name: 'a',
    prefixes: [],
    given: [],
    received: [...many, grantOf('c')],
    limits: new Map(),
    weight: 1,
  };
  const received = usableGrants([a, { ...a, name: 'b', given: many }]).get('a');
  const field = personFieldOf(new Person('kim', [{ role: 'admin', tenant: 'a', received }]));
  expect([field.includes('Pub=Topic%3Ac+'), field.length < 200_000]).toEqual([true, true]);
  const narrower = { ...a, received: [{ ...grantOf('c'), actions: ['Sub'] }] };
  expect(agreedTenants([[a], [narrower]]).get('a')).toEqual(narrower);
});

test('only a person who sees all names learns who keeps a disk from being freed', () =>
  withTenants(false, async (teams) => {
    const { collector } = teams.dashboard.callOf({ name: 'kim', grants: [] }, () => undefined);
    const retention = { usedRatio: 0.85, refuseRatio: 0.9, blocker: 'group teamb-x', removals: [] };
    const brokerGroups = collector.topology.brokerGroups.map((group) => ({
      ...group,
      replicas: group.replicas.map((replica) => ({ ...replica, retention })),
    }));
    const { snapshot } = collector;
    const topology = { ...collector.topology, brokerGroups };
    const findings = findProblems({ topology, tables: snapshot.tables });
    const isTold = (grant: Grant): boolean => {
      const overview = overviewOf({ topology, snapshot, findings }, new Person('kim', [grant]));
      return JSON.stringify(overview).includes(retention.blocker);
    };
    expect(isTold({ role: 'viewer' })).toBe(true);
    expect(isTold({ role: 'admin', names: ['teama-*'] })).toBe(false);
    expect(isTold(ADMIN_OF_A)).toBe(false);
  }));
