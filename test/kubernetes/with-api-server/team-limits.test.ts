/** A team reads its limits and use, with a role in its own namespace and with its own user. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { gantry } from '../../processes/gantry.ts';
import { resolving } from '../kubelet/pod-names.ts';
import { World } from '../world.ts';

const OBJECTS = `
apiVersion: v1
kind: Namespace
metadata: { name: red }
---
apiVersion: gantrymq.io/v1
kind: RocketMQCluster
metadata: { name: it, namespace: default }
spec:
  auth: { enabled: true }
  tls: { mode: Disabled }
  nameServer: { replicas: 1 }
  brokerSets: [{ name: main, replicas: 1, durability: Async, storage: { size: 1Gi } }]
---
apiVersion: gantrymq.io/v1
kind: Tenant
metadata: { name: red, namespace: default }
spec: { clusterRef: { name: it }, namespaces: [red, not-there-yet], limits: { topics: 5 } }
---
apiVersion: gantrymq.io/v1
kind: Topic
metadata: { name: carts, namespace: red }
spec: { clusterRef: { name: it, namespace: default }, topicName: red%carts }
---
apiVersion: gantrymq.io/v1
kind: User
metadata: { name: web, namespace: red }
spec: { clusterRef: { name: it, namespace: default }, userName: red%web }
`;
const PATIENT = { timeout: 120_000, interval: 1000 };

let world: World;

beforeAll(async () => {
  world = await World.start();
  await world.server.apply(OBJECTS);
  await kubectl('create rolebinding team -n red --clusterrole=view --user=reader');
  await world.awaitReady('topics', 'carts', 'red');
  await world.awaitReady('users', 'web', 'red');
});
afterAll(() => world[Symbol.asyncDispose]());

const kubectl = (line: string) => world.server.kubectl(line.split(' '));
const shown = () => kubectl('describe configmap -n red -l gantrymq.io/tenant --as=reader');

test('the role `view` in its namespace shows the figures, although the Tenant is closed to it', async () => {
  await expect.poll(shown, PATIENT).toMatch(/^topics +1 +5$[^]*^users +1 +100$/m);
  await expect(kubectl('get rmqtn -n default --as=reader')).rejects.toThrow('Forbidden');
});

test('a user without any rule gets them from the command', async () => {
  const { data } = await world.require('secrets', 'web-credentials', 'red');
  const keys = { GANTRY_ACCESS_KEY: 'red%web', GANTRY_SECRET_KEY: atob(data.password) };
  const env = { ...resolving(world.server.name), ...keys };
  await using command = gantry(['admin', 'user', 'limits', '-n', world.nameServer('it')], { env });
  expect(await command.done()).toMatch(/^red%web +none +red +red% [^]*^topics +1 +5$/m);
});

test('figures that do not change are not written again, and a missing namespace is no problem', async () => {
  const changes = await world.changesIn(35_000);
  expect(changes.filter((call) => call.includes('/namespaces/red/configmaps'))).toEqual([]);
  expect(await kubectl('get events -n default')).not.toContain('LimitsNotShown');
});

test('they go with the Tenant', async () => {
  await kubectl('delete rmqtn red -n default');
  expect(await shown()).not.toContain('gantry-limits');
});
