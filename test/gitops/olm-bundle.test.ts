/** OLM's own validators on the bundle in `deploy/olm`; no API server runs. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { root } from '../../tools/tree.ts';
import { Scratch } from '../processes/scratch.ts';
import { ask } from './ask.ts';

const BUNDLE = join(root, 'deploy/olm');

const complaints = (folder: string): Promise<readonly string[]> =>
  ask('olm-validate', [folder, '']);

// Builds the program.
beforeAll(() => complaints(BUNDLE), 1_200_000);

test('they find nothing', async () => {
  expect(await complaints(BUNDLE)).toEqual([]);
});

test('they find a kind that is missing', async () => {
  using scratch = new Scratch();
  cpSync(BUNDLE, scratch.path, { recursive: true });
  rmSync(join(scratch.path, 'manifests/topics.yaml'));
  expect(await complaints(scratch.path)).toEqual([
    expect.stringMatching(/owned CRD .*Topic.* not found/),
    expect.stringMatching(/owned CRD .*Topic.* not found/),
  ]);
});
