/**
 * Each list of each body with many items, alone and beside each text made long. A server that copies
 * the text for each item would need their product: in its log, or in its answers to tools.
 */

import { expect, test } from 'vitest';
import { ADMIN, SERVERS } from '../cluster/spec.ts';
import type { ClosedCluster } from '../fakes/closed-cluster.ts';
import { withClosedCluster } from '../fakes/closed-cluster.ts';
import { isAtLeast } from '../levels/level.ts';
import { Application, BROKER_SETTINGS } from '../teams/team.ts';
import { repeatItems } from './extremes.ts';
import { addressOf, findLeader, SERVED, type Served, usualRequest } from './usual-requests.ts';

const ITEMS = 200;
const LONG_TEXT = 'x'.repeat(20_000);
/** A call with more than some 120,000 arguments fills the stack. */
const ARGUMENTS = 130_000;
const GROWTH_MAX = 20;

const REQUESTS = SERVED.filter(({ server }) => /^(?:broker|nameserver|controller)$/.test(server));
const READS = REQUESTS.filter(
  ({ name, server }) =>
    server !== 'controller' && /^GET_.*(?:ALL_|_LIST|SUMMARY|INFO_BY)/.test(name),
);

/** The start and the end of each list that has items. */
function listsIn(body: string): [number, number][] {
  const open: number[] = [];
  return [...body.matchAll(/[[\]]/g)].flatMap(({ 0: bracket, index }) => {
    const start = bracket === '[' ? void open.push(index) : open.pop();
    return start === undefined || start + 1 === index ? [] : [[start, index + 1]];
  });
}

function* withLongText(body: string): Generator<[place: string, body: string]> {
  for (const [start, end] of listsIn(body)) {
    const list = repeatItems(body.slice(start, end), ITEMS);
    const rest = `${body.slice(0, start)}\0${body.slice(end)}`;
    for (const { 0: member, index } of rest.matchAll(/"\w+":"/g)) {
      const at = index + member.length;
      const changed = rest.slice(0, at) + LONG_TEXT + rest.slice(at);
      yield [
        `${member} × ${body.slice(0, start).split('"').at(-2)}`,
        changed.replace('\0', () => list),
      ];
    }
  }
}

async function connect(cluster: ClosedCluster, name: string) {
  const application = await new Application(
    cluster,
    ADMIN,
    name.includes('LITE') ? 'lite' : 'plain',
  ).start();
  const leader = await findLeader(cluster);
  return {
    bodyOf: (served: Served) => String(usualRequest(served, application).body),
    ask: (served: Served, body?: string) => {
      const request = {
        ...usualRequest(served, application),
        ...(body && { body: Buffer.from(body) }),
      };
      return cluster.call(SERVERS, request, addressOf(cluster, served.server, leader));
    },
  };
}

test('what a request causes is not much larger than the request', () =>
  withClosedCluster({ brokers: BROKER_SETTINGS }, async (cluster) => {
    const [plain, lite] = [await connect(cluster, ''), await connect(cluster, 'LITE')];
    const measure = async (): Promise<number> => {
      const answers = await Promise.all(READS.map((served) => plain.ask(served)));
      const logBytes: number = cluster.masterBroker.store.appendedEnd;
      return answers.reduce((sum, { body }) => sum + body.length, logBytes);
    };
    const growths = new Map<string, number>();
    let before = await measure();
    for (const served of REQUESTS) {
      const { ask, bodyOf } = served.name.includes('LITE') ? lite : plain;
      for (const [place, body] of withLongText(bodyOf(served))) {
        const answer = await ask(served, body);
        await cluster.sleep(200);
        const after = await measure();
        growths.set(`${served.name} ${place}`, (after - before + answer.body.length) / body.length);
        before = after;
      }
    }
    expect(growths.size).toBeGreaterThan(30);
    expect([...growths].filter(([, growth]) => growth > GROWTH_MAX)).toEqual([]);
  }));

test('a list with more items than a call has room for is served or refused', async () => {
  const cases: [Served, string][] = [];
  await withClosedCluster({ brokers: BROKER_SETTINGS }, async (cluster) => {
    const [plain, lite] = [await connect(cluster, ''), await connect(cluster, 'LITE')];
    for (const served of REQUESTS) {
      cases.push([served, (served.name.includes('LITE') ? lite : plain).bodyOf(served)]);
    }
  });
  for (const [served, body] of cases.filter(
    ([{ name }]) => isAtLeast('release') || name === 'CONTROLLER_GET_SYNC_STATE_DATA',
  )) {
    for (const [start, end] of listsIn(body)) {
      const long =
        body.slice(0, start) + repeatItems(body.slice(start, end), ARGUMENTS) + body.slice(end);
      // A low limit, so that the servers do not spend minutes on what they have accepted.
      await withClosedCluster(
        { brokers: [...BROKER_SETTINGS, 'topicsMax=1000'] },
        async (cluster) => {
          const { ask } = await connect(cluster, served.name);
          await cluster.send(ADMIN, 'bystander');
          // A notice for another group closes its connection.
          await ask(served, long).catch((error: unknown) => {
            if (served.name !== 'NOTIFY_BROKER_ROLE_CHANGED') throw error;
          });
          await cluster.sleep(1000);
          expect(await cluster.send(ADMIN, 'bystander')).toMatchObject({ code: 0 });
        },
      );
    }
  }
});
