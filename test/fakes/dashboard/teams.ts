/** A simulated cluster with a dashboard, in which two teams have a message of every kind. */

import { Admin } from '../../../client/mod.ts';
import { dashboardSchema, openCluster } from '../../../dashboard/mod.ts';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import * as protocol from '../../../protocol/mod.ts';
import { loadConfig } from '../../../runtime/config/mod.ts';
import type { MessageStore } from '../../../store/mod.ts';
import { ADMIN } from '../../cluster/spec.ts';
import { NAME_SERVER } from '../../simulation/clusters/specs.ts';
import { topicOf } from '../../simulation/life/group-client.ts';
import { PopClient } from '../../simulation/mod.ts';
import { sendHeader } from '../broker-world.ts';
import type { ClosedCluster } from '../closed-cluster.ts';
import { withClosedCluster } from '../closed-cluster.ts';

const { brokerRequests, PROPERTY } = protocol;
const BROKERS = [
  'enableLmq=true',
  'enableMultiDispatch=true',
  'recallMessageEnable=true',
  'traceTopicEnable=true',
  'transactionTimeOut=3600000',
];
const OPEN = ['authenticationEnabled=false', 'authorizationEnabled=false'];

interface Feature {
  readonly attributes?: string;
  readonly properties?: Readonly<Record<string, string>>;
  /** Of the consumer that sends it back. */
  readonly delayLevel?: number;
}

export const FEATURES: Readonly<Record<string, Feature>> = {
  plain: {},
  delayed: { properties: { DELAY: '18' } },
  timer: { properties: { TIMER_DELAY_SEC: '7200' } },
  transactional: { properties: { TRAN_MSG: 'true' } },
  retried: { delayLevel: 1 },
  dead: { delayLevel: -1 },
  pop: {},
  lite: { attributes: '+message.type=LITE', properties: { [PROPERTY.LITE_TOPIC]: 'one' } },
  compacted: { attributes: '+cleanup.policy=COMPACTION' },
  traced: {},
};

/** One stored copy of a message, in the fields of the API. */
export type Copy = ReturnType<typeof copiesOf>[number];
export type Teams = Awaited<ReturnType<typeof setUp>>;

export function withTeams(isOpen: boolean, body: (teams: Teams) => Promise<void>): Promise<void> {
  return withClosedCluster({ all: isOpen ? OPEN : [], brokers: BROKERS }, async (cluster) => {
    const teams = await setUp(cluster);
    await body(teams);
    await teams.dashboard.close();
  });
}

/**
 * Each team is a tenant with its user. The user `teama-outsider` belongs to none. With `hidesPerson`,
 * brokers see only the dashboard's own user.
 */
export function withTenants(
  hidesPerson: boolean,
  body: (teams: Teams) => Promise<void>,
): Promise<void> {
  return withTeams(false, async (teams) => {
    const { cluster } = teams;
    await using users = cluster.users;
    for (const tenant of ['teama', 'teamb', 'third']) {
      await users.putTenant(cluster.master, tenant, { prefixes: [`${tenant}-`] });
      if (tenant !== 'third') await users.updateUser(cluster.master, `${tenant}-user`, { tenant });
    }
    await users.putGrant(cluster.master, {
      actions: ['Sub'],
      tenant: 'third',
      topic: 'teamb-plain',
    });
    await cluster.addUser('teama-outsider', 'Allow Pub Topic:teamb-plain');
    await cluster.sleep(6000);
    const readOthers = async () => {
      const rows = [
        (await users.users(cluster.master)).filter(({ tenant }) => tenant !== 'teama'),
        (await users.rules(cluster.master)).filter(({ subject }) => subject !== 'User:teama-user'),
        (await users.tenants(cluster.master)).slice(1).map(({ given }) => given),
      ];
      const rest = (await teams.readOthers()).filter((one) => !one.startsWith('['));
      return [...rest, ...rows.map((row) => JSON.stringify(row))];
    };
    const dashboard = hidesPerson
      ? await openCluster(cluster.runtimeOf(ADMIN), teams.config, undefined)
      : teams.dashboard;
    await body({ ...teams, dashboard, readOthers });
  });
}

async function setUp(cluster: ClosedCluster) {
  const store = cluster.masterBroker.store as MessageStore;
  const handles = new Map<string, string>();
  for (const team of ['teama', 'teamb']) {
    await cluster.addUser(`${team}-user`, `Allow All Topic:${team}-*`);
    for (const feature of Object.keys(FEATURES)) {
      handles.set(`${team}-${feature}`, await plant(cluster, `${team}-${feature}`, feature));
    }
    await joinGroup(cluster, `${team}-plain`);
  }
  // Team B also reads a topic of team A.
  await ask(cluster, 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, '{"groupName":"teamb-guest"}');
  await commit(cluster, 'teamb-guest', 'teama-plain');
  await cluster.sleep(6000);
  const { config } = loadConfig(dashboardSchema, {
    host: { name: 'dashboard', address: 'dashboard', homeFolder: '/', environment: {} },
    assignments: [`namesrvAddr=${NAME_SERVER}`],
  });
  const admin = Admin.start(cluster.runtimeOf(ADMIN), { nameServers: NAME_SERVER });
  return {
    cluster,
    config,
    dashboard: await openCluster(cluster.plain, config, ADMIN),
    own: copiesOf(store, 'teama', handles),
    others: copiesOf(store, 'teamb', handles),
    /** All that team B has. */
    readOthers: async () => [
      ...recordsOf(store)
        .map((one) => `record at ${one.logOffset} for ${targetsOf(one)}`)
        .filter((one) => one.includes('teamb') || one.includes(COLLIDING_GROUP)),
      ...(await admin.topics()).filter(
        (topic) => topic.includes('teamb') || topic.includes(COLLIDING_GROUP),
      ),
      ...(await readTables(cluster)),
    ],
  };
}

/** It fits the pulling group of this name, and the POP retries of `teama-plain` for `teama-dead`. */
export const COLLIDING_GROUP = 'teama-plain_teama-dead';
export const GROUP_STATES = ['deleted', 'existing', 're-created', 'new'] as const;

/** Gives team B that group, with a due and a waiting retry. Returns their copies. */
export async function collide({ cluster }: Teams, state: (typeof GROUP_STATES)[number]) {
  const [group, retries] = [COLLIDING_GROUP, protocol.retryTopic(COLLIDING_GROUP)];
  const create = () =>
    ask(cluster, 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, JSON.stringify({ groupName: group }));
  await create();
  await commit(cluster, 'teama-plain', 'teama-dead');
  const { fields } = await send(cluster, 'teamb-plain', {}, 'teamb-colliding-body');
  const offset = protocol.parseOffsetMessageId(fields['msgId'] ?? '').logOffset;
  for (const delayLevel of [1, 18]) {
    await ask(cluster, 'CONSUMER_SEND_MSG_BACK', { group, offset, delayLevel });
  }
  if (state !== 'new') await commit(cluster, group, retries);
  if (state === 'deleted' || state === 're-created') {
    await ask(cluster, 'DELETE_SUBSCRIPTIONGROUP', { groupName: group, cleanOffset: false });
  }
  if (state === 're-created') await create();
  // Brokers allow this subscription, because POP consumers make it on their own.
  await joinGroup(cluster, 'teama-plain', ['teama-dead', retries]);
  await cluster.sleep(12_000);
  const store = cluster.masterBroker.store as MessageStore;
  return copiesOf(store, 'teamb', new Map()).filter(({ topic }) => topic === retries);
}

export function send(
  cluster: ClosedCluster,
  topic: string,
  all: Readonly<Record<string, string>>,
  body: string,
) {
  const properties = protocol.formatProperties(new Map(Object.entries(all)));
  const bornTimestamp = cluster.plain.clock.wallMs();
  return ask(cluster, 'SEND_MESSAGE', sendHeader({ topic, bornTimestamp, properties }), body);
}

async function ask<Name extends keyof typeof brokerRequests>(
  cluster: ClosedCluster,
  name: Name,
  header: protocol.RequestHeader<typeof brokerRequests, Name>,
  body = '',
) {
  const { code, request } = brokerRequests[name];
  const answer = await cluster.call(ADMIN, {
    code,
    fields: request.encode(header as never),
    body: Buffer.from(body),
  });
  if (answer.code !== 0) throw new Error(`${name}: ${answer.remark}`);
  return answer;
}

export function commit(cluster: ClosedCluster, consumerGroup: string, topic: string) {
  return ask(cluster, 'UPDATE_CONSUMER_OFFSET', {
    consumerGroup,
    topic,
    queueId: 0,
    commitOffset: 0,
  });
}

/** Makes a topic and a group of this name, and a message. Returns its recall handle. */
async function plant(cluster: ClosedCluster, name: string, feature: string): Promise<string> {
  const { attributes = '', properties, delayLevel } = FEATURES[feature] ?? {};
  await ask(cluster, 'UPDATE_AND_CREATE_TOPIC', topicOf(name, attributes));
  const group = {
    groupName: name,
    attributes: feature === 'lite' ? { '+lite.bind.topic': name } : {},
  };
  await ask(cluster, 'UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, JSON.stringify(group));
  const marks = {
    UNIQ_KEY: `${name}-id`,
    KEYS: `${name}-key common`,
    TAGS: 'common',
    PGROUP: name,
  };
  const { fields } = await send(cluster, name, { ...marks, ...properties }, `${name}-body`);
  await commit(cluster, name, name);
  if (delayLevel !== undefined) {
    const offset = protocol.parseOffsetMessageId(fields['msgId'] ?? '').logOffset;
    await ask(cluster, 'CONSUMER_SEND_MSG_BACK', { group: name, offset, delayLevel });
  }
  if (feature === 'pop') {
    await new PopClient((request) => cluster.call(ADMIN, request)).pop({
      topic: name,
      consumerGroup: name,
      invisibleTime: 1000,
    });
  }
  if (feature === 'traced') {
    const trace = ['SubBefore', 1, '', name, 1, 'teama-traced-id', 0, `${name}-body`].join(
      '\u0001',
    );
    await send(cluster, protocol.TRACE_TOPIC, { KEYS: 'teama-traced-id' }, trace);
  }
  return fields['recallHandle'] ?? 'none';
}

/** A client that produces and consumes. It logs whose messages it is handed. */
async function joinGroup(
  cluster: ClosedCluster,
  groupName: string,
  topics: readonly string[] = [],
): Promise<void> {
  const client = new RemotingClient(cluster.runtimeOf(ADMIN), {
    onRequest: (command, connection) => {
      if (protocol.isOneway(command)) return;
      if (protocol.SIGNATURE in command.fields) throw new Error('A member has got a signature');
      cluster.plain.log.info(
        `${groupName} was handed ${/team./.exec(command.body.toString())?.[0]}`,
      );
      // What it says about itself cannot be read.
      const body = Buffer.from(command.body.length > 0 ? '{"consumeResult":"CR_SUCCESS"}' : '{');
      connection.send({ ...command, code: 0, flag: protocol.ANSWER_FLAG, body });
    },
  });
  const subscriptionDataSet = topics.map((topic) => ({ topic, subString: '*' }));
  const consumerDataSet = [
    {
      groupName,
      consumeType: 'CONSUME_PASSIVELY',
      messageModel: 'CLUSTERING',
      subscriptionDataSet,
    },
  ];
  const body = Buffer.from(
    JSON.stringify({
      clientID: [`host@${groupName}`, ...topics.keys()].join('-'),
      consumerDataSet,
      producerDataSet: [{ groupName }],
    }),
  );
  const beat = () => client.call(cluster.master, { code: brokerRequests.HEART_BEAT.code, body });
  cluster.plain.clock.every(30_000, () => void beat());
  await beat();
}

function recordsOf(store: MessageStore): protocol.DecodedRecord[] {
  return store.rawLog.fileStarts
    .flatMap((file) => [...store.rawLog.recordStarts(file)])
    .map((offset) => protocol.decodeRecord(store.findRecord(offset) as Buffer));
}

/** The queues that a record is in, or waits for. */
function targetsOf({ properties, topic }: protocol.DecodedRecord): string {
  const all = protocol.parseProperties(properties);
  // A lite topic belongs to its parent, whatever its own name is.
  const light = all.get(PROPERTY.INNER_MULTI_DISPATCH)?.replaceAll(/(%LMQ%\$[^$,]+)\$[^,]*/g, '$1');
  return [protocol.isSystemTopic(topic) ? all.get(PROPERTY.REAL_TOPIC) : topic, light].join();
}

/** With the record of the journal that has the team's encrypted password. */
function copiesOf(store: MessageStore, team: string, handles: ReadonlyMap<string, string>) {
  return recordsOf(store).flatMap(({ body, logOffset, queueId, queueOffset, storeHost, topic }) => {
    const mark = new RegExp(`${team}-\\w+(?=-body|.*~~~encrypted)`);
    const [group] = mark.exec(body.toString()) ?? [];
    if (group === undefined) return [];
    const id = protocol.offsetMessageId(storeHost, logOffset);
    return { topic, queueId, queueOffset, group, id, handle: handles.get(group) ?? 'none' };
  });
}

async function readTables(cluster: ClosedCluster): Promise<string[]> {
  const names = [
    'GET_ALL_TOPIC_CONFIG',
    'GET_ALL_SUBSCRIPTIONGROUP_CONFIG',
    'GET_ALL_CONSUMER_OFFSET',
    'AUTH_LIST_USER',
    'AUTH_LIST_ACL',
  ] as const;
  const answers = await Promise.all(names.map((name) => ask(cluster, name, {})));
  const [users, tables] = [answers.slice(3), answers.slice(0, 3)];
  // Entries whose keys name team B, with up to three levels of braces.
  const entry =
    /"(?:(?![^"]*teama)[^"]*teamb|[^"]*_teama-dead)[^"]*":\s*\{(?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*\}/g;
  return [
    ...users.map(({ body }) => body.toString()),
    ...tables.flatMap(({ body }) => body.toString().match(entry) ?? []),
  ];
}
