/** OLM's own validators on the bundle of a release; no API server runs. */
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ownVersion } from '../../runtime/command/mod.ts';
import { packagedBundle } from '../../tools/release/files.ts';
import { readTree } from '../../tools/tree.ts';
import { Scratch } from '../processes/scratch.ts';
import { ask } from './ask.ts';

const unpacked = new Scratch();
const BUNDLE = join(unpacked.path, 'gantry-bundle');

const complaints = (folder: string): Promise<readonly string[]> =>
  ask('olm-validate', [folder, '']);

beforeAll(async () => {
  const input = packagedBundle(readTree(), ownVersion());
  execFileSync('tar', ['-xzf', '-', '-C', unpacked.path], { input });
  // Builds the program.
  await complaints(BUNDLE);
}, 1_200_000);

afterAll(() => unpacked[Symbol.dispose]());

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
