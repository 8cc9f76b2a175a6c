/** The options that follow from `backup`, `restore` and `tiering` are options of a broker. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { brokerSchema } from '../broker/mod.ts';
import { KEYS_OF_POD } from '../cli/commands/backup.ts';
import {
  backupProperties,
  childrenOf,
  groupObjects,
  keyTable,
  readObject,
  restoreProperties,
  SECRET_FOLDERS,
  tierProperties,
} from '../manifest/mod.ts';

const place = {
  endpoint: 'https://s3.example.com',
  bucket: 'mq',
  prefix: 'a/b',
  region: 'here',
  addressing: 'VirtualHost',
  caSecretName: 'ca',
};
const GROUP = { id: 'one', isDiscarded: false, isRunning: true };
const time = '2030-01-31T12:00+02:00';
const sources = [
  { secretName: 'keys' },
  { webIdentity: { endpoint: 'https://localhost', roleArn: 'arn:aws:iam::1:role/mq' } },
  { podIdentity: { endpoint: 'http://localhost/keys' } },
];

function optionsOf(source: object) {
  const s3 = { ...place, ...source };
  const read = readObject('BrokerSet', {
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'BrokerSet',
    metadata: { name: 'it' },
    spec: {
      nameServers: { ref: { name: 'it' } },
      backup: {
        s3,
        schedule: '@daily',
        retentionDays: 7,
        prune: false,
        suspend: true,
        requestedAt: time,
      },
      tiering: { s3, cacheSize: '1Gi' },
      restore: { s3, cluster: 'shop', id: 'one', until: time },
    },
  });
  if (!('manifest' in read)) throw new Error(read.message);
  const { spec } = read.manifest;
  const { deleteWhen: _hours, fileReservedTime: _kept, ...ofTier } = tierProperties(spec, GROUP);
  return { ...backupProperties(spec, '0a1b2c3d'), ...restoreProperties(spec, 0, [0]), ...ofTier };
}

test('a broker takes all of them, and changes only the times of backups while it runs', () => {
  const options = Object.fromEntries(sources.flatMap((one) => Object.entries(optionsOf(one))));
  const keys = keyTable(brokerSchema);
  const known = Object.keys(brokerSchema.options).filter((key) =>
    /^(?:backup|restore|tier)[A-Z]/.test(key),
  );
  expect(Object.keys(options).sort()).toEqual(known.sort());
  expect(keys.refusals(options)).toEqual(new Map());
  expect(known.filter((key) => keys.isLive(key))).toEqual([
    'backupRequestedAt',
    'backupSchedule',
    'backupSuspended',
  ]);
});

test('the manifest in the guide to tiered storage gives options and volumes that fit', () => {
  const guide = readFileSync(new URL('../docs/guides/tiered-storage.md', import.meta.url), 'utf8');
  const cluster = readObject('RocketMQCluster', parse(/```yaml\n([^`]+)/.exec(guide)?.[1] ?? ''));
  if (!('manifest' in cluster)) throw new Error(cluster.message);
  const set = readObject('BrokerSet', childrenOf(cluster.manifest).at(-1)?.manifest);
  if (!('manifest' in set)) throw new Error(set.message);
  const options = tierProperties(set.manifest.spec, GROUP);
  expect(options).toMatchObject({ fileReservedTime: '6', tierRetentionHours: '2160' });
  const keys = keyTable(brokerSchema);
  expect([keys.refusals(options), keys.remarks(options)]).toEqual([new Map(), []]);
  const shape = { name: 'it-0', properties: options };
  expect(JSON.stringify(groupObjects(set.manifest, shape, { version: '1', keys }))).toContain(
    `"mountPath":"${options['tierCredentialsPath']}"`,
  );
});

test('`gantry backup` finds the keys of a pod', () => {
  expect(KEYS_OF_POD).toBe(`${SECRET_FOLDERS.encryption}/keys`);
});
