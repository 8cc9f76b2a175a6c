/** The actions of the dashboard on the offsets, retries and dead letters of a group. */
import { expect, test, vi } from 'vitest';
import { AdminError } from '../../admin/mod.ts';
import { Consumer, DirectAdmin } from '../../client/mod.ts';
import { Api, type Json, PASSWORD, serveDashboard, writeSetting } from '../processes/dashboard.ts';
import { startBroker } from '../processes/gantry.ts';
import { Wire } from '../processes/wire.ts';
import { useSmallDashboard } from './small-dashboard.ts';

const { nameServer, broker, folder, api, act, createTopic, send } = useSmallDashboard('127.0.162');
const nameServers = nameServer;
const WITH_LOGIN = '127.0.162.4:8082';
const POP_MESSAGE = 200_050;

test('offsets are moved as the preview says, and the undo leads back', async () => {
  await createTopic('replayed', 2);
  await send('replayed', ['a', 'b', 'c', 'd']);
  await act('create-group', { group: 'replaying', retries: 3 });
  const move = { group: 'replaying', topic: 'replayed' };
  const lag = async () => (await api.call('/groups/replaying')).lag;
  await act('reset-offsets', { ...move, to: 0 });
  expect(await lag()).toBe(4);
  const { preview, job } = await act('reset-offsets', { ...move, to: 'last' });
  expect(preview.notes).toMatchObject([{ kind: 'offsetsSkip', facts: { count: 4 } }]);
  expect(await lag()).toBe(0);
  const undone = await act('restore-offsets', job.undo);
  expect(undone.preview.notes).toMatchObject([{ kind: 'offsetsRepeat', facts: { count: 4 } }]);
  expect(await lag()).toBe(4);
  await act('update-group', { group: 'replaying', consume: false });
  expect((await api.call('/groups/replaying')).settings).toMatchObject([
    { consume: false, retries: 3 },
  ]);
  await act('delete-group', { group: 'replaying', clean: true });
  await expect(api.call('/groups/replaying')).rejects.toThrow('NotFound');
});

test('a canary is started and ended as the preview says', async () => {
  const group = 'releasing';
  const rule = { messages: "version = 'v2'", consumers: 'new', timeoutSeconds: 60 };
  await act('create-group', { group });
  const wrong = act('start-canary', { group, ...rule, messages: 'version =' });
  await expect(wrong).rejects.toThrow('messages is not valid');
  await act('start-canary', { group, ...rule });
  expect((await api.call(`/groups/${group}`)).canary).toMatchObject({ rule });
  const { preview } = await act('end-canary', { group });
  expect(preview.changes).toContainEqual(
    expect.objectContaining({ name: 'canary.consumers', before: 'new', after: null }),
  );
  expect((await api.call(`/groups/${group}`)).canary).toBeUndefined();
  await expect(act('end-canary', { group })).rejects.toThrow('has no canary');
});

test('dead letters are resent once each, and those of a message group to one queue', async () => {
  await createTopic('failing', 2);
  for (const body of ['a', 'b', 'c']) {
    await act('send-message', { topic: 'failing', body, messageGroup: 'one', queueId: 0 });
  }
  const failing = Consumer.start({
    nameServers,
    group: 'failers',
    subscriptions: { failing: '*' },
    startFrom: 'first',
    retriesMax: 0,
    onMessage: () => Promise.reject(new Error('cannot')),
    onError: () => undefined,
  });
  const letters = async () => (await api.call('/groups/failers/dead-letters')).messages;
  {
    await using _consumer = await failing;
    await expect.poll(letters).toHaveLength(3);
  }
  await act('resend-dead-letters', {
    group: 'failers',
    ids: [(await letters())[0].offsetMessageId],
  });
  expect((await letters()).map((one: Json) => one.isResent)).toEqual([true, false, false]);
  const { job } = await act('resend-dead-letters', { group: 'failers' });
  expect(job.notes).toMatchObject([{ facts: { sent: 2, skipped: 1 } }]);
  const { messages } = await api.call('/topics/failing/messages');
  expect(messages).toHaveLength(6);
  const copies = messages
    .toSorted((one: Json, other: Json) => one.offsetMessageId.localeCompare(other.offsetMessageId))
    .slice(3);
  expect(new Set(copies.map(({ queueId }: Json) => queueId)).size).toBe(1);
});

test('a preview that is out of date does nothing, and the end of a queue is looked up again', async () => {
  await createTopic('drifting');
  await act('create-group', { group: 'drifters' });
  const skip = { group: 'drifters', topic: 'drifting', to: 'last' };
  const [deletion, reset] = [
    await api.call('/actions/delete-topic', { topic: 'drifting' }),
    await api.call('/actions/reset-offsets', skip),
  ];
  await send('drifting', ['a', 'b']);
  expect(await api.call(`/jobs/${deletion.id}`, {})).toMatchObject({
    error: expect.stringContaining('out of date'),
  });
  await act('reset-offsets', skip);
  await expect.poll(() => api.call(`/jobs/${reset.id}`, {})).toMatchObject({ state: 'done' });
  expect(await api.call('/groups/drifters')).toMatchObject({
    lag: 0,
    queues: [{ consumerOffset: 2 }],
  });
});

test('a reset counts what a POP group has not acknowledged, and the undo brings it back', async () => {
  await createTopic('popped');
  await act('create-group', { group: 'poppers' });
  await send('popped', ['a', 'b', 'c']);
  using wire = await Wire.connect(broker);
  const pop = (maxMsgNums: number, invisibleTime: number) => {
    const times = { invisibleTime, pollTime: 0, bornTime: Date.now() };
    const fields = {
      consumerGroup: 'poppers',
      topic: 'popped',
      queueId: 0,
      initMode: 0,
      maxMsgNums,
      ...times,
    };
    return wire.success({ code: POP_MESSAGE, fields });
  };
  await pop(2, 600_000);
  const skip = { group: 'poppers', topic: 'popped', to: 'last' };
  const replay = await api.call('/actions/reset-offsets', { ...skip, to: 'first' });
  expect(replay.notes).toMatchObject([{ kind: 'offsetsRepeat', facts: { count: 2 } }]);
  const { preview, job } = await act('reset-offsets', skip);
  expect(preview.notes).toMatchObject([{ kind: 'offsetsSkip', facts: { count: 3 } }]);
  await act('restore-offsets', job.undo);
  expect((await api.call('/groups/poppers')).lag).toBe(3);
  await pop(3, 1000);
  const retries = { kind: 'retriesStay', facts: { topics: '%RETRY%poppers_popped', count: 3 } };
  await expect
    .poll(async () => (await api.call('/actions/reset-offsets', skip)).notes)
    .toMatchObject([{}, retries]);
  await act('delete-group', { group: 'poppers', clean: true });
  expect((await api.call('/topics?kind=retry&search=poppers')).rows).toEqual([]);
});

test('the offsets of a group in broadcast mode are not moved', async () => {
  await createTopic('aired');
  const options = { group: 'airers', subscriptions: { aired: '*' }, assignment: 'all' } as const;
  await using _consumer = await Consumer.start({
    nameServers,
    ...options,
    startFrom: 'last',
    onMessage: () => undefined,
  });
  await expect(
    api.call('/actions/reset-offsets', { group: 'airers', topic: 'aired', to: 'first' }),
  ).rejects.toThrow('keeps its own offsets');
});

test('the retries of a POP group are neither deleted with, nor shown to, a group of a similar name', async () => {
  await createTopic('stock');
  await act('create-group', { group: 'pickers' });
  await send('stock', ['a']);
  using wire = await Wire.connect(broker);
  const times = { invisibleTime: 1000, pollTime: 0, bornTime: Date.now() };
  await wire.success({
    code: POP_MESSAGE,
    fields: {
      consumerGroup: 'pickers',
      topic: 'stock',
      queueId: 0,
      initMode: 0,
      maxMsgNums: 1,
      ...times,
    },
  });
  const retries = '/topics/%25RETRY%25pickers_stock/messages';
  await expect.poll(async () => (await api.call(retries)).messages).toHaveLength(1);
  // If it had existed before, the retries would be in a topic of another name.
  await act('create-group', { group: 'pickers_stock' });
  await act('delete-group', { group: 'pickers_stock', clean: true });
  const accounts = ['pickers', 'pickers_stock'].map((name) => ({
    name,
    names: [name],
    role: 'reader',
    password: PASSWORD,
  }));
  const options = { accountsPath: writeSetting(folder, 'accounts.yaml', { accounts }) };
  await using _dashboard = await serveDashboard({
    address: WITH_LOGIN,
    folder,
    nameServer,
    options,
  });
  expect((await new Api(WITH_LOGIN, 'pickers').call(retries)).messages).toHaveLength(1);
  await expect(new Api(WITH_LOGIN, 'pickers_stock').call(retries)).rejects.toThrow('Forbidden');
});

test('previews say that failed messages wait for their retry, and a refused redelivery fails', async () => {
  await createTopic('retried');
  await send('retried', ['a']);
  const options = {
    group: 'retriers',
    subscriptions: { retried: '*' },
    startFrom: 'first',
  } as const;
  await using _consumer = await Consumer.start({
    nameServers,
    ...options,
    onMessage: () => Promise.reject(new Error('cannot')),
  });
  const notes = async () => (await api.call('/actions/delete-group', { group: 'retriers' })).notes;
  await expect.poll(notes).toContainEqual(expect.objectContaining({ kind: 'retriesDelayed' }));
  const place = { topic: 'retried', brokerName: 'broker-a', queueId: 0, queueOffset: 0 };
  await expect(act('redeliver-message', { ...place, group: 'retriers' })).rejects.toThrow(
    'has failed',
  );
});

test('a reset that fails halfway says so, and can be undone', async () => {
  await act('create-topic', {
    topic: 'halfway',
    broker: 'broker-a',
    readQueues: 2,
    writeQueues: 2,
  });
  await act('create-group', { group: 'halfers' });
  await send('halfway', ['a', 'b', 'c', 'd']);
  // oxlint-disable-next-line typescript/unbound-method
  const { resetOffset } = DirectAdmin.prototype;
  using _failing = vi
    .spyOn(DirectAdmin.prototype, 'resetOffset')
    .mockImplementationOnce(resetOffset)
    .mockRejectedValueOnce(new AdminError('NoMaster', 'the master has gone'));
  const { id } = await api.call('/actions/reset-offsets', {
    group: 'halfers',
    topic: 'halfway',
    to: 'last',
  });
  const job = () => api.call(`/jobs/${id}`, {});
  await expect.poll(job).toMatchObject({ state: 'failed', notes: [{ kind: 'partlyDone' }] });
  expect((await api.call('/groups/halfers')).lag).toBe(2);
  await act('restore-offsets', (await job()).undo);
  expect((await api.call('/groups/halfers')).lag).toBe(4);
});

test('a preview that misses a broker is refused once it is back, and a deletion reaches it then', async () => {
  const place = { address: '127.0.162.5:10911', folder: `${folder}/second`, nameServer };
  await using second = await startBroker({ ...place, options: { brokerName: 'broker-b' } });
  const expectMissed = async (count: number) => {
    await expect.poll(async () => (await api.call('/users')).gaps).toHaveLength(count);
  };
  await expect.poll(async () => (await api.call('/overview')).brokerGroups).toHaveLength(2);
  await expectMissed(0);
  for (const topic of ['split', 'halved']) await createTopic(topic);
  await act('create-group', { group: 'splitters' });
  process.kill(second.process.pid, 'SIGSTOP');
  await expectMissed(1);
  const previews = await Promise.all([
    api.call('/actions/reset-offsets', { group: 'splitters', topic: 'split', to: 'last' }),
    api.call('/actions/delete-group', { group: 'splitters', clean: true }),
    api.call('/actions/update-topic', { topic: 'split', readQueues: 2 }),
  ]);
  const { job } = await api.act('delete-topic', { topic: 'halved' }, 'failed');
  expect(job.error).toContain('missing on broker-b');
  process.kill(second.process.pid, 'SIGCONT');
  await expectMissed(0);
  for (const { id } of previews) {
    await expect
      .poll(() => api.call(`/jobs/${id}`, {}))
      .toMatchObject({ error: expect.stringContaining('would also reach broker-b'), notes: [] });
  }
  await expect.poll(async () => (await api.send('/topics/halved')).status).toBe(404);
});

test('a broker that pauses during the confirmation is waited for, and not left out', async () => {
  const place = { address: '127.0.162.5:10911', folder: `${folder}/second`, nameServer };
  await using second = await startBroker({ ...place, options: { brokerName: 'broker-b' } });
  const gaps = async () => (await api.call('/users')).gaps;
  await expect.poll(gaps).toEqual([]);
  await createTopic('paused');
  const { id } = await api.call('/actions/update-topic', { topic: 'paused', readQueues: 3 });
  process.kill(second.process.pid, 'SIGSTOP');
  const confirmed = api.call(`/jobs/${id}`, {});
  await expect
    .poll(async () => (await api.call('/overview')).brokerGroups[1].replicas[0].error)
    .not.toBeNull();
  process.kill(second.process.pid, 'SIGCONT');
  await confirmed;
  await expect.poll(() => api.call(`/jobs/${id}`, {})).toMatchObject({ state: 'done' });
  await expect
    .poll(async () => (await api.call('/topics/paused')).settings)
    .toMatchObject([{ readQueues: 3 }, { readQueues: 3 }]);
});
