/** Two teams in one cluster, each with all rights on its own names. `teams/places.ts` has the decisions. */
import { expect, test } from 'vitest';
import { TOPIC_ATTRIBUTES } from '../broker/mod.ts';
import { GROUP_ATTRIBUTES } from '../protocol/bodies/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { byLevel, level } from './levels/level.ts';
import { OF_GROUPS, OF_TOPICS } from './teams/places.ts';
import { decide, remotingTemplate, requireDecidedMembers } from './teams/requests.ts';
import { addTeam, BROKER_SETTINGS, FEATURES } from './teams/team.ts';
import { Trial } from './teams/trial.ts';

const ALL = Object.keys(FEATURES);
const OPTIONS = { brokers: BROKER_SETTINGS };

test('each attribute and each member of a body has a decision', () => {
  expect(() => {
    for (const name of Object.keys(GROUP_ATTRIBUTES)) decide(OF_GROUPS, name);
    for (const name of TOPIC_ATTRIBUTES) decide(OF_TOPICS, `+${name}`);
    requireDecidedMembers();
  }).not.toThrow();
});

test('a new field without a decision is noticed', () => {
  const row = brokerRequests.GET_PARENT_TOPIC_INFO;
  const rows = row.request.rows.flatMap((one) => [one, { ...one, name: 'copyTo' }]);
  const grown = { ...row, request: { ...row.request, rows } };
  expect(() => remotingTemplate('NEW', grown)).toThrow('what NEW.copyTo names');
});

/** The administrator of a tenant has a rule for everything, so only its tenant stops it. */
const TEAMS: [string, typeof addTeam][] = [
  ['team', addTeam],
  ['tenant', (cluster, name) => cluster.addTenant(name)],
];

test.for(TEAMS)(
  'a %s neither sees nor changes what another has, wherever it names it',
  ([, add], { annotate }) =>
    withClosedCluster(OPTIONS, async (cluster) => {
      const trial = new Trial(cluster, add);
      await trial.run(
        byLevel({ quick: ['plain'], gate: ALL }),
        byLevel({ quick: [], gate: ['plain', 'recall'], release: ALL }),
      );
      const { attempts, findings, listings, places, unserved } = trial;
      void annotate(JSON.stringify({ attempts, places: places.size, ownRequests: unserved.size }));
      expect.soft([...findings]).toEqual([]);
      // Name servers know no teams.
      expect.soft([...listings]).toEqual(['GET_ALL_TOPIC_LIST_FROM_NAMESERVER']);
      // Some requests are served only with a feature that the quick level leaves out.
      const isExpected = (name: string) =>
        level !== 'quick' || !/lite|parent|recall|transaction|half/i.test(name);
      expect([...unserved].filter(([name, refusal]) => refusal && isExpected(name))).toEqual([]);
    }),
);

test('the trial notices a team that has too many rights, and a secret in the log', () =>
  withClosedCluster(OPTIONS, async (cluster) => {
    const trial = new Trial(cluster);
    await trial.run(['plain'], [], 'Allow Pub,Sub Topic:bravo*', 'Allow Sub Group:bravo*');
    cluster.plain.log.info('Planted', { body: 'bravo-body' });
    const kinds = new Set(Array.from(trial.findings, (finding) => finding.split(':')[0]));
    expect([...kinds]).toEqual(
      expect.arrayContaining(['served', 'secret', 'name', 'changed', 'written', 'log']),
    );
  }));
