/** What keeps a cluster running when nodes are busy, drained or lost. */
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { readManifest } from '../reading/manifest-file.ts';
import { componentObjects } from './components.ts';

function render(set: object, more: object = {}) {
  const spec = { brokerSets: [{ name: 'main', replicas: 3, ...set }], ...more };
  const head = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster' };
  const text = stringify({ ...head, metadata: { name: 'it' }, spec });
  const objects = componentObjects(readManifest(text, { file: 'it.yaml' }), '1.2.3');
  const named = (name: string) => objects.filter(({ metadata }) => metadata.name === name);
  return {
    pod: (name = 'it-main-0') =>
      named(name).find((one) => one.kind === 'StatefulSet')?.spec.template.spec,
    budget: (name = 'it-main-0') =>
      named(name).find((one) => one.kind === 'PodDisruptionBudget')?.spec,
    file: (name = 'it-main-0') =>
      Object.values(named(name).find((one) => one.kind === 'ConfigMap')?.data ?? {}).join(''),
  };
}

const GROUP = { labelSelector: { matchLabels: { 'gantrymq.io/broker-group': 'it-main-0' } } };

test('Exclusive forbids a shared node, beside the affinity of the user', () => {
  const own = { topologyKey: 'rack', labelSelector: {} };
  const required = 'requiredDuringSchedulingIgnoredDuringExecution';
  const affinity = { nodeAffinity: { any: 1 }, podAntiAffinity: { [required]: [own] } };
  expect(
    render({ spread: { host: 'Exclusive' }, pod: { affinity } }).pod()?.['affinity'],
  ).toMatchObject({
    nodeAffinity: { any: 1 },
    podAntiAffinity: { [required]: [own, { topologyKey: 'kubernetes.io/hostname', ...GROUP }] },
  });
});

test('pods that are not to be spread have no affinity', () => {
  const pod = render({ spread: { host: 'Disabled', zone: 'Disabled' } }).pod();
  expect([pod?.['affinity'], pod?.['topologySpreadConstraints']]).toEqual([undefined, undefined]);
});

test('more replicas do not change the pods, so none restarts', () => {
  expect(render({ replicas: 1 }, { controller: {} }).pod()).toEqual(render({}).pod());
});

test.each([
  [{}, { cpu: '200m', memory: '256Mi' }],
  [{ limits: { memory: '128Mi' } }, { cpu: '200m' }],
  [{ requests: { cpu: '0' } }, { cpu: '0', memory: '256Mi' }],
  [{ limits: { cpu: '1', memory: '1Gi' } }, undefined],
])('the resources %j get the requests %j', (resources, requests) => {
  expect(render({ pod: { resources } }).pod()?.containers[0].resources['requests']).toEqual(
    requests,
  );
});

test.each([
  [3, 'Quorum', 2],
  [3, 'Async', 2],
  [3, 'All', 2],
  [2, 'Quorum', 1],
  [5, 'Quorum', 3],
  [5, 'All', 4],
])(
  'of %i replicas with %s, an eviction leaves %i in sync',
  (replicas, durability, minAvailable) => {
    expect(render({ replicas, durability }).budget()).toMatchObject({
      minAvailable,
      selector: { matchLabels: { 'gantrymq.io/in-sync': 'true' } },
    });
  },
);

test('name servers are evicted one at a time', () => {
  expect(render({}).budget('it-nameserver')?.maxUnavailable).toBe(1);
});

test('the time-outs of the controllers reach them and their brokers', () => {
  const { file } = render({}, { controller: { profile: 'Fast', heartbeatTimeout: '1s' } });
  expect(file('it-controller')).toContain('electionMs=250\n');
  expect(file()).toContain('controllerHeartBeatTimeoutMills=500\n');
  expect(file()).toContain('brokerHeartbeatInterval=125\n');
  expect(render({}).file()).not.toMatch(/heartbeat/i);
  const config = { brokerHeartbeatInterval: '3000' };
  const given = render({ config }, { controller: { heartbeatTimeout: '2s' } });
  expect(given.file()).not.toContain('controllerHeartBeatTimeoutMills');
  expect(() => render({}, { controller: { heartbeatTimeout: '1ms' } })).toThrow('400ms to 10m');
});
