/** Each action of the dashboard does what its preview says, and shows a command that exists. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Consumer, Producer, TransactionProducer } from '../../client/mod.ts';
import { Api, type Json, PASSWORD, serveDashboard, writeSetting } from '../processes/dashboard.ts';
import { gantry, startBroker, startNameServer } from '../processes/gantry.ts';
import { expectKnownCommand, wordsOf } from '../processes/known-command.ts';
import { sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const [NAMES, BROKER] = ['127.0.152.1:9876', '127.0.152.2:10911'];
const [DASHBOARD, MANAGED] = ['127.0.152.3:8082', '127.0.152.4:8082'];
const [SEND_MESSAGE, POP_MESSAGE] = [310, 200_050];
const HOSTILE = `=cmd|' /C calc'!A0 "<b>$(reboot)</b>";@SUM(1)`;

const api = new Api(DASHBOARD);
const scratch = new Scratch();
const stack = new AsyncDisposableStack();
const folder = scratch.path;
const nameServers = NAMES;

beforeAll(async () => {
  stack.use(await startNameServer(NAMES, `${folder}/names`));
  const options = { recallMessageEnable: true };
  stack.use(
    await startBroker({ address: BROKER, folder: `${folder}/broker`, nameServer: NAMES, options }),
  );
  stack.use(await serveDashboard({ address: DASHBOARD, folder, nameServer: NAMES }));
});

afterAll(async () => {
  await stack.disposeAsync();
  scratch[Symbol.dispose]();
});

/** Also checks that the command line knows the command and all its options. */
async function act(action: string, input: object) {
  const result = await api.act(action, input);
  for (const line of result.preview.command.split('\n')) expectKnownCommand(line);
  return result;
}

async function createTopic(topic: string, queues = 1): Promise<void> {
  await act('create-topic', { topic, readQueues: queues, writeQueues: queues });
  await expect.poll(() => api.call('/actions/send-message', { topic, body: 'b' })).toBeDefined();
}

async function send(topic: string, bodies: readonly string[]): Promise<void> {
  await using producer = Producer.start({ nameServers });
  for (const body of bodies) await producer.send({ topic, body, keys: body.replaceAll(' ', '_') });
}

test('a topic is created, changed and deleted, and the list shows it at once', async () => {
  await act('create-topic', { topic: 'fifo', messageType: 'FIFO', readQueues: 4, writeQueues: 4 });
  expect((await api.call('/topics?search=FIF')).rows).toMatchObject([
    { topic: 'fifo', messageType: 'FIFO' },
  ]);
  const { preview } = await act('update-topic', {
    topic: 'fifo',
    readQueues: 2,
    writeQueues: 2,
    perm: 'r',
  });
  expect(preview.notes).toMatchObject([{ kind: 'queuesHidden' }]);
  expect((await api.call('/topics/fifo')).settings).toMatchObject([{ readQueues: 2, perm: 4 }]);
  await act('delete-topic', { topic: 'fifo' });
  await expect(api.call('/topics/fifo')).rejects.toThrow('NotFound');
});

test('a preview changes nothing, and a second confirmation does not repeat the action', async () => {
  await createTopic('once');
  const { id } = await api.call('/actions/send-message', { topic: 'once', body: 'b' });
  expect((await api.call('/topics/once/messages')).messages).toEqual([]);
  await Promise.all([api.call(`/jobs/${id}`, {}), api.call(`/jobs/${id}`, {})]);
  await api.call(`/jobs/${id}`, {});
  expect((await api.call('/topics/once/messages')).messages).toHaveLength(1);
});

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

test('hostile text stays text in the command and in exports', async () => {
  await createTopic('texts');
  const { preview } = await act('send-message', {
    topic: 'texts',
    body: HOSTILE,
    tag: '+1',
    keys: ['-2'],
  });
  await using command = gantry([...wordsOf(preview.command), '-n', NAMES]);
  await command.done();
  const exported = async (format: string) =>
    (await api.send(`/topics/texts/export?format=${format}`)).text();
  const lines = (await exported('jsonl')).trim().split('\n');
  const record = { body: HOSTILE, tag: '+1', keys: '-2' };
  expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([record, record]);
  const csv = await exported('csv');
  expect(csv).toContain(`"'+1","'-2"`);
  expect(csv).not.toMatch(/[,;]"?[=+\-@]/);
});

test('an export has every message, and a list has each once on its pages', async () => {
  await createTopic('paged', 3);
  const bodies = Array.from({ length: 70 }, (_, index) => `body-${index}`);
  await send('paged', bodies);
  const exported = await (await api.send('/topics/paged/export?format=jsonl')).text();
  expect(exported.match(/(?<="body":")[^"]+/g)?.toSorted()).toEqual(bodies.toSorted());
  const listed: string[] = [];
  for (let page: Json = { hasMore: true, cursor: '' }; page.hasMore; ) {
    page = await api.call(
      `/topics/paged/messages?limit=9&cursor=${encodeURIComponent(page.cursor)}`,
    );
    listed.push(...page.messages.map((one: Json) => one.preview.text));
  }
  expect(listed.toSorted()).toEqual(bodies.toSorted());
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

test('a timer message is listed and recalled, and an open transaction is checked', async () => {
  await createTopic('later');
  const { job } = await act('send-message', {
    topic: 'later',
    body: 'b',
    deliverAt: Date.now() + 3_600_000,
  });
  expect((await api.call('/delayed')).messages).toMatchObject([{ topic: 'later' }]);
  await act('recall-message', { handle: job.notes[1].facts.handle });
  const life = () => api.call('/messages/rmq_sys_wheel_timer/broker-a/0/0/life');
  await expect.poll(async () => (await life()).steps.at(-1)).toMatchObject({ kind: 'recalled' });
  expect((await api.call('/delayed')).messages).toEqual([]);
  await using producer = await TransactionProducer.start({
    nameServers,
    group: 'payers',
    topics: ['later'],
    checker: () => 'unknown',
  });
  await producer.send({ topic: 'later', body: 'half' }, () => 'unknown');
  const { messages } = await api.call('/transactions?topic=later');
  const { preview } = await act('check-transactions', {
    state: 'open',
    ids: [messages[0].offsetMessageId],
  });
  expect(preview.notes).toMatchObject([{ facts: { count: 1 } }]);
});

test('a group is found by its member, and the life of its message is told', async () => {
  await createTopic('lived');
  await send('lived', ['a']);
  const options = { group: 'livers', subscriptions: { lived: '*' }, startFrom: 'first' } as const;
  await using _consumer = await Consumer.start({
    nameServers,
    ...options,
    onMessage: () => undefined,
  });
  await expect
    .poll(async () => (await api.call('/groups?search=livers')).rows)
    .toMatchObject([{ members: 1, lag: 0 }]);
  const [{ clientId }] = (await api.call('/groups/livers')).members;
  expect((await api.call(`/search?text=${clientId}`)).hits).toMatchObject([{ name: 'livers' }]);
  expect((await api.call('/groups/livers/stacks')).members).toMatchObject([{ clientId }]);
  const [{ offsetMessageId }] = (await api.call('/topics/lived/messages')).messages;
  expect((await api.call(`/messages?text=${offsetMessageId}`)).messages).toMatchObject([
    { topic: 'lived' },
  ]);
  const life = () => api.call('/messages/lived/broker-a/0/0/life');
  await expect
    .poll(async () => (await life()).groups)
    .toMatchObject([{ group: 'livers', state: 'consumed' }]);
  expect((await api.call('/history?span=10m&group=livers')).series.lag).toContain(0);
});

test('the page is served with a policy that allows nothing from other hosts', async () => {
  const page = await fetch(`http://${DASHBOARD}/`);
  expect(page.headers.get('content-security-policy')).toContain("default-src 'none'");
  expect(await page.text()).toContain('page.js');
});

test('settings, users and rules are changed', async () => {
  await act('change-setting', { broker: 'broker-a', key: 'fileReservedTime', value: '96' });
  expect((await api.call(`/settings?server=${BROKER}`)).settings).toContainEqual({
    key: 'fileReservedTime',
    value: '96',
  });
  await act('create-user', { user: 'shop', password: 'p' });
  await act('update-user', { user: 'shop', status: 'disable' });
  await act('put-rule', {
    user: 'shop',
    decision: 'Allow',
    actions: ['Pub', 'Sub'],
    resource: 'Topic:a',
  });
  expect(await api.call('/users')).toMatchObject({
    users: [{ user: 'shop', status: 'disable' }],
    rules: [{ resource: 'Topic:a', actions: ['Pub', 'Sub'] }],
  });
  await act('delete-rule', { user: 'shop', resource: 'Topic:a' });
  expect((await api.call('/users')).rules).toEqual([]);
  await act('delete-user', { user: 'shop' });
  expect((await api.call('/users')).users).toEqual([]);
});

test('what the operator manages gets no preview to confirm, but the manifest to write', async () => {
  await createTopic('owned');
  const objects = {
    cluster: 'shop/main',
    topics: { owned: 'team/owned-topic' },
    groups: {},
    users: {},
  };
  const options = { managedPath: writeSetting(folder, 'managed.json', objects) };
  await using _dashboard = await serveDashboard({
    address: MANAGED,
    folder: `${folder}/m`,
    nameServer: NAMES,
    options,
  });
  const preview = (action: string, input: object) =>
    new Api(MANAGED).call(`/actions/${action}`, input);
  expect(await preview('update-topic', { topic: 'owned', readQueues: 4 })).toMatchObject({
    id: null,
    command: 'kubectl -n team edit topic.gantrymq.io/owned-topic',
    manifest: 'spec:\n  queues:\n    read: 4\n',
  });
  expect(await preview('delete-topic', { topic: 'owned' })).toMatchObject({ id: null });
  expect(
    await preview('change-setting', { broker: 'broker-a', key: 'fileReservedTime', value: '1' }),
  ).toMatchObject({ id: null });
  expect((await preview('send-message', { topic: 'owned', body: 'b' })).id).toBeTypeOf('string');
});

test.each([
  ['/topics?limit=0', 'limit must be >= 1'],
  ['/topics?sort=colour', 'sort must be one of name, queues'],
  ['/topics?colour=red', 'unknown field colour'],
  ['/topics/a%20b', 'BadRequest'],
  ['/topics/a/messages?sql=a%20%3D', 'Cannot read the SQL92 filter'],
  ['/topics/a/messages?cursor=nonsense', 'cursor must come from'],
])('%s is refused with its reason', async (path, reason) => {
  await expect(api.call(path)).rejects.toThrow(reason);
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

test('a body that cannot be decompressed hides no message, and neither does a queue that cannot be read', async () => {
  const { preview } = await act('create-topic', {
    topic: 'damaged',
    readQueues: 1,
    writeQueues: 2,
  });
  expect(preview.notes).toContainEqual(expect.objectContaining({ kind: 'queuesNotRead' }));
  using wire = await Wire.connect(BROKER);
  for (const queueId of [0, 1]) {
    const fields = { ...sendFields('damaged', queueId, 2), f: '1' };
    await wire.success({ code: SEND_MESSAGE, fields, body: Buffer.from('not zlib') });
  }
  expect(await api.call('/topics/damaged/messages')).toMatchObject({
    messages: [{ preview: { text: 'not zlib' } }],
    refusals: [expect.any(String)],
  });
  expect((await api.call('/messages/damaged/broker-a/0/0')).bodyError).toBeTypeOf('string');
  expect((await api.call('/overview')).findings).toContainEqual(
    expect.objectContaining({ kind: 'queuesNotRead' }),
  );
});

test('a FIFO message carries its message group', async () => {
  await createTopic('grouped');
  await act('send-message', { topic: 'grouped', body: 'b', messageGroup: 'order-7', queueId: 0 });
  const { properties } = await api.call('/messages/grouped/broker-a/0/0');
  expect(properties).toContainEqual({ key: '__SHARDINGKEY', value: 'order-7' });
});

test('a reset counts what a POP group has not acknowledged, and the undo brings it back', async () => {
  await createTopic('popped');
  await act('create-group', { group: 'poppers' });
  await send('popped', ['a', 'b', 'c']);
  using wire = await Wire.connect(BROKER);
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
    onMessage: () => undefined,
  });
  await expect(
    api.call('/actions/reset-offsets', { group: 'airers', topic: 'aired', to: 'first' }),
  ).rejects.toThrow('keeps its own offsets');
});

test('the retries of a POP group are neither deleted with, nor shown to, a group of a similar name', async () => {
  await createTopic('stock');
  for (const group of ['pickers', 'pickers_stock']) await act('create-group', { group });
  await send('stock', ['a']);
  using wire = await Wire.connect(BROKER);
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
  await act('delete-group', { group: 'pickers_stock', clean: true });
  const accounts = ['pickers', 'pickers_stock'].map((name) => ({
    name,
    names: [name],
    role: 'reader',
    password: PASSWORD,
  }));
  const options = { accountsPath: writeSetting(folder, 'accounts.yaml', { accounts }) };
  await using _dashboard = await serveDashboard({
    address: MANAGED,
    folder,
    nameServer: NAMES,
    options,
  });
  expect((await new Api(MANAGED, 'pickers').call(retries)).messages).toHaveLength(1);
  await expect(new Api(MANAGED, 'pickers_stock').call(retries)).rejects.toThrow('Forbidden');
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

test('a search says when a broker may have left hits out', async () => {
  await createTopic('keyed');
  await send(
    'keyed',
    Array.from({ length: 33 }, () => 'same'),
  );
  await expect
    .poll(() => api.call('/messages?text=same&topic=keyed'))
    .toMatchObject({ isCut: true });
});

test('after a broker has left the routes, every view and every preview names it', async () => {
  const place = { address: '127.0.152.5:10911', folder: `${folder}/second`, nameServer: NAMES };
  await using second = await startBroker({ ...place, options: { brokerName: 'broker-b' } });
  await expect
    .poll(async () => (await api.call('/overview')).brokerGroups)
    .toMatchObject([{}, { replicas: [{ error: null }] }]);
  await createTopic('spread');
  await act('create-group', { group: 'spreaders' });
  await second.process.stop();
  const gaps = [{ brokerName: 'broker-b' }];
  const views = [
    '/groups',
    '/groups/spreaders',
    '/groups/spreaders/dead-letters',
    '/topics/spread',
    '/topics/spread/messages',
    '/delayed',
    '/transactions',
    '/users',
    '/producers',
  ];
  for (const view of views) {
    await expect.poll(() => api.call(view), { message: view }).toMatchObject({ gaps });
  }
  const { preview, job } = await act('update-group', { group: 'spreaders', consume: false });
  const missed = [{ kind: 'brokersMissed', facts: { brokers: 'broker-b' } }];
  expect([preview.notes, job.notes]).toMatchObject([missed, missed]);
  await expect(api.call('/topics/spread/export?format=csv')).rejects.toThrow(
    'Cannot export from broker-b',
  );
});
