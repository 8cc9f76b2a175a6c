/** Team A names what team B has, in every field of every route of the dashboard, with every role. */

import { expect, test, vi } from 'vitest';
import { findMismatch } from '../admin/shapes/mod.ts';
import { retryTopic, TRACE_TOPIC } from '../protocol/mod.ts';
import {
  fieldsOf,
  HARMLESS,
  type Input,
  inputsOf,
  NAMING,
  spread,
  USUAL,
} from '../test/fakes/dashboard/inputs.ts';
import {
  COLLIDING_GROUP,
  type Copy,
  collide,
  commit,
  FEATURES,
  GROUP_STATES,
  send,
  type Teams,
  withTeams,
  withTenants,
} from '../test/fakes/dashboard/teams.ts';
import { byLevel } from '../test/levels/level.ts';
import { Jobs } from './actions/jobs.ts';
import { apiErrorOf } from './api/api-error.ts';
import { ROLES } from './api/roles.ts';
import { Audit } from './login/audit.ts';
import { type Grant, Person } from './login/person.ts';
import { allRoutes } from './mod.ts';
import { authorize, type Call, type Download, type Route } from './routes/route.ts';

/** These tell names from the dashboard's memory, or from the list of all producers. */
const LISTS =
  /^.(?:events|groups|messages|overview|producers|search|tenants|topics(?:.:topic)?|actions.delete-topic)$/;

const TEAM = ROLES.map((role): Grant => ({ role, names: ['teama-*', 'R*', 'S*', 'r*'] }));
/** For each route. */
const CALLS_MAX = byLevel({ quick: 40, gate: 40, release: Infinity });
const EVERYBODY = new Person('kim', [{ role: 'admin' }]);
const ROUTES = allRoutes(() => undefined as never);

async function textOf({ body, fileName }: Download): Promise<string> {
  if (Buffer.isBuffer(body)) return body.toString();
  let text = '';
  for await (const part of body(new AbortController().signal)) {
    text += part;
    if (fileName === undefined && part.startsWith('data')) break;
  }
  return text;
}

/** Confirms a preview, and waits for its job. */
async function answerOf(
  { cluster }: Teams,
  jobs: Jobs,
  call: Call,
  [route, input]: [Route, Input],
) {
  expect(findMismatch(route.input, input)).toBeUndefined();
  try {
    authorize(call.person, route, input);
    const answer = await route.run(call, input as never);
    if (route.answer === 'download') {
      return { isDone: true, text: await textOf(answer as Download) };
    }
    if (!route.path.startsWith('/actions')) return { isDone: true, text: JSON.stringify(answer) };
    const { id } = answer as { id: string };
    await jobs.confirm(call, id);
    while (jobs.require(call, id).state === 'running') await cluster.sleep(500);
    const job = jobs.require(call, id);
    return { isDone: job.state === 'done', text: JSON.stringify([answer, job]) };
  } catch (error) {
    return { isDone: false, text: apiErrorOf(cluster.plain, route.path, error).message };
  }
}

interface Trial {
  readonly grants: readonly Grant[];
  /** The routes take the person for an admin of everything. */
  readonly isUnchecked?: boolean;
  readonly sides?: readonly (readonly Copy[])[];
  readonly paths?: RegExp;
  readonly callsMax?: number;
}

async function tryAll(teams: Teams, trial: Trial) {
  const { cluster, dashboard, others, own } = teams;
  const { grants, isUnchecked = false, sides = [others, own], paths = /./ } = trial;
  const { callsMax = CALLS_MAX } = trial;
  const lines = vi.spyOn(cluster.simulation.history, 'add');
  const parts = { jobs: new Jobs(cluster.plain), audit: new Audit(cluster.plain, '') };
  const routes = allRoutes(() => parts).filter(({ path }) => paths.test(path));
  // What the other routes need is deleted late, and then made again. Canaries come first, because
  // other routes bind the groups to lite topics.
  const rank = ({ path }: Route) =>
    path.endsWith('-canary')
      ? -2
      : [
          'delete-rule',
          'delete-user',
          'delete-group',
          'delete-topic',
          'create',
          'hand-over',
          'force',
        ].findIndex((word) => path.includes(word));
  const [told, shown, done] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const before = await teams.readOthers();
  for (const route of routes.toSorted((left, right) => rank(left) - rank(right))) {
    for (const [input, grant] of spread(inputsOf(route, sides), callsMax / grants.length).flatMap(
      (one) => grants.map((it) => [one, it] as const),
    )) {
      const call = dashboard.callOf({ name: 'kim', grants: [grant] }, (event) =>
        parts.audit.record({ person: 'kim', client: '', ...event }),
      );
      const { isDone, text } = await answerOf(
        teams,
        parts.jobs,
        isUnchecked ? { ...call, person: EVERYBODY } : call,
        [route, input],
      );
      const typed = `${JSON.stringify(input)} ${Buffer.from(String(input['handle']), 'base64').toString()}`;
      const marks = (text.match(/teamb[\w-]*|teama-user-password/g) ?? []).filter(
        (mark) => !typed.includes(mark),
      );
      if (marks.length > 0) told.add(route.path);
      if (marks.some((mark) => /-(?:body|key|user)/.test(mark))) shown.add(route.path);
      if (isDone) done.add(route.path);
    }
  }
  await cluster.sleep(3000);
  const log = lines.mock.calls.flat();
  lines.mockRestore();
  expect(log.filter((line) => /team.-\w+-body|-password| error /.test(line))).toEqual([]);
  const after = await teams.readOthers();
  const changed = [
    ...log.filter((line) => /(team.)-plain was handed (?!\1)team/.test(line)),
    ...before.filter((one) => !after.includes(one)).map((one) => `before: ${one}`),
    ...after.filter((one) => !before.includes(one)).map((one) => `after: ${one}`),
  ];
  return { harm: { told: [...told].toSorted(), shown: [...shown], changed }, done, log };
}

test('each field with free text has a decision', () => {
  const undecided = ROUTES.flatMap(fieldsOf).filter(
    ({ field, type, choices }) =>
      choices === undefined &&
      type !== 'integer' &&
      type !== 'boolean' &&
      !(field in NAMING || field in USUAL || HARMLESS.includes(field)),
  );
  expect(undecided).toEqual([]);
});

test.each([
  ['a closed', false],
  ['an open', true],
])('in %s cluster, team A neither sees nor changes what team B has', (_name, isOpen) =>
  withTeams(isOpen, async (teams) => {
    expect(teams.others.map(({ topic }) => topic).join()).toMatch(
      /journal.*SCHEDULE.*timer.*HALF.*DLQ.*TRACE.*RETRY%teamb-pop/,
    );
    const { harm } = await tryAll(teams, { grants: TEAM });
    expect(harm).toEqual({ told: [], shown: [], changed: [] });
  }),
);

test('without the checks of the routes, brokers still keep messages and changes within names and role', () =>
  withTeams(false, async (teams) => {
    // A resend is done also if every letter is refused.
    const reader = await tryAll(teams, {
      grants: [{ role: 'reader' }],
      isUnchecked: true,
      sides: [teams.own],
      paths: /^.(?:actions(?!.resend)|users)/,
    });
    expect([...reader.done]).toEqual([]);
    // The audit never leaves the dashboard, so no broker can guard it.
    const { harm, log } = await tryAll(teams, {
      grants: TEAM.slice(-1),
      isUnchecked: true,
      paths: /^(?!.audit)/,
    });
    const told = harm.told.filter((path) => !LISTS.test(path));
    expect({ ...harm, told }).toEqual({ told: [], shown: [], changed: [] });
    expect(log.join('\n')).toMatch(/Refused a request.*"person":"kim","resource":"Topic:teamb/);
    expect(log.join('\n')).toMatch(
      /names.*Allowed a change.*DELETE_TOPIC_IN_NAMESRV.*"person":"kim"/,
    );
  }));

test('if neither routes nor brokers check, the same calls do harm', () =>
  withTeams(true, async (teams) => {
    for (const paths of [
      /send-message/,
      /update-topic/,
      /update-group/,
      /redeliver/,
      /recall/,
      /restore/,
    ]) {
      const sides = [teams.others, teams.own].map((side) =>
        side.filter(({ group }) => /plain|timer/.test(group)),
      );
      const { harm } = await tryAll(teams, {
        grants: TEAM.slice(-1),
        isUnchecked: true,
        paths,
        sides,
      });
      expect([paths, harm.changed.length > 0]).toEqual([paths, true]);
    }
    const { harm } = await tryAll(teams, {
      grants: TEAM.slice(-1),
      isUnchecked: true,
      paths: /export/,
    });
    expect(harm.shown).toEqual(['/topics/:topic/export']);
  }));

const TENANT = ROLES.map((role): Grant => ({ role, tenant: 'teama' }));
const OF_USERS = /user|rule|grant/;
const NO_HARM = { told: [], shown: [], changed: [] };

test.each([
  ['routes and brokers', false],
  ['routes alone', true],
])('checked by %s, tenant A reaches neither tenant B nor the cluster', (_name, hidesPerson) =>
  withTenants(hidesPerson, async (teams) => {
    const lower = await tryAll(teams, { grants: TENANT.slice(0, -1), paths: OF_USERS });
    expect([...lower.done]).toEqual([]);
    const ofUsers = await tryAll(teams, {
      grants: TENANT.slice(-1),
      paths: OF_USERS,
      callsMax: Infinity,
    });
    expect(ofUsers.harm).toEqual(NO_HARM);
    expect(ofUsers.done.size).toBe(ROUTES.filter(({ path }) => OF_USERS.test(path)).length);
    const { done, harm } = await tryAll(teams, { grants: TENANT });
    expect(harm).toEqual(NO_HARM);
    const ofCluster = ROUTES.filter((one) => one.isClusterWide && !one.isForTenants);
    expect(ofCluster.filter(({ path }) => done.has(path))).toEqual([]);
    expect([...done]).toEqual(
      expect.arrayContaining(['/topics/:topic/export', '/actions/create-topic']),
    );
  }),
);

test.each([
  ['keep', false],
  ['that ignore the person do not keep', true],
])(
  'without the checks of the routes, brokers %s an administrator within its tenant',
  (_name, hidesPerson) =>
    withTenants(hidesPerson, async (teams) => {
      const paths = /user|rule|grant|export|setting$|hand-over/;
      const { harm } = await tryAll(teams, { grants: TENANT.slice(-1), isUnchecked: true, paths });
      expect([harm.shown.length > 0, harm.changed.length > 0]).toEqual([hidesPerson, hidesPerson]);
    }),
);

const READS = [
  '/history',
  '/messages',
  ':topic',
  'lite-topics',
  ':topic/messages',
  '/export',
  ':queueOffset',
  '/body',
  '/life',
];
const OPENED = {
  Get: READS,
  Sub: [...READS, 'redeliver-message', 'reset-offsets', 'restore-offsets'],
  Pub: ['send-message'],
  'Get,Pub': [...READS, 'send-message', 'resend-dead-letters'],
  nothing: [],
};

test.each([
  ['routes and brokers', false],
  ['routes alone', true],
])(
  'checked by %s, a grant opens its routes for the topic, and none for a group of that name',
  (_name, hidesPerson) =>
    withTenants(hidesPerson, async (teams) => {
      const { cluster, dashboard } = teams;
      const parts = { jobs: new Jobs(cluster.plain), audit: new Audit(cluster.plain, '') };
      const routes = allRoutes(() => parts);
      const topic = 'teamb-plain';
      const copies = teams.own.filter((one) => one.topic === 'teama-plain');
      const doneBy = async (role: Grant['role'], field: string) => {
        const done = [];
        for (const route of routes.filter(({ input }) => field in input.properties)) {
          const group = route.path.includes('resend') && { group: 'teama-dead' };
          const input = { ...inputsOf(route, [copies])[0], ...group, [field]: topic };
          const call = dashboard.callOf(
            { name: 'kim', grants: [{ role, tenant: 'teama' }] },
            () => undefined,
          );
          const { isDone, text } = await answerOf(teams, parts.jobs, call, [route, input]);
          expect(text).not.toMatch(/teamb-(?!plain)|"group":"teamb|no permission/);
          expect(role === 'viewer' && text.includes('-body')).toBe(false);
          if (isDone) done.push(route.path);
        }
        return done;
      };
      await send(cluster, '%DLQ%teama-dead', { RETRY_TOPIC: topic, UNIQ_KEY: 'letter' }, 'letter');
      for (const [action, endings] of Object.entries<readonly string[]>(OPENED)) {
        const actions = action === 'nothing' ? [] : action.split(',');
        await cluster.users.putGrant(cluster.master, { actions, tenant: 'teama', topic });
        await cluster.sleep(6000);
        const opened = routes.filter(({ path }) => endings.some((one) => path.endsWith(one)));
        const ofViewers = opened.filter(({ role }) => role === 'viewer');
        expect(await doneBy('admin', 'topic')).toEqual(opened.map(({ path }) => path));
        expect(await doneBy('viewer', 'topic')).toEqual(ofViewers.map(({ path }) => path));
        expect(await doneBy('admin', 'group')).toEqual([]);
      }
    }),
);

const EXACT = [...Object.keys(FEATURES), 'guest'].map((feature) => `teama-${feature}`);

test.each([
  ['some names', EXACT],
  ['all names', undefined],
])('brokers refuse nothing that a role with %s may do', (_name, names) =>
  withTeams(false, async (teams) => {
    await commit(teams.cluster, 'teama-dead', 'teamb-plain');
    const sides = [teams.own.filter(({ topic }) => !/journal|TRACE/.test(topic))];
    const grants = (['viewer', 'operator', 'admin'] as const).map((role) => ({ role, names }));
    const halves = [teams.own.filter(({ topic }) => topic.includes('HALF'))];
    const checked = await tryAll(teams, { grants, sides: halves, paths: /check-transactions/ });
    const { done, log } = await tryAll(teams, { grants, sides });
    for (const path of checked.done) done.add(path);
    expect(log.filter((line) => line.includes('Refused a request'))).toEqual([]);
    const possible = ROUTES.filter(({ isClusterWide }) => !(isClusterWide && names));
    expect(
      possible
        .map(({ path }) => path)
        .filter((path) => !done.has(path) && !/jobs|force-election|put-grant/.test(path)),
    ).toEqual([]);
  }),
);

function callFor({ dashboard }: Teams, names: readonly string[], name = 'kim'): Call {
  return dashboard.callOf({ name, grants: [{ role: 'operator', names }] }, () => undefined);
}

async function read(teams: Teams, names: readonly string[], ending: string, input: Input) {
  const jobs = new Jobs(teams.cluster.plain);
  const routes = allRoutes(() => ({ jobs, audit: new Audit(teams.cluster.plain, '') }));
  const route = routes.find(({ path }) => path.endsWith(ending)) as Route;
  return (await answerOf(teams, jobs, callFor(teams, names), [route, input])).text;
}

const COLLISIONS = GROUP_STATES.flatMap((state) =>
  (['closed', 'open'] as const).map((kind) => [state, kind] as const),
);

test.each(spread(COLLISIONS, byLevel({ quick: 1, gate: 3, release: Infinity })))(
  'retries stay with their %s group if their name also fits team A (%s cluster)',
  (state, kind) =>
    withTeams(kind === 'open', async (teams) => {
      const copies = await collide(teams, state);
      const topic = retryTopic(COLLIDING_GROUP);
      const asOwner = (path: string, input: Input) => read(teams, [COLLIDING_GROUP], path, input);
      expect(await asOwner(':topic/messages', { topic })).toContain('teamb-colliding-body');
      expect(await asOwner('/delayed', { kind: 'retries' })).toContain(topic);
      expect(await read(teams, EXACT, '/delayed', { kind: 'retries' })).not.toContain(topic);
      const { queues } = await callFor(teams, EXACT).summaries.diagnoseGroup('teama-plain');
      expect(queues.map((queue) => queue.topic)).not.toContain(topic);
      const sides = ['teama-plain', COLLIDING_GROUP].map((group) =>
        copies.map((copy) => ({ ...copy, group })),
      );
      const grants: Grant[] = [{ role: 'operator', names: EXACT }];
      // In a closed cluster, the brokers alone are enough.
      const [paths, isUnchecked] = [/messages|export|offsets/, kind === 'closed'];
      const first = await tryAll(teams, { grants, sides, paths, isUnchecked });
      expect([first.harm.shown, first.harm.changed]).toEqual([[], []]);
      const { harm } = await tryAll(teams, { grants, sides });
      expect(harm).toEqual({ told: [], shown: [], changed: [] });
    }),
);

test('a POP group keeps its retries in a topic with the older name, until it is deleted', () =>
  withTeams(false, async (teams) => {
    const topic = retryTopic(COLLIDING_GROUP);
    await collide(teams, 'new');
    await commit(teams.cluster, 'teama-plain', topic);
    await teams.cluster.sleep(12_000);
    expect(await read(teams, EXACT, ':topic/messages', { topic })).toContain('-body');
    expect(await read(teams, [COLLIDING_GROUP], ':topic/messages', { topic })).toContain('needs');
    const deletion = await read(teams, EXACT, 'delete-group', {
      group: 'teama-plain',
      clean: true,
    });
    expect(deletion).toContain('"state":"done"');
    await teams.cluster.sleep(12_000);
    expect(await read(teams, [COLLIDING_GROUP], ':topic/messages', { topic })).not.toContain(
      '-body',
    );
  }));

test('a message with the id and origin of one of team B has the life of any other message', () =>
  withTeams(false, async (teams) => {
    const { cluster, others } = teams;
    const lifeOf = async (topic: string, name: string, id: string) => {
      const marks = { UNIQ_KEY: `${name}-id`, RETRY_TOPIC: name, ORIGIN_MESSAGE_ID: id };
      const { fields } = await send(cluster, topic, marks, 'forged');
      await cluster.sleep(100);
      const queueOffset = Number(fields['queueOffset']);
      const place = { topic, brokerName: 'group', queueId: 0, queueOffset };
      return (await read(teams, EXACT, '/life', place)).replaceAll(/\d+/g, '0');
    };
    for (const feature of Object.keys(FEATURES)) {
      const name = `teamb-${feature}`;
      const end = `EndTransaction,1,,${name},${name},${name}-id,,,host,0,1,ROLLBACK_MESSAGE,false`;
      await send(cluster, TRACE_TOPIC, { KEYS: `${name}-id` }, end.replaceAll(',', '\u0001'));
      const id = others.find(({ group }) => group === name)?.id ?? '';
      for (const topic of ['teama-plain', '%DLQ%teama-dead', '%RETRY%teama-retried']) {
        const usual = await lifeOf(topic, `nobody-${feature}`, 'none');
        expect(usual).toContain('born');
        expect(await lifeOf(topic, name, id)).toBe(usual);
      }
    }
  }));

test("many previews and jobs of one person push out only that person's own", () =>
  withTeams(true, async (teams) => {
    const jobs = new Jobs(teams.cluster.plain);
    const plan = { command: '', apply: () => Promise.resolve([]) };
    const replan = () => Promise.resolve(plan);
    const intent = { action: 'none', input: {}, isLocal: true, authorize: () => undefined, replan };
    const preview = (call: Call) => jobs.preview(call, intent, plan).id ?? '';
    const [ann, bob] = [callFor(teams, [], 'ann'), callFor(teams, [], 'bob')];
    const [first, kept, job] = [preview(ann), preview(bob), await jobs.confirm(bob, preview(bob))];
    for (let round = 0; round < 3; round++) {
      const ids = Array.from({ length: 60 }, () => preview(ann));
      await Promise.all(ids.slice(-40).map((id) => jobs.confirm(ann, id)));
    }
    await expect(jobs.confirm(ann, first)).rejects.toThrow('expired');
    expect((await jobs.confirm(bob, kept)).state).toBe('done');
    expect(jobs.require(bob, job.id).state).toBe('done');
  }));

test('people with other grants share no read', () =>
  withTeams(false, async ({ dashboard }) => {
    const reads = ['a', 'b', 'a'].map((name, at) =>
      dashboard
        .callOf({ name: `${at}`, grants: [{ role: 'viewer', names: [name] }] }, () => undefined)
        .reads.read(['same'], 1000, () => Promise.resolve(at)),
    );
    expect(await Promise.all(reads)).toEqual([0, 1, 0]);
  }));
