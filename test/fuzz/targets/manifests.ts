/** Manifests as files and as the objects that the operator gets, and the other files in YAML. */
import { readFileSync } from 'node:fs';
import { parseAllDocuments } from 'yaml';
import { usersInFile } from '../../../cli/admin/users/take-over.ts';
import { surveyResources } from '../../../cli/migrate/plan/apache-operator.ts';
import { Survey } from '../../../cli/migrate/plan/survey.ts';
import { keyChecks } from '../../../local/planning/role-files.ts';
import {
  type KindName,
  kinds,
  ManifestError,
  readManifest,
  readObject,
} from '../../../manifest/mod.ts';
import { CommandError } from '../../../runtime/command/failure.ts';
import type { Parsers } from '../parser.ts';

const files = ['quickstart', 'cluster', 'dledger', 'kubernetes', 'production', 'topics'].map(
  (name) =>
    readFileSync(new URL(`../../../examples/${name}.yaml`, import.meta.url), 'utf8').replace(
      / *#.*/g,
      '',
    ),
);
const WITH_ALIAS =
  'kind: NameServer\nmetadata: { name: a, labels: &l { a: b }, annotations: *l }\n';
const USERS = `accounts:
  - &first { accessKey: orders, secretKey: 01234567, topicPerms: &rules [a=PUB, b=SUB] }
  - { <<: *first, accessKey: billing, admin: true, groupPerms: *rules }
`;
const APACHE_RESOURCES = `kind: ConfigMap
metadata: { name: common }
data: { broker-common.conf: deleteWhen=04 }
---
items:
  - { apiVersion: &api rocketmq.apache.org/v1alpha1, kind: NameService, spec: { size: 1 } }
  - apiVersion: *api
    kind: Broker
    metadata: { name: broker }
    spec: { size: 1, env: [], volumes: [configMap: { name: common }] }
`;
const host = { name: 'host', address: '192.0.2.1', homeFolder: '/home', environment: {} };

export const parsers: Parsers = {
  users: {
    samples: [USERS],
    refusals: [CommandError],
    slowness: 10,
    read: (input) => usersInFile('file', input),
  },
  apacheResources: {
    samples: [APACHE_RESOURCES],
    refusals: [CommandError],
    // A line may ask for 64 broker groups, and each is checked.
    slowness: 40,
    read: (input) => surveyResources(new Survey(), new Map([['file', input.toString()]]), host),
  },
  file: {
    samples: [...files, WITH_ALIAS],
    refusals: [ManifestError],
    slowness: 10,
    read: (input) => readManifest(input.toString(), { file: 'file', name: 'other', keyChecks }),
  },
  object: {
    samples: files.flatMap((text) => parseAllDocuments(text).map((one) => JSON.stringify(one))),
    // The API server sends only JSON.
    refusals: [/JSON/],
    slowness: 10,
    read(input) {
      const object = JSON.parse(input.toString()) as { kind?: unknown } | null;
      const kind = Object.keys(kinds).find((name) => name === object?.kind);
      return kind && readObject(kind as KindName, object);
    },
  },
};
