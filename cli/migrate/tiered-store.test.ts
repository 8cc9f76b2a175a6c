import { readdirSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { Scratch } from '../../test/processes/scratch.ts';
import { convert } from './tiered-store.ts';

const OFF = 'tiered storage is off. Expected tierEndpoint';

test.each([
  ['the folder of the tiered store', '', 'has no tieredStoreFilePath'],
  ['a bucket', 'tieredStoreFilePath=tiered', OFF],
  ['a bucket, in the spelling of earlier releases', 'tieredStoreFilepath=tiered', OFF],
])('a conversion without %s says so and writes nothing', async (_, line, reason) => {
  using scratch = new Scratch();
  const configFile = `${scratch.path}/broker.conf`;
  writeFileSync(configFile, `storePathRootDir=${scratch.path}/store\n${line}\n`);
  await expect(convert({ configFile })).rejects.toThrow(reason);
  expect(readdirSync(scratch.path)).toEqual(['broker.conf']);
});
