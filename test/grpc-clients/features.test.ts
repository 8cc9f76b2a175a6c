/**
 * Every feature with every official gRPC client, all at the same time against one cluster.
 * GANTRY_SERVERS=java runs the same tests against the broker and proxy of RocketMQ 5.5.1, and
 * GANTRY_SERVERS=java-proxy against its proxy in front of our broker.
 */
import { afterAll, beforeAll, test, vi } from 'vitest';
import { startBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import { peer, startNewerBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { LANGUAGES, type Language } from './driver.ts';
import { FeatureRunner } from './feature-runner.ts';
import { type Feature, features } from './features.ts';
import { POLLING } from './topic.ts';

const SERVERS = { nameServer: '127.0.42.1:9876', broker: '127.0.42.2:10911' };
const PROXY = '127.0.42.3:8081';
const GET_ROUTE = 105;

/** What a library cannot do with any server, and why. */
const lacking: Partial<Record<`${Language}: ${keyof typeof features}`, string>> = {
  'go: lite simple': 'the module has no lite simple consumer',
  'node: lite simple': 'the package has no lite simple consumer',
  'python: suspend': 'the package has no such result',
  'rust: lite simple': 'the crate has no lite topics',
  'rust: lite push': 'the crate has no lite topics',
  'rust: suspend': 'the crate has no lite topics',
  'rust: recall': 'the crate has no such call',
  'rust: invisible time': 'the crate has no such call',
  'rust: priority': 'the crate has no priorities',
  'rust: push priority': 'the crate has no priorities',
  'rust: push consumer': 'the crate has no push consumer',
  'rust: push order': 'the crate has no push consumer',
  'rust: push retry': 'the crate has no push consumer',
  'rust: push dead letters': 'the crate has no push consumer',
  'rust: push order dead letters': 'the crate has no push consumer',
};

const open = new AsyncDisposableStack();
const folder = open.use(new Scratch()).path;
let runner: FeatureRunner;

beforeAll(async () => {
  const { nameServer } = SERVERS;
  open.use(await startNameServer(nameServer, `${folder}/names`));
  const options = { recallMessageEnable: true, transactionCheckInterval: 3000 };
  const place = { address: SERVERS.broker, folder: `${folder}/broker`, nameServer, options };
  const servers = process.env['GANTRY_SERVERS'];
  const javaOptions = { ...options, enableLmq: true, enableMultiDispatch: true };
  open.use(
    await (servers === 'java'
      ? startNewerBroker({ ...place, options: javaOptions })
      : startBroker(place)),
  );
  if (servers === 'java' || servers === 'java-proxy') {
    using names = await Wire.connect(nameServer);
    await vi.waitFor(
      () => names.success({ code: GET_ROUTE, fields: { topic: 'DefaultCluster' } }),
      POLLING,
    );
    // A quick start has no TLS, which Java and Go use.
    const env = { PEER_JARS: 'newer', PEER_QUICK_START: '' };
    await open
      .use(peer(['proxy', '--listen', PROXY], { folder, nameServer, env }))
      .seen(/successfully/, POLLING.timeout);
  } else {
    open.use(
      await startProxy({ address: PROXY, folder: `${folder}/proxy`, nameServers: nameServer }),
    );
  }
  runner = open.use(new FeatureRunner(SERVERS, () => PROXY, folder));
});

afterAll(() => open.disposeAsync());

for (const [name, feature] of Object.entries<Feature>(features)) {
  for (const language of LANGUAGES) {
    if (`${language}: ${name}` in lacking) continue;
    // oxlint-disable-next-line vitest/expect-expect -- the assertions are in features.ts
    test.concurrent(`${language}: ${name}`, () => runner.run(language, feature));
  }
}
