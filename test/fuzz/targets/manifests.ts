/** Manifests as files for `gantry up`, and as the objects that the operator gets. */
import { readFileSync } from 'node:fs';
import { parseAllDocuments } from 'yaml';
import { keyChecks } from '../../../cli/local/role-files.ts';
import {
  type KindName,
  kinds,
  ManifestError,
  readManifest,
  readObject,
} from '../../../manifest/mod.ts';
import type { Parsers } from '../parser.ts';

const files = ['quickstart', 'cluster', 'dledger', 'kubernetes', 'production', 'topics'].map(
  (name) =>
    readFileSync(new URL(`../../../examples/${name}.yaml`, import.meta.url), 'utf8').replace(
      / *#.*/g,
      '',
    ),
);
/** The YAML library compares each key of a block with all before it. */
const YAML_BYTES_MAX = 32_768;
const WITH_ALIAS =
  'kind: NameServer\nmetadata: { name: a, labels: &l { a: b }, annotations: *l }\n';

export const parsers: Parsers = {
  file: {
    samples: [...files, WITH_ALIAS],
    refusals: [ManifestError],
    slowness: 10,
    read: (input) =>
      readManifest(input.toString('utf8', 0, YAML_BYTES_MAX), {
        file: 'file',
        name: 'other',
        keyChecks,
      }),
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
