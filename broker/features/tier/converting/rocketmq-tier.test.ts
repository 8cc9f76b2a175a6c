import { expect, test } from 'vitest';
import { decodeRecord } from '../../../../protocol/mod.ts';
import { Simulation } from '../../../../test/simulation/mod.ts';
import { writeFile } from '../../../../test/stores/tiered-by-rocketmq.ts';
import { readRocketmqTier, TieredQueueReader } from './rocketmq-tier.ts';

const QUEUE = '/data/tier/212d6b50_DefaultCluster/broker-a/Early/1';
const FIRST = 'cfcd208400000000000000000000';

/** Written by RocketMQ 5.5.1 with `enabledAppendPropCRC`. Its list is shortened. */
const FILES = {
  [`${QUEUE}/COMMIT_LOG/${FIRST}`]: Buffer.from(
    'AAAA2NqjIKdvTOxZAAAAAQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAaLbDSPZfwAAAQAA0EIAAAGi2w0j+X8A5wEAACqfAAAAAAAAAAAAAAAAAAAACUVhcmx5LTEtMAVFYXJseQBvTVNHX1JFR0lPTgFEZWZhdWx0UmVnaW9uAlVOSVFfS0VZAUVhcmx5LTEtMAJDTFVTVEVSAURlZmF1bHRDbHVzdGVyAlRBR1MBdGFnMAJUUkFDRV9PTgF0cnVlAl9fQ1JDMzIjATQwNjQzMDQ1NzACAAAA9dqjIKdKI8Y0AAAAAQAAAAAAAAAAAAAAAQAAAAAAAADYAAAAAAAAAaLbDSQ2fwAAAQAA0EIAAAGi2w0kQn8A5wEAACqfAAAAAAAAAAAAAAAAAAAAJkVhcmx5LTEtMS4uLi4uLi4uLi4uLi4uLi4uLi4uLi4uLi4uLi4uBUVhcmx5AG9NU0dfUkVHSU9OAURlZmF1bHRSZWdpb24CVU5JUV9LRVkBRWFybHktMS0xAkNMVVNURVIBRGVmYXVsdENsdXN0ZXICVEFHUwF0YWcxAlRSQUNFX09OAXRydWUCX19DUkMzMiMBMDcxMDc2OTMyMQI=',
    'base64',
  ),
  [`${QUEUE}/CONSUME_QUEUE/${FIRST}`]: Buffer.from(
    'AAAAAAAAAAAAAADYAAAAAAA2M9YAAAAAAAAA2AAAAPUAAAAAADYz1w==',
    'base64',
  ),
  '/data/store/config/tieredStoreMetadata.json': `{
    "commitLogFileSegmentTable":{"broker-a/Deleted/0":{},"broker-a/Early/1":{
      0:{"path":"broker-a/Early/1","type":0,"baseOffset":0,"status":0,"size":461}}},
    "consumeQueueFileSegmentTable":{"broker-a/Deleted/0":{},"broker-a/Early/1":{
      0:{"path":"broker-a/Early/1","type":1,"baseOffset":0,"status":0,"size":40}}},
    "topicMetadataTable":{
      "Batches":{"topicId":2,"topic":"Batches","status":0,"reserveTime":-1},
      "Prices":{"topicId":1,"topic":"Prices","status":0,"reserveTime":720}}}`,
};

test('the files of the Java broker are read', () => {
  const { disk } = new Simulation(1).host('a').boot();
  for (const [path, content] of Object.entries(FILES)) writeFile(disk, path, content);
  const names = { brokerClusterName: 'DefaultCluster', brokerName: 'broker-a' };
  const tier = readRocketmqTier(disk, { ...names, storePathRootDir: '/data/store' }, '/data/tier');
  expect(tier.reservedHours).toEqual(new Map([['Prices', 720]]));
  const found = tier.queues.map((queue) => {
    using reader = new TieredQueueReader(disk, queue);
    const bodyAt = (offset: number) => {
      const record = reader.find(offset);
      return record && decodeRecord(record.buffer).body.toString();
    };
    return [reader.findRange(), ...[0, 1, 2].map(bodyAt)];
  });
  expect(found).toEqual([
    [{ first: 0, end: 2 }, 'Early-1-0', 'Early-1-1'.padEnd(38, '.'), undefined],
  ]);
});
