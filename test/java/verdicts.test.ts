/** Every verdict, brought about by unmodified clients. All faults ripen side by side. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { Producer } from '../../client/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { gantry, startBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { type Place, type Planted, plantGroups, startJavaMembers } from './verdicts/plant.ts';
import { topicOf } from './verdicts/situations.ts';

const RIPE_MS_MAX = 100_000;
const options = { traceTopicEnable: true };
/** While a fault ripens, its group may be called behind, but nothing else. */
const VAGUE: readonly admin.VerdictKind[] = ['behind', 'catchingUp'];

test.concurrent('each fault of a group gets its verdict on Gantry', async () => {
  using scratch = new Scratch();
  const folder = scratch.path;
  const place = { nameServer: '127.0.87.1:9876', proxy: '127.0.87.1:8081', folder };
  const { nameServer } = place;
  await using _names = await startNameServer(nameServer, `${folder}/names`);
  await using _first = await startBroker({
    address: '127.0.87.2:10911',
    folder: `${folder}/a`,
    nameServer,
    options,
  });
  await using second = await startBroker({
    address: '127.0.87.3:10911',
    folder: `${folder}/b`,
    nameServer,
    options: { brokerName: 'broker-b', fileReservedTime: 0 },
  });
  await using _proxy = await startProxy({
    address: place.proxy,
    folder: `${folder}/proxy`,
    nameServers: nameServer,
  });
  await using connection = admin.connect(nodeRuntime(), { nameServers: [nameServer] });
  await using planted = await plantGroups(place);
  await using _frozen = await freezeMember(connection, place);
  await expectVerdicts(connection, planted);
  await expectJavaEvidence(connection);

  const { members, queues, verdicts } = await admin.diagnoseGroup(connection, 'taxes');
  expect(members).toMatchObject([{ protocol: 'grpc', subscriptions: [{ expression: '*' }] }]);
  expect(queues[0]).toMatchObject({ owners: [members[0]?.clientId], inFlight: 1 });
  expect(verdicts[0]?.messages).toMatchObject([{ queueId: 0, queueOffset: 0 }]);
  expect(verdicts[0]?.facts['attempts']).toBeGreaterThan(2);
  expect(await kindsInLife(connection, 'tracking', { key: 'order-0-0' })).toMatch(
    /^born stored received failed retried failed retried /,
  );
  await using command = gantry(['admin', 'group', 'describe', 'customs', '-n', nameServer]);
  expect(await command.done()).toMatch(/CRITICAL: Member \S+ has finished no message for/);

  const silent = await timed(admin.diagnoseGroup(connection, 'frozen'));
  expect(silent.verdicts.map(({ kind }) => kind)).toEqual(['memberSilent']);
  process.kill(second.process.pid, 'SIGSTOP');
  const partial = await timed(admin.diagnoseGroup(connection, 'customs')).finally(() =>
    process.kill(second.process.pid, 'SIGCONT'),
  );
  expect(partial.gaps).toMatchObject([{ brokerName: 'broker-b' }]);
  expect(partial.verdicts.map(({ kind }) => kind)).toEqual(['memberHangs']);
});

test.concurrent('the same faults get the same verdicts on a Java broker', async () => {
  using scratch = new Scratch();
  const place = { nameServer: '127.0.88.1:9876', folder: scratch.path };
  await using _names = await startNameServer(place.nameServer, `${place.folder}/names`);
  await using _broker = await startJavaBroker({ ...place, address: '127.0.88.2:10911', options });
  await using connection = admin.connect(nodeRuntime(), { nameServers: [place.nameServer] });
  await using planted = await plantGroups(place);
  await expectVerdicts(connection, planted);
  await expectJavaEvidence(connection);
  await expect(admin.diagnoseGroup(connection, 'custom')).rejects.toThrow('did you mean customs');
});

/** Asks until all groups have their verdicts at once. A wrong verdict on the way fails the test. */
async function expectVerdicts(connection: admin.Connection, { expected }: Planted): Promise<void> {
  const wrong = new Set<string>();
  const readKinds = async () => {
    const all = Array.from(expected, async ([group, kinds]) => {
      const { verdicts } = await admin.diagnoseGroup(connection, group);
      const allowed = kinds.length === 0 ? [] : [...kinds, ...VAGUE];
      for (const { kind, summary, advice } of verdicts) {
        if (!allowed.includes(kind) || /\{\w+\}/.test(summary + advice))
          wrong.add(`${group}: ${summary}`);
        if (process.env['SHOW']) shown.set(group + kind, `${group}: ${summary}`);
      }
      return [group, verdicts.map(({ kind }) => kind)] as const;
    });
    return new Map(await Promise.all(all));
  };
  const shown = new Map();
  try {
    await expect.poll(readKinds, { timeout: RIPE_MS_MAX, interval: 4000 }).toEqual(expected);
  } finally {
    console.log([...shown.values()].join('\n'));
  }
  expect([...wrong]).toEqual([]);
}

async function expectJavaEvidence(connection: admin.Connection): Promise<void> {
  const hanging = await admin.diagnoseGroup(connection, 'customs', { withStacks: true });
  expect(hanging.members).toMatchObject([{ protocol: 'remoting', isHanging: true }]);
  expect(hanging.members[0]?.stacks).toContain('waitForDatabase');
  for (const group of ['delivery', 'discounts', 'invoices']) {
    const { verdicts } = await admin.diagnoseGroup(connection, group);
    expect(verdicts[0]?.messages).toMatchObject([{ queueId: 0, queueOffset: 0 }]);
  }
  const failing = await admin.diagnoseGroup(connection, 'loyalty');
  expect(failing.verdicts[0]?.messages[0]?.topic).toBe('%RETRY%loyalty');

  expect(await kindsInLife(connection, 'accounts', { key: 'traced' })).toBe(
    'born stored received consumed',
  );
  expect(await kindsInLife(connection, 'addresses', { key: 'order-0-1' })).toBe(
    'born stored filteredOut',
  );
  expect(await kindsInLife(connection, 'loyalty', { key: 'order-0-0' })).toMatch(
    /^born stored failed retried failed /,
  );

  const { producers } = await admin.listProducers(connection, { topic: topicOf('accounts') });
  const all = await admin.listProducers(connection);
  expect(all.producers.filter(({ group }) => group === 'shop')).toMatchObject([
    { language: 'JAVA', address: expect.stringMatching(/^127\./) },
  ]);
  // Its only message is no longer among the newest.
  expect(producers.map(({ group }) => group)).not.toContain('shop');

  const message = await requireByKey(connection, 'accounts', 'traced');
  expect(await admin.consumeNow(connection, { group: 'accounts', message })).toMatchObject({
    result: 'CR_SUCCESS',
  });
  expect(await admin.consumeNow(connection, { group: 'loyalty', message })).toMatchObject({
    isSuccess: false,
    remark: expect.stringContaining('the database refuses the order'),
  });
}

async function kindsInLife(connection: admin.Connection, group: string, { key }: { key: string }) {
  const life = await admin.readMessageLife(connection, await requireByKey(connection, group, key));
  return life.steps.map(({ kind }) => kind).join(' ');
}

async function requireByKey(connection: admin.Connection, group: string, key: string) {
  const [message] = await admin.findMessagesByKey(connection, { topic: topicOf(group), key });
  if (message === undefined) throw new Error(`No message of ${group} has the key ${key}`);
  return message;
}

/** A group whose only member is stopped by a signal before its message arrives. */
async function freezeMember(connection: admin.Connection, place: Place): Promise<AsyncDisposable> {
  const topic = topicOf('frozen');
  await connection.admin.putTopic({ topic, broker: 'broker-a', readQueues: 1, writeQueues: 1 });
  const member = startJavaMembers(place, [`frozen,${topic},frozen,works,*`]);
  await member.seen(/ready/);
  await sleep(1000);
  process.kill(member.pid, 'SIGSTOP');
  await using producer = Producer.start({ nameServers: place.nameServer });
  await producer.send({ topic, body: 'waits' });
  return { [Symbol.asyncDispose]: () => member.stop('SIGKILL').then(() => undefined) };
}

/** Three seconds, and some more for a busy machine. */
async function timed<T>(answer: Promise<T>): Promise<T> {
  const startMs = performance.now();
  const value = await answer;
  expect(performance.now() - startMs).toBeLessThan(4000);
  return value;
}
