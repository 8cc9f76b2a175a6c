/**
 * Every feature with every official gRPC client, all at the same time against one cluster.
 * GANTRY_SERVERS=java runs the same tests against RocketMQ's own broker and proxy.
 */
import { afterAll, beforeAll, test, vi } from 'vitest';
import { startBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import { peer, startJavaBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { Driver, LANGUAGES, type Language } from './driver.ts';
import { type Feature, features } from './features.ts';
import { POLLING, Topic } from './topic.ts';

const SERVERS = { nameServer: '127.0.42.1:9876', broker: '127.0.42.2:10911' };
const PROXY = '127.0.42.3:8081';
const GET_ROUTE = 105;

/** What a library cannot do with any server, and why. */
const lacking: Partial<Record<`${Language}: ${keyof typeof features}`, string>> = {
  'rust: recall': 'the crate has no such call',
  'rust: invisible time': 'the crate has no such call',
  'rust: push consumer': 'the crate has no push consumer',
  'rust: push order': 'the crate has no push consumer',
  'rust: push retry': 'the crate has no push consumer',
  'rust: push dead letters': 'the crate has no push consumer',
  'rust: push order dead letters': 'the crate has no push consumer',
};

/** By default the libraries give a call three seconds, which a busy machine can exceed. */
const CALL_TIMEOUT_SECONDS = 30;

const open = new AsyncDisposableStack();
const folder = open.use(new Scratch()).path;
const drivers = new Map<Language, Driver>();
const lastStarts = new Map<Language, Promise<unknown>>();

beforeAll(async () => {
  const { nameServer } = SERVERS;
  open.use(await startNameServer(nameServer, `${folder}/names`));
  const options = { recallMessageEnable: true, transactionCheckInterval: 3000 };
  const place = { address: SERVERS.broker, folder: `${folder}/broker`, nameServer, options };
  if (process.env['GANTRY_SERVERS'] === 'java') {
    open.use(await startJavaBroker(place));
    using names = await Wire.connect(nameServer);
    await vi.waitFor(
      () => names.success({ code: GET_ROUTE, fields: { topic: 'DefaultCluster' } }),
      POLLING,
    );
    await open
      .use(peer(['proxy', '--listen', PROXY], { folder, nameServer }))
      .seen(/successfully/, POLLING.timeout);
  } else {
    open.use(await startBroker(place));
    open.use(
      await startProxy({ address: PROXY, folder: `${folder}/proxy`, nameServers: nameServer }),
    );
  }
  for (const language of LANGUAGES) {
    drivers.set(language, open.use(new Driver(language, PROXY, folder, CALL_TIMEOUT_SECONDS)));
  }
});

afterAll(() => open.disposeAsync());

for (const [name, feature] of Object.entries<Feature>(features)) {
  for (const language of LANGUAGES) {
    if (`${language}: ${name}` in lacking) continue;
    // oxlint-disable-next-line vitest/expect-expect -- the assertions are in features.ts
    test.concurrent(`${language}: ${name}`, () => runFeature(language, feature));
  }
}

/** A driver prepares one test at a time: clients that all start at once exceed their time limits. */
async function runFeature(language: Language, feature: Feature): Promise<void> {
  const driver = drivers.get(language);
  if (driver === undefined) throw new Error(`There is no driver for ${language}`);
  const started = Promise.allSettled([lastStarts.get(language)]).then(async () => {
    const topic = await Topic.create(driver, SERVERS, feature);
    await Promise.all([
      topic.start('producer'),
      topic.start(feature.consumer, feature.tags ?? '*'),
    ]);
    return topic;
  });
  lastStarts.set(language, started);
  await feature.run(await started);
}
