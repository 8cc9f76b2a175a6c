import { expect, test } from 'vitest';
import { childrenOf } from '../kinds/cluster-children.ts';
import { kinds } from '../kinds/kinds.ts';
import { brokerSetObjects } from '../objects/broker-set.ts';
import { readKind, readObject } from '../reading/read-object.ts';
import { backupProperties, restoreProperties } from '../role-files/buckets.ts';
import { securityProperties } from '../role-files/security.ts';

const place = { endpoint: 'https://s3.example.com', bucket: 'mq' };
const s3 = { ...place, secretName: 'keys' };
const webIdentity = { endpoint: 'https://localhost', roleArn: 'arn:aws:iam::1:role/mq' };
const podIdentity = { endpoint: 'http://localhost/keys' };
const restore = { s3: { ...s3, caSecretName: 'ca' }, cluster: 'shop' };

const written = (spec: object) => ({
  apiVersion: 'gantrymq.io/v1alpha1',
  kind: 'RocketMQCluster',
  metadata: { name: 'drill' },
  spec: { brokerSets: [{ name: 'main' }], ...spec },
});

function clusterOf(spec: object) {
  const read = readObject('RocketMQCluster', written(spec));
  if ('manifest' in read) return read.manifest;
  throw new Error(read.message);
}

function setsOf(spec: object) {
  const children = childrenOf(clusterOf(spec)).filter(({ kind }) => kind === 'BrokerSet');
  const reads = children.map(({ manifest }) => readObject('BrokerSet', manifest));
  return reads.flatMap((read) => ('manifest' in read ? [read.manifest] : []));
}

test('sets get the fields of their cluster, unless they have their own', () => {
  const own = {
    name: 'renamed',
    backup: { s3: { ...s3, bucket: 'other', addressing: 'VirtualHost' } },
    restore: { ...restore, groupPrefix: 'former' },
  };
  const [main, renamed] = setsOf({ backup: { s3 }, restore, brokerSets: [{ name: 'main' }, own] });
  const options = [main, renamed].map(
    (set) =>
      set && { ...backupProperties(set.spec, 'id'), ...restoreProperties(set.spec, 1, [0, 1]) },
  );
  expect(options).toMatchObject([
    {
      backupBucket: 'mq',
      restoreGroup: 'shop-main-1',
      restoreSetGroups: 'shop-main-0;shop-main-1',
    },
    {
      backupBucket: 'other',
      backupVirtualHost: 'true',
      restoreGroup: 'former-1',
      restoreSetGroups: 'former-0;former-1',
    },
  ]);
});

function podOf(spec: object) {
  const [set] = setsOf(spec);
  if (set === undefined) throw new Error('There is no set');
  const last = brokerSetObjects(set, { version: '1', nameServers: [], controllers: [] }).at(-1);
  const pod = last?.kind === 'StatefulSet' ? last.spec.template.spec : undefined;
  const [container] = pod?.containers ?? [];
  const volumeAt = (path = '') => {
    const mount = container?.volumeMounts.find(({ mountPath }) => mountPath === path);
    return pod?.volumes.find(({ name }) => name === mount?.name);
  };
  const options = { ...backupProperties(set.spec, 'id'), ...restoreProperties(set.spec, 0, [0]) };
  return { pod, container, options, volumeAt };
}

test.each([
  [{ webIdentity }, 'sts.amazonaws.com'],
  [{ podIdentity }, 'pods.eks.amazonaws.com'],
  [{ webIdentity: { ...webIdentity, audience: 'own' } }, 'own'],
])('with %o, pods have a token of their service account for %s', (keys, audience) => {
  const bucket = { s3: { ...place, ...keys } };
  const { pod, options, volumeAt } = podOf({ backup: bucket, restore: { ...restore, ...bucket } });
  expect(pod).toMatchObject({
    serviceAccountName: 'drill-main-broker',
    automountServiceAccountToken: false,
  });
  for (const use of ['backup', 'restore']) {
    expect(options).not.toHaveProperty(`${use}CredentialsPath`);
    expect(volumeAt(options[`${use}TokenPath`]?.replace(/\/token$/, ''))).toMatchObject({
      projected: { sources: [{ serviceAccountToken: { audience, path: 'token' } }] },
    });
  }
});

test('pods have the Secrets where the options name them, and start without them', () => {
  const { container, options, volumeAt } = podOf({ backup: { s3 }, restore });
  const paths = [options['backupCredentialsPath'], options['restoreCredentialsPath']];
  const caFolder = options['restoreTrustCertPath']?.replace('/ca.crt', '');
  expect([...paths, caFolder].map((path) => volumeAt(path))).toMatchObject(
    ['keys', 'keys', 'ca'].map((secretName) => ({ secret: { secretName, optional: true } })),
  );
  expect(container?.startupProbe).toMatchObject({ periodSeconds: 1, failureThreshold: 86_400 });
});

test('`restore` can be corrected, removed and put back', () => {
  const { forbidden } = kinds.RocketMQCluster;
  const [plain, restored] = [clusterOf({}), clusterOf({ restore })];
  expect(forbidden(clusterOf({ restore: { ...restore, id: 'one' } }), restored)).toEqual([]);
  expect(forbidden(plain, restored)).toEqual([]);
  expect(forbidden(restored, plain)).toEqual([]);
});

test.each([
  [{ backup: { s3: { ...s3, endpoint: 'https://me:pw@s3' } } }, 'spec.backup.s3.endpoint'],
  [{ backup: { s3: place } }, 'spec.backup.s3'],
  [{ restore: { ...restore, s3: { ...s3, podIdentity } } }, 'spec.restore.s3'],
  [{ backup: { s3, schedule: 'hourly' } }, 'spec.backup.schedule'],
  [{ restore: { ...restore, until: '2030-01-31 12:00' } }, 'spec.restore.until'],
])('%o is refused', (spec, path) => {
  const message = expect.stringMatching(`^${path}: .*$`);
  expect(readObject('RocketMQCluster', written(spec))).toMatchObject({ message });
});

test('`gantry up` refuses both fields', () => {
  const cluster = written({ backup: { s3 }, restore });
  expect(readKind('RocketMQCluster', cluster, 'gantry up')).toMatchObject({
    problems: ['spec.backup', 'spec.restore'].map((path) => ({ path, isUnimplemented: true })),
  });
});

test('brokers do not start without the Secret of `encryption`, which a set may replace', () => {
  const encryption = { secretName: 'at-rest' };
  const brokerSets = [{ name: 'main' }, { name: 'own', encryption: { secretName: 'other' } }];
  const [main, own] = setsOf({ encryption, brokerSets });
  const path = main && securityProperties(main.spec)['encryptionKeyPath'];
  const volume = podOf({ encryption, restore }).volumeAt(path?.replace(/\/keys$/, ''));
  expect(volume).toEqual({ name: 'encryption', secret: encryption });
  expect(own?.spec.encryption).toEqual({ secretName: 'other' });
});
