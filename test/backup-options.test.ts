/** The options that follow from `backup` and `restore` are options of a broker. */
import { expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import { KEYS_OF_POD } from '../cli/commands/backup.ts';
import {
  backupProperties,
  keyTable,
  readObject,
  restoreProperties,
  SECRET_FOLDERS,
} from '../manifest/mod.ts';

const place = {
  endpoint: 'https://s3.example.com',
  bucket: 'mq',
  prefix: 'a/b',
  region: 'here',
  addressing: 'VirtualHost',
  caSecretName: 'ca',
};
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
      restore: { s3, cluster: 'shop', id: 'one', until: time },
    },
  });
  if (!('manifest' in read)) throw new Error(read.message);
  const { spec } = read.manifest;
  return { ...backupProperties(spec, '0a1b2c3d'), ...restoreProperties(spec, 0) };
}

test('a broker takes all of them, and changes only the times of backups while it runs', () => {
  const options = Object.fromEntries(sources.flatMap((one) => Object.entries(optionsOf(one))));
  const keys = keyTable(brokerSchema);
  const known = Object.keys(brokerSchema.options).filter((key) =>
    /^(?:backup|restore)[A-Z]/.test(key),
  );
  expect(Object.keys(options).sort()).toEqual(known.sort());
  expect(keys.refusals(options)).toEqual(new Map());
  expect(known.filter((key) => keys.isLive(key))).toEqual([
    'backupRequestedAt',
    'backupSchedule',
    'backupSuspended',
  ]);
});

test('`gantry backup` finds the keys of a pod', () => {
  expect(KEYS_OF_POD).toBe(`${SECRET_FOLDERS.encryption}/keys`);
});
