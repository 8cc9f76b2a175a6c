import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { printedBy } from '../../test/fakes/output.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { check } from './check.ts';

test('the check prints the groups and the findings, and writes only a new manifest', async () => {
  using scratch = new Scratch();
  const [file, manifest] = [`${scratch.path}/broker.conf`, `${scratch.path}/cluster.yaml`];
  const settings = `brokerName=a\nstorePathRootDir=${scratch.path}/store`;
  writeFileSync(file, `${settings}\ntls.client.keyPassword=hidden\n`);
  const flags = { output: 'table', configFile: [file], manifest } as const;
  const printed = JSON.stringify(await printedBy(() => check(flags)));
  expect(printed).toMatch(/a +single broker +1 .*What differs:.*Nothing blocks/);
  expect(printed).not.toContain('hidden');
  expect(readFileSync(manifest, 'utf8')).toContain('kind: RocketMQCluster');
  await printedBy(() => expect(check(flags)).rejects.toThrow('it exists; name a new file'));
});

test('the check refuses to look at nothing, and at a folder that is no store', async () => {
  await expect(check({ output: 'json' })).rejects.toThrow('expected one of -n, -c and -f');
  await expect(check({ output: 'json', store: [import.meta.dirname] })).rejects.toThrow(
    'Cannot find a store',
  );
});
