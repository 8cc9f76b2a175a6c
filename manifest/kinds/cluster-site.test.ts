import { expect, test } from 'vitest';
import { API_VERSION } from '../fields/metadata.ts';
import { dnsNamesOf } from '../objects/dns-names.ts';
import { networkPolicy } from '../objects/network-policy.ts';
import { readObject } from '../reading/read-object.ts';
import { otherSiteAddress } from '../role-files/broker-conf.ts';

const site = {
  name: 'east',
  primary: 'east',
  secretName: 'a',
  other: { name: 'west', namespace: 'far' },
};

function read(fields: object) {
  const closed = { tls: { mode: 'Enforcing' }, auth: { enabled: true, adminSecretName: 'a' } };
  return readObject('RocketMQCluster', {
    apiVersion: API_VERSION,
    kind: 'RocketMQCluster',
    metadata: { name: 'it', namespace: 'near' },
    spec: { brokerSets: [{ name: 'a', replicas: 3 }], ...closed, site, ...fields },
  });
}

test.each([
  ['`controller: {}`', { brokerSets: [{ name: 'a' }] }],
  ['`tls.mode: Enforcing`', { tls: { mode: 'Permissive' } }],
  ['without `logOnly`', { auth: { enabled: true, logOnly: true, adminSecretName: 'a' } }],
  ['`auth.adminSecretName`', { auth: { enabled: true } }],
  ['one of them', { site: { ...site, primary: 'north' } }],
  ['`other.host`', { site: { ...site, other: { name: 'west' } } }],
])('a site is told what it lacks: %s', (advice, fields) => {
  expect(read(fields)).toMatchObject({ message: expect.stringContaining(advice) });
});

test('the other site is reached as its `external` says', () => {
  const other = { name: 'west', host: '{name}.test', ports: [{ name: 'a-0', port: 7 }] };
  expect(['a-0', 'a-1'].map((group) => otherSiteAddress(other, group))).toEqual([
    'a-0.test:7',
    'a-1.test:10911',
  ]);
});

test('servers of the other namespace accept the certificate, and are let in only from this Kubernetes', () => {
  const [near, far] = [site.other, { ...site.other, host: 'a.test' }].map((other) => {
    const found = read({ site: { ...site, other }, networkPolicy: { enabled: true, clients: [] } });
    if (!('manifest' in found)) throw new Error(found.message);
    expect(dnsNamesOf(found.manifest, new Map())).toContain('it-servers.far.svc');
    return JSON.stringify(networkPolicy(found.manifest, []));
  });
  expect(near).toContain('"far"}}}],"ports":[{"protocol":"TCP","port":10913}]');
  expect(far).not.toContain('far');
});
