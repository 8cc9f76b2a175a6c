/** `gantry migrate check` against RocketMQ's own name server and broker. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { OTHER_DEFAULTS, type Report } from '../../../cli/migrate/plan/mod.ts';
import { gantry } from '../../processes/gantry.ts';
import { Wire } from '../../processes/wire.ts';
import { createTopic } from '../pending.ts';
import { Site } from './servers.ts';

test('a running cluster and its files give the same manifest; a compacted topic does not block', async () => {
  await using site = new Site('127.0.207');
  const names = site.add('namesrv', 9);
  // With these levels, the check passes however full the disk of this machine is.
  const roomy = { diskSpaceCleanForciblyRatio: 99, diskSpaceWarningLevelRatio: 100 };
  const settings = { ...roomy, timerFlushIntervalMs: 5000, fileReservedTime: 24 };
  const broker = site.add('broker', 1, settings);
  await Promise.all([names.run('java'), broker.run('java')]);
  using wire = await Wire.connect(broker.address);
  await createTopic(wire, 'Orders', '+message.type=FIFO', 4);
  await site.routes('Orders', [broker.address]);
  const check = (code: number, ...words: string[]) =>
    gantry(['migrate', 'check', ...words]).done(code);

  const [running, files] = [`${site.folder}/running.yaml`, `${site.folder}/files.yaml`];
  const json = await check(0, '-n', site.nameServer, '-o', 'json', '--manifest', running);
  const { groups, findings } = JSON.parse(json) as Report;
  expect(groups).toMatchObject([{ name: 'broker-a', topology: 'single broker' }]);
  const differing = findings.filter((one) => one.verdict !== 'works' && one.subject !== 'manifest');
  expect(differing.map(({ text }) => text.split(' ')[0])).toEqual(
    Object.keys(OTHER_DEFAULTS['broker'] ?? {}),
  );
  const yaml = readFileSync(running, 'utf8');
  const [cluster, ...topics] = [...parseAllDocuments(yaml)].map((one) => one.toJS().spec);
  expect(cluster.brokerSets).toMatchObject([{ retentionHours: 24 }]);
  expect(cluster.brokerSets[0].config).toEqual({
    timerFlushIntervalMs: '5000',
    autoCreateTopicEnable: 'true',
  });
  expect(topics).toMatchObject([{ topicName: 'Orders', messageType: 'FIFO' }]);

  const text = await check(0, '-c', names.file, broker.file, '--manifest', files);
  expect(text).toMatch(/Gantry supports all parts.*RocketMQ runs on it.*Nothing blocks/s);
  expect(readFileSync(files, 'utf8')).toBe(yaml);
  writeFileSync(files, 'mine');
  expect(await check(1, '-c', broker.file, '--manifest', files)).toContain('it exists');
  expect(readFileSync(files, 'utf8')).toBe('mine');

  await createTopic(wire, 'Prices', '+cleanup.policy=COMPACTION');
  expect(await check(0, '-n', site.nameServer)).toMatch(/Nothing blocks/);
});
