/** The rules of our consumers (`consumer-rules.ts`), against the Java broker. */
import { expect, test } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { inParallel } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { checkRule, type Rule, rules } from '../fakes/client/consumer-rules.ts';
import { startJavaBroker, startJavaNameServer } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { JARS } from './releases.ts';

const nameServers = '127.0.131.2:9876';
const address = '127.0.131.1:10911';
const TIMES = { soonMs: 60_000, invisibleMs: 15_000, pauseMs: 35_000 };
const RULES_AT_ONCE = 7;

test('every kind of consumer keeps its rules with the Java broker', {
  timeout: 600_000,
}, async () => {
  using scratch = new Scratch();
  await using _names = await startJavaNameServer(nameServers, `${scratch.path}/names`);
  const options = { enableLmq: true, enableMultiDispatch: true };
  const place = { address, folder: `${scratch.path}/broker`, nameServer: nameServers, options };
  await using _broker = await startJavaBroker(place, undefined, JARS['5.5.1']);
  const runtime = nodeRuntime();
  const common = { nameServers, requestTimeoutMs: 20_000 };
  const stage = { runtime, common, address, isGantry: false, ...TIMES };
  const all = [...Object.entries(rules).entries()];
  await inParallel(RULES_AT_ONCE, all, async ([index, [name, rule]]) => {
    const styles = (kind: number) => [(kind + index) % 2 === 0 ? 'handler' : 'loop'] as const;
    expect.soft(await checkRule(stage, rule, `r${index}`, styles), name).toEqual({});
  });

  // With this setting, the broker tells the members of a reset.
  await using client = new RemotingClient(runtime, { callTimeoutMs: 20_000 });
  const body = Buffer.from('useServerSideResetOffset=false\n');
  await client.request(address, brokerRequests.UPDATE_BROKER_CONFIG, { header: {}, body });
  const { check } = rules['a running consumer goes back to a reset offset'] as Rule;
  const byClients: Rule = { check, holdsFor: ({ sharing }) => sharing === 'queues' };
  expect(await checkRule(stage, byClients, 'told')).toEqual({});
});
