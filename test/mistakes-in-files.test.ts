/** What starts RocketMQ's server starts ours, unless that could lose data or leave it open. */
import { expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import { controllerSchema } from '../controller/mod.ts';
import { dashboardSchema } from '../dashboard/mod.ts';
import { nameServerSchema } from '../nameserver/mod.ts';
import { proxySchema } from '../proxy/mod.ts';
import {
  loadConfig,
  type Options,
  readTolerantly,
  type Schema,
  tlsOptions,
} from '../runtime/config/mod.ts';

const host = { name: 'm', address: '127.0.0.1', homeFolder: '/home', environment: {} };
const load = <T extends Options>(schema: Schema<T>, text: string) =>
  loadConfig(schema, { host, file: { name: 'file', text } });

test.each([
  ['enableIncrementalTopicCreation=true', {}],
  ['listenPrt=1', { listenPort: 10_911 }],
  ['brokerIP=10.0.0.1', { brokerId: 0 }],
  ['slave brokerId = 0', {}],
  ['aclEnabled=false', {}],
  ['aclEnable=false # later', {}],
  ['diskMaxUsedSpaceRatio=90%', { diskMaxUsedSpaceRatio: 75 }],
  ['flushDiskType=ASYNC_FLUSH # faster', { flushDiskType: 'SYNC_FLUSH' }],
  ['inSyncReplicas=1 # the master', { inSyncReplicas: 1 }],
  ['fileReservedTime=48 # hours', { fileReservedTime: 72 }],
  ['autoCreateTopicEnable=false # closed', { autoCreateTopicEnable: false }],
  ['autoCreateTopicEnable=yes', { autoCreateTopicEnable: false }],
  ['metricsExporterType=LOG', { metricsExporterType: 'DISABLE' }],
  ['brokerId is 0 for a master\nbrokerId=1', { brokerId: 1 }],
  ['myToken=hidden', {}],
  ['hidden12345==', {}],
  ['hidden # admin password', {}],
  ['hidden admin', {}],
  ['hidden:admin', {}],
  ['hidden user=admin', {}],
  ['storePathCheckpoint=/data/checkpoint', {}],
  ['hidden is the password', {}],
  ['secretKey：hidden x', {}],
  ['enableAuth="false";', {}],
  ['bindAddr=0.0.0.0', {}],
  ['flushType=ASYNC_FLUSH', {}],
  ['fileReservedHours=48', {}],
])('%j starts with a warning', (text, expected) => {
  const { config, notes } = load(brokerSchema, text);
  expect(config).toMatchObject(expected);
  expect(notes).toMatchObject([{ level: 'warn' }]);
  expect(JSON.stringify(notes)).not.toContain('hidden');
});

test.each([
  'authenticationEnabled=true # at last',
  'authenticationEnabled=',
  'authenticationEnable=yes',
  'enableAuth=true',
  'SSL_ENABLED=on',
  'aclEnable＝true',
  'export authenticationEnabled=true',
  'traceOn=trueaclEnable=true',
  '-Dtls.server.mode=enforcing',
  'rocketmq.broker.flush-disk-type=SYNC_FLUSH',
  'flushDiskType=SYNC_FLUSH # safe',
  'fileReservedTime=168 # a week',
  'fileReservedTime=7d',
  'allAckInSyncStateSet=true # all',
  'storePathRoot=/data',
  'storePath=/data',
  'storeRootDir=/data',
  'commitLogPath=/data',
  'flushType=SYNC_FLUSH',
  'fileReservedHours=720',
  'fileReservedDays=7',
  'role=SYNC_MASTER',
  'bindAddr=127.0.0.1',
  'fileReserveTime=24*30',
  'minInSyncReplica="2"',
  'brokerPermision=4;',
  'enableAuth="true"',
  'enableAuthentication=true;',
  'enableDLedgerCommitLog=true',
])('%j is refused, with the risk', (text) => {
  expect(() => load(brokerSchema, text)).toThrow(/could be (?:open|lost)/);
});

test.each([brokerSchema, nameServerSchema, controllerSchema, proxySchema])(
  'no $role passes over a key of security that lacks a letter',
  (schema) => {
    const others = ['authenticationEnabled', 'authorizationEnabled', 'bindAddress'];
    const typos = [...Object.keys(tlsOptions), ...others].flatMap((key) =>
      Array.from(key, (_, at) => key.slice(0, at) + key.slice(at + 1)),
    );
    expect(typos.filter((key) => readTolerantly(schema, key, '7').kind !== 'wrong')).toEqual([]);
  },
);

test('a proxy starts with unknown keys, but not with its authentication in a nested object', () => {
  const json = (more: object) => JSON.stringify({ namesrvAddr: 'a:1', ...more });
  const ofChart = json({ enableFlowControl: true, metricCollectorMode: 'proxy' });
  expect(load(proxySchema, ofChart).remarks).toHaveLength(1);
  expect(() => load(proxySchema, json({ more: { authenticationEnabled: true } }))).toThrow('open');
  expect(() => load(proxySchema, json({ auth: { enabled: true } }))).toThrow('open');
  expect(load(proxySchema, json({ auth: { enabled: false } })).remarks).toHaveLength(1);
});

test('a key that closes nothing says so, and no hint leads to it', () => {
  expect(load(brokerSchema, 'enableAcl=true').remarks.join()).toContain('broker is open');
  expect(() => load(brokerSchema, 'enableACL=true')).toThrow('of the broker (without');
});

test('what was not written for RocketMQ stays strict', () => {
  const sources = { host, assignments: ['listenPrt=1', 'word'] };
  expect(() => loadConfig(brokerSchema, sources)).toThrow('2 errors');
  expect(loadConfig(brokerSchema, { ...sources, isFromScript: true }).remarks).toHaveLength(2);
  expect(() => load(dashboardSchema, 'colour=red')).toThrow('no option');
});

test.each(['../conf/broker.conf', 'broker.cfg', 'broker.conf.prod', 'a.txt'])(
  'a script does not pass over %s without -c',
  (file) => {
    const sources = { host, assignments: [file], isFromScript: true };
    expect(() => loadConfig(brokerSchema, sources)).toThrow('is no setting');
  },
);

test('a value that is passed over does not count as given', () => {
  expect([...load(brokerSchema, 'managementPort=any').given]).toEqual([]);
});

test('the keys of jRaft name the group of controllers, and must be clear about it', () => {
  const group = 'controllerType=jRaft\njRaftInitConf=a:1,b:1\njRaftControllerRPCAddr=a:2, b:2\n';
  expect(load(controllerSchema, `${group}jRaftServerId=b:1`).config).toMatchObject({
    controllerDLegerPeers: 'n0-a:2;n1-b:2',
    controllerDLegerSelfId: 'n1',
  });
  expect(() => load(controllerSchema, `${group}jRaftServerId=c:1`)).toThrow('in jRaftInitConf');
  const both = `${group}jRaftServerId=a:1\ncontrollerDLegerPeers=n0-a:2`;
  expect(() => load(controllerSchema, both)).toThrow('different groups');
});

test('a warning names the key, or else its line', () => {
  const { remarks } = load(brokerSchema, 'colour = red\nhidden admin');
  expect(remarks.join()).toMatch(/^"colour".*file:2: "\*+"/);
});
