/** What clients see of each live option of light queues, before and after it changes. */
import { brokerLiteInfo } from '../../protocol/bodies/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { BROKER_AT } from '../fakes/broker-world.ts';
import { LiteClient } from '../simulation/mod.ts';
import type { Experiment, OptionWorld } from './option-world.ts';

let names = 0;
const clientOf = (world: OptionWorld) =>
  new LiteClient((request) => world.client.call(BROKER_AT, request));

async function prepare(world: OptionWorld): Promise<void> {
  await clientOf(world).putTopic(',+lite.topic.expiration=1');
  await clientOf(world).putGroup();
}

async function infoAfter(world: OptionWorld, waitMs: number) {
  await sleep(world.runtime.clock, waitMs);
  return brokerLiteInfo.decode((await world.ask('GET_BROKER_LITE_INFO', {})).body);
}

const creating = (given: string, to: string): Experiment => ({
  given: [given],
  prepare,
  to,
  observe: async (world) => (await clientOf(world).send(`t${names++}`, 'm')).code,
  before: 0,
  after: 2017,
});

/** Whether a new lite topic is still there after 80 seconds. */
const expiring = (given: readonly string[], to: string): Experiment => ({
  given,
  prepare,
  to,
  observe: async (world) => {
    await clientOf(world).send('t', 'm');
    return (await infoAfter(world, 80_000)).currentLmqNum;
  },
  before: 1,
  after: 0,
});

export const lightExperiments = {
  enableLmqQuota: creating('maxLmqConsumeQueueNum=1', 'true'),
  maxLmqConsumeQueueNum: creating('enableLmqQuota=true', '1'),
  maxLiteSubscriptionCount: {
    prepare,
    to: '1',
    observe: async (world) => (await clientOf(world).change('PARTIAL_ADD', [`t${names++}`])).code,
    before: 0,
    after: 2018,
  },
  liteSubscriptionCheckTimeoutMills: {
    prepare,
    to: '1000',
    observe: async (world) => {
      await clientOf(world).change('PARTIAL_ADD', ['t']);
      return (await infoAfter(world, 11_000)).liteSubscriptionCount;
    },
    before: 1,
    after: 0,
  },
  liteTtlCheckInterval: expiring(['minLiteTTl=0', 'liteTtlCheckInterval=900000'], '5000'),
  minLiteTTl: expiring(['liteTtlCheckInterval=5000'], '0'),
  lightQueuesExportedMax: {
    to: '5',
    observe: (world) => world.options.policy?.lightExport?.queuesMax,
    before: 256,
    after: 5,
  },
} satisfies Record<string, Experiment>;
