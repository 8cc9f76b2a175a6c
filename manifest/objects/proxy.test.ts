import { expect, test } from 'vitest';
import { API_VERSION } from '../fields/metadata.ts';
import { childrenOf } from '../kinds/cluster-children.ts';
import { readObject } from '../reading/read-object.ts';
import { proxyProperties } from '../role-files/proxy-json.ts';
import { PROXY_FILE, proxyObjects } from './proxy.ts';

function read<Kind extends 'Proxy' | 'RocketMQCluster'>(kind: Kind, spec: object) {
  const answer = readObject(kind, {
    apiVersion: API_VERSION,
    kind,
    metadata: { name: 'it' },
    spec,
  });
  if ('manifest' in answer) return answer.manifest;
  throw new Error(answer.message);
}

function render(spec: object) {
  const proxy = read('Proxy', { clusterRef: { name: 'orders' }, ...spec });
  const objects = proxyObjects(proxy, '1.2.3', proxyProperties(proxy, ['a:1', 'b:1']));
  const text = objects.find((one) => one.kind === 'ConfigMap')?.data[PROXY_FILE] ?? '';
  const pod = objects.find((one) => one.kind === 'Deployment')?.spec.template;
  return { file: JSON.parse(text) as unknown, pod };
}

test('pods have the label of the cluster that the Proxy refers to, for its PodMonitor', () => {
  expect(render({}).pod?.metadata.labels['gantrymq.io/cluster']).toBe('orders');
});

test('the file names the certificates where their Secret is mounted', () => {
  const issuer = { type: 'Secret', secretName: 'mine' };
  const { file, pod } = render({ tls: { mode: 'Enforcing', clientAuth: 'Required', issuer } });
  expect(pod?.spec.volumes).toContainEqual({ name: 'tls', secret: { secretName: 'mine' } });
  const folder = pod?.spec.containers[0].volumeMounts.find(({ name }) => name === 'tls')?.mountPath;
  expect(file).toMatchObject({
    tlsCertPath: `${folder}/tls.crt`,
    tlsKeyPath: `${folder}/tls.key`,
    'tls.server.trustCertPath': `${folder}/ca.crt`,
    'tls.server.mode': 'enforcing',
    'tls.server.need.client.auth': 'require',
    'tls.server.authClient': 'true',
  });
});

test.each([
  [{ listeners: { grpc: { nodePort: 30_081 } } }, 'needs `service.type` NodePort'],
  [{ listeners: { remoting: { service: { type: 'NodePort' } } } }, 'need `advertised`'],
  [{ listeners: { remoting: { advertised: 'no-port' } } }, 'host:port'],
  [{ tls: { issuer: { secretName: 'mine' } } }, 'both `type: Secret` and `secretName`'],
  [{ tls: { clientAuth: 'Optional' } }, 'set `issuer.secretName`'],
  [{ tls: { clientAuth: 'Required' } }, 'needs the mode Enforcing'],
  [{ tls: { issuer: { type: 'CertManager' } } }, 'only a RocketMQCluster asks cert-manager'],
  [{ config: { grpcServerPort: '1' } }, 'use `listeners.grpc.port`'],
])('%j is refused', (spec, message) => {
  expect(() => render(spec)).toThrow(message);
});

test.each([
  [{ replicas: 3 }, { replicas: 3 }],
  [{ replicas: 3, autoscaled: true }, {}],
  [{}, {}],
])('of %j, a cluster passes %j on to its Proxy', (proxy, passed) => {
  const cluster = read('RocketMQCluster', {
    brokerSets: [{ name: 'a' }],
    deletionPolicy: 'Delete',
    proxy,
  });
  expect(childrenOf(cluster).at(-1)?.manifest['spec']).toEqual({
    ...passed,
    clusterRef: { name: 'it' },
  });
});
