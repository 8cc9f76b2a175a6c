/** Every verdict, brought about by unmodified clients. All faults ripen side by side. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { Producer } from '../../client/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { gantry, startBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';
import {
  expectDiagnosis,
  expectJavaEvidence,
  expectVerdicts,
  kindsInLife,
  requireByKey,
} from './verdicts/checks.ts';
import { type Place, plantGroups, startJavaMembers } from './verdicts/plant.ts';
import { topicOf } from './verdicts/situations.ts';

const options = { traceTopicEnable: true };

test('each fault of a group gets its verdict on Gantry', async () => {
  using scratch = new Scratch();
  const folder = scratch.path;
  const place = { nameServer: '127.0.87.1:9876', proxy: '127.0.87.4:8081', folder };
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

  const { members, queues, verdicts } = await expectDiagnosis(connection, 'taxes', {
    members: [{ protocol: 'grpc', subscriptions: [{ expression: '*' }] }],
    queues: expect.arrayContaining([expect.objectContaining({ queueId: 0, inFlight: 1 })]),
    verdicts: [{ kind: 'orderLocked' }],
  });
  expect(queues[0]).toMatchObject({ owners: [members[0]?.clientId], inFlight: 1 });
  expect(verdicts[0]?.messages).toMatchObject([{ queueId: 0, queueOffset: 0 }]);
  expect(verdicts[0]?.facts['attempts']).toBeGreaterThan(2);
  expect(await kindsInLife(connection, 'tracking', 'order-0-0')).toMatch(
    /^born stored received failed retried failed retried /,
  );
  await expectCommands(connection, nameServer);

  await expectDiagnosis(connection, 'frozen', { verdicts: [{ kind: 'memberSilent' }] });
  process.kill(second.process.pid, 'SIGSTOP');
  const partial = { gaps: [{ brokerName: 'broker-b' }], verdicts: [{ kind: 'memberHangs' }] };
  await expectDiagnosis(connection, 'customs', partial).finally(() =>
    process.kill(second.process.pid, 'SIGCONT'),
  );
});

async function expectCommands(connection: admin.Connection, nameServer: string): Promise<void> {
  const run = (line: string, code = 0) =>
    gantry(['admin', ...line.split(' '), '-n', nameServer]).done(code);
  const { offsetMessageId } = await requireByKey(connection, 'accounts', 'traced');
  await expect
    .poll(() => run('group describe customs'), { timeout: 30_000 })
    .toMatch(/CRITICAL: Member \S+ has finished no message for/);
  const [consumed, failed] = await Promise.all([
    run(`message redeliver ${offsetMessageId} -g accounts`),
    run(`message redeliver ${offsetMessageId} -g loyalty`, 1),
  ]);
  expect(consumed).toMatch(/consumed the message in \d+ ms/);
  expect(failed).toMatch(/CR_THROW_EXCEPTION, .*the database refuses the order/);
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
