import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { API_VERSION } from '../fields/metadata.ts';
import { readObject } from '../reading/read-object.ts';
import { backupProperties, tierProperties } from '../role-files/buckets.ts';
import { backupCheckPod } from './backup-check.ts';
import { brokerSetObjects } from './broker-set.ts';
import type { PodSpec } from './kubernetes.ts';

const CREDENTIALS = [
  { secretName: 's3', caSecretName: 'ca' },
  { webIdentity: { roleArn: 'arn:aws:iam::1:role/mq', endpoint: 'https://sts.example.com' } },
  { podIdentity: { endpoint: 'https://agent.example.com' } },
];

function render(credentials: object = { secretName: 's3' }) {
  const s3 = { endpoint: 'https://s3.example.com', bucket: 'mq', ...credentials };
  const spec = {
    nameServers: { addresses: ['ns:9876'] },
    controllers: { addresses: ['c:9878'] },
    replicas: 3,
    backup: { s3, check: {} },
    tiering: { s3 },
    encryption: { secretName: 'keys' },
    auth: { enabled: true, adminSecretName: 'admin', serverSecretName: 'server' },
    tls: { mode: 'Enforcing', serverName: 'it', issuer: { type: 'Secret', secretName: 'cert' } },
    pod: {
      serviceAccountName: 'with-role',
      priorityClassName: 'high',
      sidecars: [{ name: 'agent', image: 'agent' }],
      volumes: [{ name: 'more', persistentVolumeClaim: { claimName: 'more' } }],
      volumeMounts: [{ name: 'more', mountPath: '/more' }],
    },
  };
  const metadata = { name: 'it', namespace: 'shop' };
  const read = readObject('BrokerSet', {
    apiVersion: API_VERSION,
    kind: 'BrokerSet',
    metadata,
    spec,
  });
  const set = 'manifest' in read ? read.manifest : assert.fail(read.message);
  const shape = { name: 'check', group: 'it-0', version: '1.0.0', claim: { bytes: 1024 } };
  const pod = backupCheckPod(set, shape);
  return { set, labels: pod.metadata.labels, spec: pod.spec as PodSpec };
}

test.each(CREDENTIALS)('a check has each file that the options of the buckets name: %j', (keys) => {
  const { set, spec } = render(keys);
  const tier = { id: 'one', isDiscarded: false, isRunning: true };
  const options = { ...backupProperties(set.spec, 'one'), ...tierProperties(set.spec, tier) };
  const paths = Object.values(options).filter((value) => value.startsWith('/'));
  expect(paths.length).toBeGreaterThanOrEqual(2);
  const { volumeMounts } = spec.containers[0];
  for (const path of [...paths, '/etc/gantry-encryption/keys', '/etc/gantry/broker.conf']) {
    const mount = volumeMounts.find(({ mountPath }) => `${path}/`.startsWith(`${mountPath}/`));
    expect(
      spec.volumes.map(({ name }) => name),
      path,
    ).toContain(mount?.name);
  }
  expect(spec['serviceAccountName']).toBe('with-role');
});

test('it has no port, no way into the cluster, and no volume of somebody else', () => {
  const { spec } = render();
  expect(spec.containers).toHaveLength(1);
  expect(JSON.stringify(spec)).not.toMatch(/"ports"|Probe|claimName|"more"|priorityClassName/);
  const secrets = JSON.stringify(spec.volumes).match(/(?<="secretName":")\w+/g);
  expect(new Set(secrets)).toEqual(new Set(['keys', 's3']));
  expect(spec.volumes[0]).toHaveProperty('ephemeral.volumeClaimTemplate');
});

test('nothing that selects brokers selects it', () => {
  const { set, labels } = render();
  const objects = brokerSetObjects(set, { version: '1.0.0', nameServers: [], controllers: [] });
  const selectors = JSON.stringify(objects).match(/(?<="(?:selector|matchLabels)":)\{[^{}]*\}/g);
  expect(selectors?.length).toBeGreaterThan(3);
  for (const selector of selectors ?? []) expect(labels).not.toMatchObject(JSON.parse(selector));
  expect(Object.keys(labels).join()).not.toContain('gantrymq.io/broker-');
});
