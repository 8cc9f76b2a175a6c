/**
 * Changes every live option by request while a broker runs, and checks what a client sees before
 * and after. The table is complete: the test fails if a live option is missing in it.
 */

import { describe, expect, test } from 'vitest';
import { dispatcher, RemotingServer, signing } from '../network/remoting/mod.ts';
import { brokerRequests, nameServerRequests, PROPERTY, TIMER_TOPIC } from '../protocol/mod.ts';
import { type Runtime, sleep } from '../runtime/mod.ts';
import type { StoreOptions } from '../store/mod.ts';
import { WITH_USERS } from '../test/cluster/layout.ts';
import { ADMIN } from '../test/cluster/spec.ts';
import { BROKER_AT, brokerConfig, pullHeader, sendHeader } from '../test/fakes/broker-world.ts';
import { CheckedProducer } from '../test/fakes/transaction-requests.ts';
import { lightExperiments } from '../test/live-options/light-experiments.ts';
import { type Experiment, OptionWorld as World } from '../test/live-options/option-world.ts';
import { popExperiments } from '../test/live-options/pop-experiments.ts';
import { replicaExperiments } from '../test/live-options/replica-experiments.ts';
import { sendingExperiments } from '../test/live-options/sending-experiments.ts';
import { backupExperiments } from '../test/s3/backup-experiments.ts';
import { MemoryBucket } from '../test/s3/memory-bucket.ts';
import { Simulation } from '../test/simulation/mod.ts';
import { type BrokerConfig, brokerSchema } from './config.ts';
import { features } from './features.ts';
import { startBroker } from './main.ts';
import { storeOptions } from './storing/store-options.ts';

const MiB = 1_048_576;
const body = Buffer.from('hello');

let topics = 0;
const send20 = async (world: World): Promise<void> => {
  for (let count = 0; count < 20; count++) await world.send({}, Buffer.alloc(900));
};
const sendKeys = async (world: World): Promise<void> => {
  const properties = `KEYS\u0001k\u0002${PROPERTY.UNIQUE_KEY}\u0001u\u0002`;
  for (let count = 0; count < 3; count++) await world.send({ properties });
};
const allHours = Array.from({ length: 24 }, (_, hour) => String(hour)).join(';');
/** Settings with which no file is removed for lack of space. */
const roomy = [
  'diskMaxUsedSpaceRatio=95',
  'diskSpaceCleanForciblyRatio=100',
  'diskSpaceWarningLevelRatio=100',
];
const cleaning = (given: readonly string[], to: string): Experiment => ({
  given: [...roomy, 'cleanResourceInterval=60000', ...given],
  prepare: (world) => world.fill(),
  to,
  observe: (world) => world.isCleaned(),
  before: false,
  after: true,
});
/** A limit that these tests never reach, so the change is checked in the store's options. */
const limit = (name: 'bytesOnDisk' | 'messagesOnDisk', to: string, before: number): Experiment => ({
  to,
  observe: ({ options }) => options.readLimits[name],
  before,
  after: Number(to),
});

/**
 * Whether the producer of a new, open transaction is asked: its message is then stored again. The
 * last question with the former settings has been asked by then.
 */
async function isAskedFor(world: World): Promise<boolean> {
  await sleep(world.runtime.clock, 31_000);
  await using producer = await CheckedProducer.join(world.runtime);
  const key = `transaction ${topics++}`;
  const properties = `TRAN_MSG\u0001true\u0002PGROUP\u0001producers\u0002UNIQ_KEY\u0001${key}\u0002`;
  await world.send({ properties, bornTimestamp: world.runtime.clock.wallMs() });
  await sleep(world.runtime.clock, 61_000);
  return producer.asked.some(({ fields }) => fields['msgId'] === key);
}

/** Everything counts as old. */
const old = ['accessMessageInMemoryMaxRatio=0', 'cgColdReadThreshold=1'];
const held = { before: false, after: true };

/** Whether the second pull of a consumer waits because the first one has read old data. */
async function waits(world: World): Promise<boolean> {
  await sleep(world.runtime.clock, 6000);
  await world.pull();
  const startMs = world.simulation.nowMs;
  await world.pull();
  return world.simulation.nowMs - startMs > 1000;
}

const experiments: Readonly<Record<string, Experiment>> = {
  ...backupExperiments,
  ...lightExperiments,
  ...popExperiments,
  ...replicaExperiments,
  ...sendingExperiments,
  namesrvAddr: {
    given: ['namesrvAddr=one:9876'],
    prepare: (world) => nameServers(world, ['one', 'two']),
    to: 'two:9876',
    observe: (world) => registeredWith(world),
    before: ['one'],
    after: ['two'],
  },
  enableSingleTopicRegister: {
    given: ['namesrvAddr=one:9876'],
    prepare: (world) => nameServers(world, ['one']),
    to: 'true',
    observe: async (world) => {
      await world.send({ topic: `single-${topics++}` });
      return (await registeredWith(world)).includes('a single topic');
    },
    ...held,
  },
  channelExpiredTimeout: {
    to: '1000',
    observe: async (world) => {
      await world.beat('a');
      await sleep(world.runtime.clock, 15_000);
      return (await world.ask('GET_CONSUMER_LIST_BY_GROUP', { consumerGroup: 'consumers' })).code;
    },
    before: 0,
    after: 1,
  },
  brokerPermission: {
    to: '2',
    prepare: (world) => world.send(),
    observe: (world) => world.pull(),
    before: 0,
    after: 16,
  },
  autoCreateTopicEnable: {
    to: 'false',
    observe: (world) => world.send({ topic: `new${topics++}` }),
    before: 0,
    after: 17,
  },
  autoCreateSubscriptionGroup: {
    to: 'false',
    prepare: (world) => world.send(),
    observe: (world) => world.pull({ consumerGroup: `new${topics++}` }),
    before: 0,
    after: 26,
  },
  enableCreateSysGroup: {
    given: ['autoCreateSubscriptionGroup=false'],
    to: 'false',
    prepare: (world) => world.send(),
    observe: (world) => world.pull({ consumerGroup: `CID_RMQ_SYS_new${topics++}` }),
    before: 0,
    after: 26,
  },
  validateSystemTopicWhenUpdateTopic: {
    to: 'false',
    observe: async (world) => {
      return (await world.ask('DELETE_TOPIC_IN_BROKER', { topic: 'SELF_TEST_TOPIC' })).code;
    },
    before: 29,
    after: 0,
  },
  messageDelayLevel: {
    to: '1h 2h',
    observe: async (world) => {
      const topic = `new${topics++}`;
      await world.send({ topic, queueId: 0, properties: `${PROPERTY.DELAY}\u00011\u0002` });
      await sleep(world.runtime.clock, 10_000);
      return (await world.ask('GET_MAX_OFFSET', { topic, queueId: 0 })).fields['offset'];
    },
    before: '1',
    after: '0',
  },
  maxMessageSize: {
    to: '2048',
    observe: (world) => world.send({}, Buffer.alloc(3000)),
    before: 0,
    after: 13,
  },
  storeReplyMessageEnable: {
    to: 'false',
    observe: async (world) => {
      const topic = 'DefaultCluster_REPLY_TOPIC';
      const properties = `${PROPERTY.REPLY_TO_CLIENT}\u0001nobody\u0002`;
      const header = sendHeader({ topic, properties });
      const { fields } = await world.ask('SEND_REPLY_MESSAGE', header, body);
      return fields['msgId'] !== '0';
    },
    before: true,
    after: false,
  },
  longPollingEnable: {
    to: 'false',
    prepare: (world) => world.send(),
    observe: (world) => world.waitedSeconds(),
    before: 9,
    after: 1,
  },
  shortPollingTimeMills: {
    given: ['longPollingEnable=false'],
    prepare: (world) => world.send(),
    to: '3000',
    observe: (world) => world.waitedSeconds(),
    before: 1,
    after: 3,
  },
  enablePropertyFilter: {
    to: 'true',
    prepare: (world) => world.send(),
    observe: (world) => world.pull({ expressionType: 'SQL92', subscription: 'a IS NULL' }),
    before: 1,
    after: 0,
  },
  rejectTransactionMessage: {
    to: 'true',
    observe: (world) => world.send({ properties: `${PROPERTY.TRANSACTION}\u0001true\u0002` }),
    before: 0,
    after: 16,
  },
  transactionTimeOut: { to: '3600000', observe: isAskedFor, before: true, after: false },
  transactionCheckInterval: { to: '3600000', observe: isAskedFor, before: true, after: false },
  transactionCheckMax: { to: '0', observe: isAskedFor, before: true, after: false },
  litePullMessageEnable: {
    to: 'false',
    prepare: (world) => world.send(),
    observe: async (world) => (await world.ask('LITE_PULL_MESSAGE', pullHeader())).code,
    before: 0,
    after: 16,
  },
  notifyConsumerIdsChangedEnable: {
    to: 'false',
    observe: async (world) => {
      world.told.length = 0;
      await world.ask('UNREGISTER_CLIENT', { clientID: 'a', consumerGroup: 'consumers' });
      await world.beat('a');
      await sleep(world.runtime.clock, 500);
      return world.told.length;
    },
    before: 1,
    after: 0,
  },
  maxTransferBytesOnMessageInMemory: {
    to: '2048',
    prepare: send20,
    observe: (world) => world.pulled(),
    before: 20,
    after: 1,
  },
  maxTransferCountOnMessageInMemory: {
    to: '5',
    prepare: send20,
    observe: (world) => world.pulled(),
    before: 20,
    after: 5,
  },
  maxTransferBytesOnMessageInDisk: limit('bytesOnDisk', '2048', 262_144),
  maxTransferCountOnMessageInDisk: limit('messagesOnDisk', '5', 32),
  accessMessageInMemoryMaxRatio: {
    given: ['maxTransferCountOnMessageInDisk=8'],
    to: '0',
    prepare: send20,
    observe: (world) => world.pulled(),
    before: 20,
    after: 8,
  },
  coldDataFlowControlEnable: { given: old, prepare: send20, to: 'true', observe: waits, ...held },
  cgColdReadThreshold: {
    given: [...old, 'coldDataFlowControlEnable=true', 'cgColdReadThreshold=1000000'],
    prepare: send20,
    to: '1',
    observe: waits,
    ...held,
  },
  globalColdReadThreshold: {
    given: [...old, 'coldDataFlowControlEnable=true', 'cgColdReadThreshold=1000000'],
    prepare: send20,
    to: '1',
    observe: waits,
    ...held,
  },
  dataReadAheadEnable: {
    to: 'false',
    observe: ({ options }) => options.readsAhead,
    before: true,
    after: false,
  },
  idempotenceWindow: {
    to: '1000',
    observe: async (world) => {
      const first = await sendOnce(world);
      await sleep(world.runtime.clock, 3000);
      return (await sendOnce(world)) === first;
    },
    before: true,
    after: false,
  },
  defaultQueryMaxNum: {
    to: '1',
    prepare: sendKeys,
    observe: (world) => world.found(true),
    before: 3,
    after: 1,
  },
  maxMsgsNumBatch: {
    to: '2',
    prepare: sendKeys,
    observe: (world) => world.found(false),
    before: 3,
    after: 2,
  },
  syncFlushTimeout: {
    given: ['flushDiskType=SYNC_FLUSH'],
    prepare: async (world) => {
      await world.send();
      world.host.diskFaults.syncUsMin = 8_000_000;
      world.host.diskFaults.syncUsMax = 8_000_001;
    },
    to: '30000',
    observe: (world) => world.send(),
    before: 10,
    after: 0,
  },
  deleteWhen: cleaning(['fileReservedTime=1'], allHours),
  fileReservedTime: cleaning([`deleteWhen=${allHours}`], '1'),
  cleanFileForciblyEnable: cleaning(
    ['diskSpaceCleanForciblyRatio=30', 'cleanFileForciblyEnable=false'],
    'true',
  ),
  diskSharesEnable: {
    ...cleaning(
      [...WITH_USERS, 'diskSpaceCleanForciblyRatio=30', 'cleanFileForciblyEnable=true'],
      'false',
    ),
    user: ADMIN,
    prepare: async (world) => {
      await world.addTenant();
      for (let count = 0; count < 40; count++) await world.send({}, Buffer.alloc(100_000));
    },
  },
  timerMaxDelaySec: {
    to: '5',
    observe: (world) => world.send({ properties: 'TIMER_DELAY_SEC\u000110\u0002' }),
    before: 0,
    after: 13,
  },
  applyGroupRetryPolicy: {
    prepare: async (world) => {
      const group = { groupName: 'g', groupRetryPolicy: { type: 'EXPONENTIAL' } };
      await world.ask(
        'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP',
        {},
        Buffer.from(JSON.stringify(group)),
      );
      await world.send();
    },
    to: 'true',
    observe: async (world) => {
      await world.ask('CONSUMER_SEND_MSG_BACK', { offset: 0, group: 'g', delayLevel: 0 });
      return (await world.ask('GET_MAX_OFFSET', { topic: TIMER_TOPIC, queueId: 0 })).fields[
        'offset'
      ];
    },
    before: '0',
    after: '1',
  },
  requestGatheringMicros: {
    given: ['requestGatheringMicros=5000'],
    to: '0',
    observe: async (world) => {
      const pauses: number[] = [];
      world.runtime.clock.block = (ms) => void pauses.push(ms);
      for (let count = 0; count < 1000; count++) await world.send();
      return pauses.length > 0;
    },
    before: true,
    after: false,
  },
  recallMessageEnable: {
    prepare: (world) => world.send(),
    to: 'true',
    observe: async (world) =>
      (await world.ask('RECALL_MESSAGE', { topic: 'orders', recallHandle: 'x' })).code,
    before: 16,
    after: 604,
  },
  diskMaxUsedSpaceRatio: cleaning(['fileReservedTime=1'], '10'),
  diskSpaceCleanForciblyRatio: cleaning(['cleanFileForciblyEnable=true'], '30'),
  diskSpaceWarningLevelRatio: {
    given: [...roomy, 'diskSpaceCleanForciblyRatio=35', 'cleanFileForciblyEnable=false'],
    to: '36',
    observe: async (world) => {
      await sleep(world.runtime.clock, 15_000);
      return world.send();
    },
    before: 0,
    after: 14,
  },
};

test('the table has all live options and no others', () => {
  const live = Object.entries(brokerSchema.options).filter(([, option]) => option.live);
  expect(Object.keys(experiments).sort()).toEqual(live.map(([name]) => name).sort());
});

describe('a change by request takes effect at once:', () => {
  test.each(Object.entries(experiments))('%s', async (name, experiment) => {
    const { given = [], prepare, to, observe, before, after } = experiment;
    const simulation = new Simulation(1);
    // Other data uses 8 of the 20 MiB.
    const host = simulation.host('broker', { diskBytes: 20 * MiB });
    const run = async (runtime: Runtime): Promise<void> => {
      takeSpace(runtime, 8 * MiB);
      const hour = new Date(runtime.clock.wallMs()).getHours();
      const quiet = `deleteWhen=${(hour + 12) % 24}`;
      const config = brokerConfig([quiet, ...given]);
      const bucket = new MemoryBucket().openedBy('broker', runtime.clock);
      const options = optionsOf(config, runtime);
      const takePolicy: (typeof features)[number] = (kernel) => {
        Object.assign(options, { policy: kernel.features.storePolicy });
        return {};
      };
      const broker = await startBroker(runtime, config, {
        openBucket: async () => bucket,
        features: [...features, takePolicy],
      });
      const world = new World(simulation, host, signing(runtime, experiment.user), {
        options,
        store: broker.store,
      });
      await prepare?.(world);
      expect(await observe(world)).toEqual(before);
      const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
      const change = Buffer.from(`${name}=${to}\n`);
      expect(await world.client.call(BROKER_AT, { code, body: change })).toMatchObject({ code: 0 });
      expect(await observe(world)).toEqual(after);
      await world.client.close();
      await broker.close();
    };
    await simulation.settle(run(host.boot()), 86_400_000);
  });
});

/** Sends the same message each time, and asks for it to be stored once; returns its offset. */
async function sendOnce(world: World): Promise<number> {
  const properties = `${PROPERTY.IDEMPOTENT}\u0001true\u0002${PROPERTY.UNIQUE_KEY}\u0001u\u0002`;
  const { fields } = await world.ask('SEND_MESSAGE', sendHeader({ properties }), Buffer.from('a'));
  return Number(fields['queueOffset']);
}

/** The options that the store received at the start. */
function optionsOf(config: BrokerConfig, { disk }: Runtime): StoreOptions {
  return storeOptions(config, { address: Buffer.alloc(4), port: 1 }, disk.memoryBytes);
}

/** Fills a part of the disk with other data. */
function takeSpace({ disk }: Runtime, bytes: number): void {
  disk.makeFolder('/data');
  const file = disk.open('/data/others', 'create');
  file.write(Buffer.alloc(bytes), 0);
  file.close();
}

/** Name servers that record registered brokers in `registered`. */
const registered = new Set<string>();

async function nameServers({ simulation, runtime }: World, names: readonly string[]) {
  registered.clear();
  for (const name of names) {
    simulation.host(name).start(async (machine) => {
      const handlers = dispatcher(machine, nameServerRequests, {
        REGISTER_BROKER: () => {
          registered.add(name);
          return {};
        },
        REGISTER_TOPIC_IN_NAMESRV: () => {
          registered.add('a single topic');
          return {};
        },
        UNREGISTER_BROKER: () => {
          registered.delete(name);
          return {};
        },
      });
      const address = { host: '0.0.0.0', port: 9876 };
      await RemotingServer.listen(machine, { address }, { dispatcher: handlers });
    });
  }
  await sleep(runtime.clock, 20_000);
}

async function registeredWith({ runtime }: World): Promise<string[]> {
  await sleep(runtime.clock, 2000);
  return [...registered];
}
