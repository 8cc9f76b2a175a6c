import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { brokerSchema } from '../../../broker/mod.ts';
import { brokerProperties, keyTable, readManifest, readObject } from '../../../manifest/mod.ts';
import { brokerElsewhere, type Options } from '../../../runtime/config/mod.ts';
import { nodeDisk } from '../../../runtime/node/mod.ts';
import { Scratch } from '../../../test/processes/scratch.ts';
import { topologies } from '../../../test/processes/topologies.ts';
import { surveyMachine } from './files.ts';
import { manifestOf } from './manifest.ts';
import { GUIDE, reportOf, TOPOLOGIES } from './report.ts';
import { DATA_ELSEWHERE } from './settings.ts';
import { Survey } from './survey.ts';

type Files = Readonly<Record<string, string>>;

const forbidden = (): never => {
  throw new Error('The check must only read');
};

const disk: typeof nodeDisk = {
  ...nodeDisk,
  open: (path, mode) => (mode === 'read' ? nodeDisk.open(path, mode) : forbidden()),
  lock: forbidden,
  makeFolder: forbidden,
  remove: forbidden,
  rename: forbidden,
};

/** Checks the files `*.conf` and `*.yaml` among `files`. A manifest must be one that can run. */
function checked(files: Files, space = { totalBytes: 100, freeBytes: 100 }) {
  using scratch = new Scratch();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(`${scratch.path}/${name}`), { recursive: true });
    writeFileSync(`${scratch.path}/${name}`, text);
  }
  const host = { name: 'm', address: '127.0.0.1', homeFolder: scratch.path, environment: {} };
  const named = (form: RegExp) => Object.keys(files).filter((name) => form.test(name));
  const sources = { configFile: named(/^[^/]+\.(?:conf|json)$/), file: named(/\.yaml$/) };
  const machine = {
    disk: { ...disk, space: () => space },
    host: { ...host, workingFolder: scratch.path },
  };
  const survey = surveyMachine(new Survey(), sources, machine);
  const yaml = manifestOf(survey) ?? '';
  const report = reportOf(survey);
  const said = (verdict: string) =>
    report.findings.flatMap((one) => (one.verdict === verdict ? one.text : [])).join('\n');
  return { report, said, yaml, documents: requireRunnable(yaml) };
}

function requireRunnable(yaml: string) {
  const documents = [...parseAllDocuments(yaml)].map((one) => one.toJS());
  for (const one of documents) expect(readObject(one.kind, one)).toHaveProperty('manifest');
  const { brokerSets } = readManifest(JSON.stringify(documents[0]), { file: 'cluster.yaml' });
  for (const set of brokerSets.filter(({ spec }) => spec.tls.mode === 'Disabled')) {
    const controllers = set.spec.controllers === undefined ? [] : ['c:9878'];
    const properties = brokerProperties(set, { group: 'g', nameServers: ['n:9876'], controllers });
    expect([...keyTable(brokerSchema).refusals(properties)]).toEqual([]);
  }
  return documents;
}

const lines = (settings: object): string =>
  Object.entries(settings)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('');

const SHAPES: Readonly<Record<string, readonly [string, object]>> = {
  '2m-noslave': ['single broker', { groups: 3, replicas: 1, retentionHours: 48 }],
  '2m-2s-async': ['master and slaves', { groups: 2, replicas: 2, durability: 'Async' }],
  '2m-2s-sync': ['master and slaves', { groups: 2, replicas: 2, durability: 'Quorum' }],
  dledger: ['DLedger group', { groups: 1, replicas: 3, election: 'DLedger' }],
  controller: ['controller group', { groups: 1, replicas: 2, durability: 'Quorum' }],
  container: ['broker container', { groups: 2, replicas: 2, durability: 'Quorum' }],
};

test.each(topologies)('$name is recognised, and gets a manifest of its shape', (topology) => {
  const files = topology.servers.flatMap(({ script, settings, files: inner = {} }, at) => {
    const own = Object.entries(inner).map(([name, one]) => [`${at}/${name}`, lines(one)] as const);
    const paths = own.length > 0 && { brokerConfigPaths: own.map(([name]) => name).join(':') };
    return [[`${script}-${at}.conf`, lines({ ...settings, ...paths })], ...own];
  });
  const { report, said, documents } = checked(Object.fromEntries(files));
  const [name, set] = SHAPES[topology.name.split('/')[0] ?? ''] ?? [];
  expect(said('blocks')).toBe('');
  expect(report.groups).toMatchObject(
    Object.entries(topology.groups).map(([group, replicas]) => {
      return { name: group, topology: name, replicas };
    }),
  );
  expect(documents[0].spec.brokerSets).toMatchObject([set]);
});

test('each topology has its section in the guide', () => {
  const guide = readFileSync(new URL(`../../../${GUIDE}`, import.meta.url), 'utf8');
  const anchors = guide.toLowerCase().replaceAll(' ', '-').split('\n');
  for (const anchor of Object.values(TOPOLOGIES)) expect(anchors).toContain(`##-${anchor}`);
});

test('every refused key blocks, and every unsupported one differs or blocks', () => {
  const { refused, unsupported = {} } = brokerElsewhere;
  const keys = Object.keys({ ...refused, ...unsupported });
  const { said } = checked({ 'broker.conf': keys.map((key) => `${key}=other\n`).join('') });
  for (const key of Object.keys(refused)) expect(said('blocks')).toContain(`${key} is`);
  for (const key of Object.keys(unsupported)) {
    expect(said(key in DATA_ELSEWHERE ? 'blocks' : 'differs')).toContain(`${key} is`);
  }
});

test.each([
  'messageStorePlugIn=org.apache.rocketmq.tieredstore.TieredMessageStore',
  'popConsumerKVServiceEnable=true',
  'popConsumerKVServiceInit=true',
  'rocksdbCQDoubleWriteEnable=true',
])('%s blocks without a look at the store, which has data that Gantry does not read', (line) => {
  const off = line.replace('true', 'false').replace(/org.*/, '');
  expect(checked({ 'broker.conf': line }).said('blocks')).toMatch(/ is ".*Then remove this key$/);
  expect(checked({ 'broker.conf': off }).said('blocks')).toBe('');
});

test('a typo and a contradiction block; a key without meaning does not', () => {
  const { said } = checked({
    'a.conf': 'brokerRole=SLAVE\nflushDiskTyp=SYNC_FLUSH\nsendMessageThreadPoolNums=4',
  });
  expect(said('blocks')).toMatch(/did you mean "flushDiskType".*brokerId is 0/s);
  expect(said('works')).toBe('sendMessageThreadPoolNums has no meaning here, and is ignored');
});

test('a haListenPort that a DLedger neighbour uses blocks, because one of them would not start', () => {
  const blocks = (host: string, ...ports: number[]): string => {
    const dLegerPeers = `n0-a:40911;n1-${host}:40912;n2-c:40913`;
    const group = { brokerName: 'g', enableDLegerCommitLog: true, dLegerPeers };
    const files = ports.map((listenPort, at) => {
      return [`${at}.conf`, lines({ ...group, listenPort, dLegerSelfId: `n${at}` })];
    });
    return checked(Object.fromEntries(files)).said('blocks');
  };
  expect(blocks('a', 30_911, 30_912)).toContain('haListenPort of n0 of g is 30912, which n1 of g');
  expect(blocks('a', 30_914, 30_911)).toContain('haListenPort of n1 of g is 30912, which n0 of g');
  expect(blocks('a', 30_911, 30_921)).toBe('');
  expect(blocks('b', 30_911, 30_912)).toBe('');
});

test('members of one DLedger group with different names or file sizes block, because they would refuse each other', () => {
  const blocks = (host: string, other: Record<string, string | number>): string => {
    const dLegerPeers = `n0-${host}:40911;n1-${host}:40912;n2-${host}:40913`;
    const one = { brokerName: 'g', enableDLegerCommitLog: true, dLegerPeers, dLegerSelfId: 'n0' };
    return checked({ 'a.conf': lines(one), 'b.conf': lines({ ...one, ...other }) }).said('blocks');
  };
  const second = { dLegerSelfId: 'n1', listenPort: 20_911 };
  expect(blocks('a', second)).toBe('');
  expect(blocks('a', { ...second, brokerName: 'h' })).toContain('brokerName is h, but n0');
  expect(blocks('a', { ...second, mappedFileSizeCommitLog: 1 << 20 })).toContain('is 1048576, but');
  expect(blocks('127.0.0.1', { ...second, brokerName: 'h' })).toContain('brokerName is h');
  // Each machine has a whole group, with the same ports.
  expect(blocks('127.0.0.1', { brokerName: 'h', brokerIP1: '10.9.9.9' })).toBe('');
});

const ELECTED = 'enableControllerMode=true\ncontrollerAddr=c:9878';

test.each([
  ['inSyncReplicas=1', 'brokerRole=SYNC_MASTER'],
  ['minInSyncReplicas=1', ELECTED],
  ['allAckInSyncStateSet=false', ELECTED],
  ['cleanFileForciblyEnable=true', ''],
])('%s blocks if RocketMQ 5 has saved it, and not if a person has written it', (line, role) => {
  const blocks = (more: string) => checked({ 'broker.conf': `${role}\n${more}` }).said('blocks');
  const saved = 'haFlowControlEnable=false\nmaxHaTransferByteInSecond=104857600';
  expect(blocks(`${line}\n${saved}`)).toContain(`Remove ${line}`);
  expect([line, saved].map(blocks)).toEqual(['', '']);
});

test('a nearly full disk blocks, unless the file chooses to remove unread messages', () => {
  const blocks = (line: string, totalGiB: number, freeGiB: number): string => {
    const files = { 'broker.conf': line, 'store/commitlog/.keep': '' };
    const space = { totalBytes: totalGiB * 2 ** 30, freeBytes: freeGiB * 2 ** 30 };
    return checked(files, space).said('blocks');
  };
  expect(blocks('', 50, 9.5)).toMatch(/81 % full, limit is 80 %.*Enlarge the disk/);
  expect(blocks('cleanFileForciblyEnable=false', 50, 9.5)).toContain('81 % full');
  expect(blocks('cleanFileForciblyEnable=true', 50, 9.5)).toBe('');
  expect([blocks('', 50, 10), blocks('', 1000, 90)]).toEqual(['', '']);
});

test('an address server without a host blocks, because no client would find the broker', () => {
  const file = 'fetchNamesrvAddrByAddressServer=true\n';
  expect(checked({ 'broker.conf': file }).said('blocks')).toContain('set rmqAddressServerDomain');
  expect(checked({ 'broker.conf': `${file}rmqAddressServerDomain=lists` }).said('blocks')).toBe('');
});

test('a key that RocketMQ 4.9 saves under the name of its field does not block', () => {
  expect(checked({ 'broker.conf': 'isEnableBatchPush=false' }).said('blocks')).toBe('');
});

test('no flag of a broker makes a manifest that cannot run, or is dropped without a word', () => {
  const options: Options = brokerSchema.options;
  const flipped = Object.entries(options)
    .filter(([key, { type }]) => type === 'flag' && !/DLeger|ControllerMode|Standby/.test(key))
    .map(([key, { fallback }]) => [key, fallback !== true]);
  for (const totalReplicas of [1, 3]) {
    const settings = { ...Object.fromEntries(flipped), totalReplicas };
    const { documents, said } = checked({ 'broker.conf': lines(settings) });
    const [cluster] = documents;
    const told = JSON.stringify(cluster) + said('differs');
    const lost = flipped.map(([key]) => String(key)).filter((key) => !told.includes(key));
    // The fields `auth` and `durability` stand for these.
    expect(lost.filter((key) => !/^auth|^signAs|^allAck/.test(key))).toEqual([]);
    expect(cluster.spec.brokerSets[0].config).toMatchObject({ autoCreateTopicEnable: 'false' });
  }
});

test('what the manifest does not take over is named, for every role', () => {
  const { said, documents } = checked({
    'a.conf': 'brokerName=a\nbrokerPermission=4\nfileReservedTime=9999\nkeyOfSomeFork=1',
    'b.conf':
      'brokerName=a\nbrokerRole=SLAVE\nbrokerId=1\nslaveReadEnable=true\nstorePathRootDir=b',
    'names.conf': 'orderMessageEnable=true',
    'controller.conf': 'enableElectUncleanMaster=true',
    'proxy.json': '{"namesrvAddr":"n:1","maxDelayTimeMills":9000,"authenticationEnabled":true}',
    'store/config/topics.json': '{"topicConfigTable":{"t":{"order":true,"perm":6}}}',
    'b/config/topics.json': '{"topicConfigTable":{"t":{"order":true,"perm":4}}}',
    'store/config/subscriptionGroup.json': JSON.stringify({
      subscriptionGroupTable: { g: { groupName: 'g', consumeTimeoutMinute: 1 } },
      forbiddenTable: { g: { t: 4 } },
    }),
  });
  for (const form of [
    /from a: .*brokerPermission.*fileReservedTime.*slaveReadEnable/,
    /"keyOfSomeFork" is no option/,
    /from names.conf: orderMessageEnable$/m,
    /from controller.conf: enableElectUncleanMaster$/m,
    /from proxy.json: .*maxDelayTimeMills/,
    /from topic t: the other perm of some brokers, order$/m,
    /from group g: its ban on t, consumeTimeoutMinute$/m,
    /scanNotActiveBrokerInterval is 100, in RocketMQ 5000/,
    /enableBatchAck is true, in RocketMQ false/,
  ]) {
    expect(said('differs')).toMatch(form);
  }
  expect(documents[0].spec.auth).toEqual({ enabled: true });
});

test('an export of metrics by OTLP is taken over, and is no finding', () => {
  const settings = {
    metricsExporterType: 'OTLP_GRPC',
    metricsGrpcExporterTarget: 'collector:4317',
    metricGrpcExporterIntervalInMills: '10000',
    metricsInDelta: 'true',
  };
  const { report, documents } = checked({ 'broker.conf': lines(settings) });
  expect(JSON.stringify(report.findings)).not.toMatch(/metrics?[A-Z]/);
  expect(documents[0].spec.brokerSets[0].config).toMatchObject(settings);
});

test('a closed cluster stays closed, and no secret is repeated', () => {
  const { report, yaml, documents } = checked({
    'broker.conf': lines({
      authenticationEnabled: true,
      initAuthenticationUser: '{"username":"a","password":"hidden-1"}',
      innerClientAuthenticationCredentials: '{"accessKey":"a","secretKey":"hidden-2"}',
      'tls.server.mode': 'enforcing',
      'tls.server.keyPassword': 'hidden-3 #',
      socksProxyConfig: '{"0.0.0.0/0":{"password":"hidden-4"}}',
      metricsGrpcExporterHeader: 'key:hidden-5',
      'hidden-7 user': 'admin',
      'tls.client.keyPassword': 'hidden-6\\u12',
    }),
  });
  expect(JSON.stringify(report) + yaml).not.toContain('hidden');
  expect(documents[0].spec).toMatchObject({ auth: { enabled: true }, tls: { mode: 'Enforcing' } });
});

test('a store gives its topics and groups, and what is unsupported in it blocks', () => {
  const topicConfigTable = {
    TBW102: {},
    a: {},
    '%RETRY%shop': {},
    Orders: { readQueueNums: 4, writeQueueNums: 2, attributes: { 'message.type': 'FIFO' } },
    orders: { perm: 4, attributes: { 'cleanup.policy': 'ARCHIVE', colour: 'red' } },
    wide: { readQueueNums: 2000 },
  };
  const groupRetryPolicy = { type: 'CUSTOMIZED', customizedRetryPolicy: { next: [1500, 7.2e6] } };
  const attributes = { 'canary.messages': 'a = 1', 'canary.consumers': 'new' };
  const subscriptionGroupTable = {
    TOOLS_CONSUMER: { groupName: 'TOOLS_CONSUMER' },
    shop: { groupName: 'shop', retryMaxTimes: 3, groupRetryPolicy, attributes },
  };
  const { said, documents } = checked({
    'a.conf': 'brokerName=a',
    'b.conf': 'brokerName=b\nstorePathRootDir=b\nflushDiskType=ASYNC_FLUSH',
    'b/config/topics.json': '{"topicConfigTable":',
    'store/config/topics.json': JSON.stringify({ topicConfigTable }),
    'store/config/subscriptionGroup.json': JSON.stringify({ subscriptionGroupTable }),
    'store/consumequeue/CURRENT': '',
    'store/commitlog/00000000000000000000': 'short',
    'store/abort': '77',
  });
  expect(said('blocks')).toMatch(/ARCHIVE.*RocksDB.*has 5 bytes.*topics.json is damaged/s);
  expect(said('differs')).toMatch(/"colour" is unknown.*SIGTERM.*Topic wide is left out/s);
  expect(documents.slice(1).map(({ spec }) => spec)).toMatchObject([
    { topicName: 'Orders', messageType: 'FIFO', queues: { write: 2 }, brokerSets: ['main'] },
    { topicName: 'orders', permission: 'ReadOnly' },
    { groupName: 'shop', retry: { maxTimes: 3, delays: ['1s500ms', '7200s'] } },
  ]);
  expect(said('differs')).toContain('it has a canary');
  expect(documents[3].spec.canary).toEqual({ messages: 'a = 1', consumers: 'new', timeout: '30s' });
  expect(new Set(documents.map(({ metadata }) => metadata.name)).size).toBe(4);
});

const DLEDGER = 'enableDLegerCommitLog=true\ndLegerPeers=n0-a:1;n1-b:1;n2-c:1\ndLegerSelfId=n0';
const FIRST = '0'.repeat(20);

test.each([
  [DLEDGER, `dledger-n0/data/${FIRST}`, 'has 5 bytes, and mappedFileSizeCommitLog is'],
  [`${DLEDGER}\nmappedFileSizeCommitLog=4096`, `dledger-n1/data/${FIRST}`, 'dLegerSelfId is "n0"'],
  ['brokerName=a', `dledger-n0/data/${FIRST}`, 'it has a DLedger commit log'],
  ['brokerName=a', `consumequeue/orders/0/${FIRST}`, 'and mappedFileSizeConsumeQueue is'],
  ['maxIndexNum=4000\nbrokerName=a', 'index/20260101000000000', 'maxIndexNum is 20080040'],
])('a store that its broker would refuse blocks: %#', (settings, file, reason) => {
  const { said } = checked({ 'broker.conf': settings, [`store/${file}`]: 'short' });
  expect(said('blocks')).toContain(reason);
  expect(said('works')).not.toContain('this store');
});

test.each([
  ['storePathCommitLog=/elsewhere', 'no log in /elsewhere. Mount that disk'],
  [DLEDGER, 'correct storePathDLedgerCommitLog'],
])('a store whose log is not where the file says blocks: %#', (settings, reason) => {
  const files = { 'store/checkpoint': '', [`store/consumequeue/orders/0/${FIRST}`]: '' };
  expect(checked({ 'broker.conf': settings, ...files }).said('blocks')).toContain(reason);
});

test.each([
  [{ 'broker.conf': 'authenticationEnabled=true' }, 'user export'],
  [{ 'broker.conf': '', 'store/config/users/CURRENT': '' }, 'user export'],
  [{ 'broker.conf': '', 'names.conf': 'enableControllerInNamesrv=true' }, 'after all brokers'],
  [{ 'broker.conf': DLEDGER }, 'must also reach the ports 10911 and 10912'],
  [{ 'broker.conf': '' }, 'controllerHeartBeatTimeoutMills is 1200, in RocketMQ 10000'],
])('what a plain restart would miss differs: %j', (files, text) => {
  expect(checked(files).said('differs')).toContain(text);
});

test("the resources of Apache's operator become one cluster", () => {
  const resource = (kind: string, spec: object) => {
    return { apiVersion: 'rocketmq.apache.org/v1alpha1', kind, metadata: { name: 'shop' }, spec };
  };
  const pod = { resources: { limits: { memory: '4Gi' } } };
  const claim = { storageClassName: 'fast', resources: { requests: { storage: '8Gi' } } };
  const items = [
    resource('NameService', { size: 3 }),
    resource('Controller', { size: 3 }),
    resource('Console', {}),
    resource('Broker', {
      ...pod,
      size: 2,
      replicaPerGroup: 2,
      clusterMode: 'CONTROLLER',
      env: [{ name: 'PASSWORD', value: 'hidden' }],
      storageMode: 'StorageClass',
      volumeClaimTemplates: [{ spec: claim }],
      volumes: [{ configMap: { name: 'common' } }],
    }),
  ];
  const data = { 'broker-common.conf': 'flushDiskType=SYNC_FLUSH\ndeleteWhen=02' };
  const { said, yaml, documents } = checked({
    'list.yaml': JSON.stringify({ kind: 'List', items }),
    'map.yaml': JSON.stringify({ kind: 'ConfigMap', metadata: { name: 'common' }, data }),
  });
  const storage = { size: '8Gi', storageClassName: 'fast' };
  expect(documents[0].spec).toMatchObject({
    nameServer: { replicas: 3 },
    controller: { replicas: 3 },
    brokerSets: [
      { groups: 2, replicas: 3, flush: 'Sync', storage, pod, config: { deleteWhen: '02' } },
    ],
  });
  expect(said('differs')).toMatch(/no such kind.*not in the manifest: env/s);
  expect(yaml).not.toContain('hidden');
});

test('a claim keeps the storage class of its annotation, and what is dropped is named', () => {
  const annotations = { 'volume.beta.kubernetes.io/storage-class': 'quick', backup: 'daily' };
  const claim = { accessModes: ['ReadWriteOnce'], selector: { matchLabels: { disk: 'a' } } };
  const volumeClaimTemplates = [{ metadata: { name: 'data', annotations }, spec: claim }, {}];
  const broker = {
    apiVersion: 'rocketmq.apache.org/v1alpha1',
    kind: 'Broker',
    metadata: { name: 'shop', labels: { team: 'a' } },
    spec: { size: 1, storageMode: 'StorageClass', volumeClaimTemplates },
  };
  const { said, documents } = checked({ 'broker.yaml': `\uFEFF${JSON.stringify(broker)}` });
  expect(documents[0].spec.brokerSets[0].storage).toEqual({ storageClassName: 'quick' });
  expect(said('differs')).toContain(
    'not in the manifest: volumeClaimTemplates[0].metadata.annotations.backup, volumeClaimTemplates[0].spec.selector.matchLabels.disk, volumeClaimTemplates[1], metadata.labels',
  );
});

test('bad input gets advice', () => {
  expect(() => checked({ 'x.conf': 'listenPort=1' })).toThrow('which server reads x.conf');
  expect(() => checked({ 'x.yaml': 'kind: Pod' })).toThrow('expected a Broker');
  const nameless = 'apiVersion: rocketmq.apache.org/v1alpha1\nkind: Broker';
  expect(() => checked({ 'x.yaml': nameless })).toThrow('has no metadata.name');
  expect(() => checked({ 'x.yaml': 'a: [hidden' })).toThrow(/^Cannot read x.yaml:1: [^\n]*$/);
});

test.each(['broker.conf', 'tls.conf'])(
  'TLS settings in %s that protect more here are named',
  (name) => {
    const trust = 'tls.server.trustCertPath=/ca.pem\ntls.client.trustCertPath=/ca.pem';
    const said = (more: string) =>
      checked({ 'a-broker.conf': '', [name]: `${trust}\n${more}` })
        .said('differs')
        .match(/(?<=imply )[\w.=]+/g);
    expect(said('tls.server.need.client.auth=require')).toEqual([
      'tls.server.mode=enforcing',
      'tls.server.authClient=true',
      'tls.client.authServer=true',
    ]);
    expect(said('tls.server.authClient=false\ntls.client.authServer=true')).toBeNull();
  },
);
