import { describe, expect, test } from 'vitest';
import { loadConfig } from '../runtime/config/mod.ts';
import { brokerSchema } from './config.ts';

const host = { name: 'box', address: '10.1.2.3', homeFolder: '/home/mq', environment: {} };
const load = (...assignments: string[]) => loadConfig(brokerSchema, { host, assignments }).config;

describe('brokerIP1', () => {
  test.each([
    '10.0.0.5',
    '255.255.255.255',
    'localhost',
    'broker-a-0.broker-a.shop.svc',
    'broker-a-0.broker-a.shop.svc.cluster.local.',
    'my_broker',
    '7d.example',
    '2001:db8::2',
  ])('may be %s', (name) => {
    expect(load(`brokerIP1=${name}`).brokerIP1).toBe(name);
  });

  test.each(['', '10.0.0', '10.0.0.256', '1.2.3.4.5', 'a b', 'a..b', '-a', 'a:10911', 'a,b'])(
    'may not be "%s"',
    (name) => {
      expect(() => load(`brokerIP1=${name}`)).toThrow('an address or a host name');
    },
  );
});

test.each([
  [[], '10.1.2.3'],
  [['bindAddress=0.0.0.0'], '10.1.2.3'],
  [['bindAddress=127.0.0.1'], '127.0.0.1'],
  [['bindAddress=127.0.0.1', 'brokerIP1=[2001:db8::2]'], '2001:db8::2'],
])('with %j clients are told to connect to %s', (assignments, address) => {
  expect(load(...assignments).brokerIP1).toBe(address);
});

describe('NAMESRV_ADDR', () => {
  const loadIn = (value: string, ...assignments: string[]) =>
    loadConfig(brokerSchema, {
      host: { ...host, environment: { NAMESRV_ADDR: value } },
      assignments,
    }).config.namesrvAddr;
  const [a, b] = [
    { host: 'a', port: 9876 },
    { host: 'b', port: 9877 },
  ];

  test.each(['a:9876;b:9877', 'a:9876,b:9877', 'a:9876 b:9877', 'a:9876; b:9877;\n'])(
    '"%s" is two name servers',
    (value) => {
      expect(loadIn(value)).toEqual([a, b]);
    },
  );

  test.each(['a', 'a:9876;b', 'http://a:9876', 'a:0'])('"%s" is refused by its name', (value) => {
    expect(() => loadIn(value)).toThrow(
      `environment NAMESRV_ADDR: namesrvAddr is "${value}", expected addresses as host:port`,
    );
  });

  test('is not checked if it is not used', () => {
    expect(loadIn('a', 'namesrvAddr=b:9877')).toEqual([b]);
    expect(loadIn(' ')).toEqual([]);
  });
});

test('a slave needs an id of its own, and an unknown role is refused', () => {
  expect(() => load('brokerRole=SLAVE')).toThrow('brokerId is 0, which is the master');
  expect(load('brokerRole=SLAVE', 'brokerId=1').brokerId).toBe(1);
  expect(() => load('brokerRole=MASTER')).toThrow('brokerRole is "MASTER", expected one of');
});

test.each([
  [['brokerIP1=10.0.0.5'], '10.0.0.5'],
  [['brokerIP1=2001:db8::2', 'bindAddress=10.0.0.7'], '2001:db8::2'],
  [['brokerIP1=broker-a.shop', 'bindAddress=10.0.0.7'], '10.0.0.7'],
  [['brokerIP1=broker-a.shop'], '10.1.2.3'],
  [['brokerIP1=broker-a.shop', 'bindAddress=::'], '10.1.2.3'],
  [['storeHostAddress=10.9.9.9'], '10.9.9.9'],
])('with %j messages are stored with an address, %s', (assignments, address) => {
  expect(load(...assignments).storeHostAddress).toBe(address);
});

test.each([
  ['skipPreOnline', 'yes', 'expected true or false'],
  ['enableSlaveActingMaster', '', 'expected true or false'],
  ['enableAutoInSyncReplicas', 'true # while a slave is down', 'expected true or false'],
  ['totalReplicas', '2 # master and slave', 'expected a whole number'],
  ['fetchNamesrvAddrInterval', '5s', 'expected a whole number'],
  ['rmqAddressServerDomain', 'http://lists', 'expected host or host:port'],
  ['metricsGrpcExporterTarget', 'dns:///collector:4317', 'expected http://host:port'],
] as const)('%s=%s is ignored in a file, and refused as an argument', (key, raw, remark) => {
  const text = `${key}=${raw}`;
  const { config, remarks } = loadConfig(brokerSchema, { host, file: { name: 'it.conf', text } });
  expect(config[key]).toBe(load()[key]);
  expect(remarks).toEqual([expect.stringContaining(remark)]);
  expect(() => load(text)).toThrow(remark);
});

test('the members of a DLedger group are checked only in that mode', () => {
  const members = ['dLegerPeers=0-a:1,1-b:1', 'dLegerSelfId=0', 'preferredLeaderId=none'];
  expect(load(...members).enableDLegerCommitLog).toBe(false);
  expect(() => load(...members, 'enableDLegerCommitLog=true')).toThrow('with ids such as n0');
});

test('a path loses its last slashes, also after a long run of others', () => {
  const long = `${'/'.repeat(1_000_000)}store`;
  const paths = [`${long}//`, '///'].map(
    (path) => load(`storePathRootDir=${path}`).storePathRootDir,
  );
  expect(paths).toEqual([long, '/']);
});
