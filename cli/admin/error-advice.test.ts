import { expect, test } from 'vitest';
import type { PodLine } from '../../local/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { AssertionError, NetworkError } from '../../runtime/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBrokers } from '../../test/simulation/clusters/specs.ts';
import { absentOf, doubtNotFound, explained, findAbsence, findNearTopic } from './error-advice.ts';

const one = { addresses: ['127.0.0.1:9876'], remedy: 'Do this' };
const two = { ...one, addresses: ['127.0.0.1:9876', '127.0.0.2:9876'] };

const unreachable = new NetworkError('Refused', 'Cannot connect to 127.0.0.1:9876: nothing');
const broker = new NetworkError('TimedOut', 'Cannot connect to 127.0.0.7:10911: no answer');

test.each([
  [unreachable, one, 'Unreachable', 'Cannot connect to 127.0.0.1:9876: nothing\nDo this'],
  [unreachable, two, 'Unreachable', 'none of 127.0.0.1:9876, 127.0.0.2:9876 answers'],
  [broker, one, 'Unreachable', '`gantry admin cluster list` shows which answer'],
  [new Failure('TopicNotFound', 'No topic'), one, 'NotFound', '`gantry admin topic list`'],
  [new Failure('IllegalMessage', 'Too long'), one, 'Usage', 'Too long'],
  [new Failure('InternalError', 'Odd'), one, 'Failed', 'Odd'],
])('%s is told with what to do about it', (error, choice, exit, advice) => {
  const told = explained(error, choice, 'gantry');
  expect(told).toBeInstanceOf(CommandError);
  expect(told).toMatchObject({ exit, cause: error });
  expect((told as CommandError).message).toContain(advice);
});

test('a topic that is not found while brokers are away is told as that', () => {
  const choice = { ...one, absence: 'broker b is stopped: start it' };
  const missing = new Failure('TopicNotFound', 'No topic');
  expect(explained(missing, choice, 'gantry')).toMatchObject({
    exit: 'Unreachable',
    message: 'No topic\nbroker b is stopped: start it',
    cause: missing,
  });
  const other = new Failure('IllegalMessage', 'Too long');
  expect(explained(other, choice, 'gantry')).toMatchObject({ exit: 'Usage' });
});

test('a bug stays a bug', () => {
  const bug = new AssertionError('impossible');
  expect(explained(bug, one, 'gantry')).toBe(bug);
});

const pod = (name: string, role: string, state: PodLine['state']): PodLine => ({
  name,
  role,
  master: null,
  group: null,
  inSync: null,
  state,
  ready: state === 'ready',
  address: '127.0.0.1:1',
  pid: null,
  restarts: 0,
  dataFolder: '/data',
  management: '127.0.0.1:2',
  why: null,
});

const ready = [pod('shop-ns-0', 'nameserver', 'stopped'), pod('shop-a-0', 'broker', 'ready')];

test.each([
  [[], undefined],
  [[pod('shop-b-0', 'broker', 'stopped')], '`gantry start shop-b-0 --name shop` starts it'],
  [
    [pod('shop-b-0', 'broker', 'waiting')],
    'It may be on broker shop-b-0, which is waiting: `gantry status --name',
  ],
  [
    [pod('shop-b-0', 'broker', 'unready'), pod('shop-c-0', 'broker', 'stopped')],
    'shop-b-0, which is unready, or shop-c-0, which is stopped: `gantry start shop-c-0',
  ],
])('brokers that do not serve are named with what to do', (absent, sentence) => {
  const told = absentOf({ pods: [...ready, ...absent] }, { name: 'shop' });
  expect(told === undefined).toBe(sentence === undefined);
  expect(told ?? '').toContain(sentence ?? '');
});

test.each([
  [0, 'No broker has registered with'],
  [1, undefined],
])('of %i brokers that have registered it is said: %s', (brokers, sentence) =>
  SimulatedCluster.run(singleBrokers(brokers), async ({ runtime }) => {
    const told = await findAbsence(runtime, {
      addresses: [NAME_SERVER],
      state: '/there/is/none',
    });
    expect(told === undefined).toBe(sentence === undefined);
    expect(told ?? '').toContain(sentence ?? '');
  }),
);

test.each([
  [0, undefined, 'Unreachable'],
  [1, undefined, 'NotFound'],
  [0, Object.assign(new Error('ENOENT'), { syscall: 'open' }), 'NotFound'],
])('with %i brokers, "not found" with the cause %s ends as %s', (brokers, cause, exit) =>
  SimulatedCluster.run(singleBrokers(brokers), async ({ runtime }) => {
    const target = { addresses: [NAME_SERVER], state: '/there/is/none' };
    const error = new CommandError('NotFound', 'There is no such thing', { cause });
    expect(await doubtNotFound(error, runtime, target)).toMatchObject({ exit });
  }),
);

test('a topic is suggested only if its name is similar to the one in the error', () =>
  withAdminWorld(1, async (world) => {
    await world.createTopic('Orders');
    const suggest = (message: string) =>
      findNearTopic(world.runtime, [NAME_SERVER], new Error(message));
    expect(await suggest('There is no topic "Order"')).toBe('Orders');
    expect(await suggest('There is no topic "Invoices"')).toBeUndefined();
    expect(await suggest('There is no such topic')).toBeUndefined();
  }));
