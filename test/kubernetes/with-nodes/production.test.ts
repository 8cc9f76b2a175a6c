/**
 * examples/production.yaml under the load of Java clients: each node is drained, a node is replaced,
 * and the brokers move to another storage class. Nobody touches the cluster.
 */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { until } from '../until.ts';
import type { Application } from './applications.ts';
import { ClosedShop, TOPIC, USER } from './closed-shop.ts';
import { Namespace, SLOW_MS } from './namespace.ts';
import { StatusLog } from './status-log.ts';

const SET = 'it-main';
const NODES = ['node1', 'node2', 'node3'];
const SPARE = 'node4';

let shop: ClosedShop;
let application: Application;

/** The example with shorter waits and smaller volumes. */
function manifest(storage: object = {}, masters: object = {}): string {
  const path = new URL('../../../examples/production.yaml', import.meta.url);
  const cluster = parse(readFileSync(path, 'utf8'));
  const { nameServer, controller, brokerSets } = cluster.spec;
  for (const one of [nameServer, controller, ...brokerSets]) one.recovery.after = '10s';
  Object.assign(brokerSets[0], {
    storage: { size: '4Gi', ...storage },
    masters,
    update: { settle: '3s' },
  });
  return JSON.stringify({ ...cluster, metadata: { name: 'it' } });
}

async function removeNode(node: string): Promise<void> {
  await shop.nodes.node('kill', node);
  await shop.nodes.kubectl(['delete', 'node', node]);
}

beforeAll(async () => {
  shop = await ClosedShop.start(4);
  await removeNode(SPARE);
  await Namespace.create(shop.nodes, shop.name);
  await shop.installOperator('--set', 'rbac.readClusterObjects=true', '--set', 'replicas=2');
  await shop.apply(manifest());
  await shop.apply(`${TOPIC}\n---\n${USER}`);
  await whole();
  await shop.converged('rmqt', 'ledger');
  await shop.converged('rmqu', 'shop');
  application = await shop.signedIn({ name: 'orders', place: 'inside' });
});

afterAll(() => shop[Symbol.asyncDispose]());

async function whole(): Promise<void> {
  await shop.whole();
  await shop.condition('rmq', 'it', { type: 'Redundant', status: 'True' });
}

interface Group {
  readonly members: readonly { readonly node: string; readonly role: string }[];
}

async function untilMasters(isSo: (nodes: readonly string[]) => boolean): Promise<void> {
  await shop.until('rmqbs', SET, ({ status }) => {
    const members = (status.groupStatus as Group[]).flatMap((group) => group.members);
    return isSo(members.filter(({ role }) => role === 'Master').map(({ node }) => node));
  });
}

const mastersAreApart = () => untilMasters((nodes) => new Set(nodes).size === 2);

/** Returns the statuses that asked for a person. */
async function step(what: string, act: () => Promise<void>) {
  await using log = new StatusLog(shop);
  await shop.applications.during(what, async () => {
    await act();
    await whole();
    await application.works();
  });
  return log.alarms;
}

test('the cluster says that it survives the loss of any node or zone', async () => {
  for (const [kind, name] of Object.entries({ rmqns: 'it', rmqctl: 'it', rmqbs: SET })) {
    const said = await shop.condition(kind, name, { type: 'Spread', status: 'True' });
    expect(said).toBe('it survives the loss of any node or zone');
  }
  await mastersAreApart();
});

test('masters move to the preferred zone, and apart again without one', async () => {
  const alarms = await step('masters moved', async () => {
    await shop.apply(manifest({}, { preferredZone: 'zone-2' }));
    await untilMasters((nodes) => nodes.join() === 'node2,node2');
    await shop.apply(manifest());
    await mastersAreApart();
  });
  expect(alarms).toEqual([]);
});

test('each node is drained, without waiting for the pods of the last one', async () => {
  const alarms = await step('three drains', async () => {
    for (const node of NODES) {
      await shop.applications.during(`drain of ${node}`, async () => {
        await shop.nodes.kubectl(['drain', node, '--delete-emptydir-data', '--timeout=300s']);
      });
      await shop.nodes.kubectl(['uncordon', node]);
    }
  });
  expect(alarms).toEqual([]);
  expect(shop.applications.refused).toEqual([]);
  await mastersAreApart();
});

test('a node is lost for good, and its pods move to a new one', async () => {
  const alarms = await step('node replaced', async () => {
    await removeNode('node3');
    const degraded = { type: 'Ready', status: 'True', reason: 'Degraded' };
    expect(await shop.condition('rmqbs', SET, degraded)).toContain(': 2 of 3');
    await shop.nodes.node('start', SPARE);
    await until(
      async () =>
        (await shop.list('pods')).filter(({ spec }) => spec.nodeName === SPARE).length >= 4,
      async () => await shop.kubectl('get', 'pods,pvc', '-o', 'wide'),
      SLOW_MS,
    );
  });
  expect(alarms).toEqual([]);
  await mastersAreApart();
});

test('the brokers move to another storage class', async () => {
  const classes = async (): Promise<string[]> => {
    const claims = await shop.list('pvc', 'app.kubernetes.io/component=broker');
    return claims.map(({ spec }) => spec.storageClassName);
  };
  const refused = shop.applications.refused.length;
  const alarms = await step('storage class changed', async () => {
    await shop.apply(manifest({ storageClassName: 'device', migrate: true }));
    const moved = Array.from({ length: 6 }, () => 'device');
    await expect.poll(classes, { timeout: 2 * SLOW_MS, interval: 1000 }).toEqual(moved);
  });
  expect(alarms).toEqual([]);
  expect(shop.applications.refused).toHaveLength(refused);
});

test('a new consumer gets every acknowledged message from the new volumes', async () => {
  await application.end();
  const reader = await shop.signedIn({ name: 'reader', place: 'inside', onlyReads: true });
  await reader.end();
  shop.applications.show();
  expect(shop.applications.history.all('acknowledged').length).toBeGreaterThan(1000);
});
