import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseProperties } from '../../runtime/config/mod.ts';
import { readManifest } from '../reading/manifest-file.ts';
import { brokerProperties } from './broker-conf.ts';
import { controllerProperties } from './controller-conf.ts';
import { nameServerProperties } from './namesrv-conf.ts';
import { formatRoleFile } from './role-file.ts';

const key = fc.stringMatching(/^[a-zA-Z][a-zA-Z0-9]{0,20}$/);

test('a role reads from its file what was rendered, whatever the values', async () => {
  await fc.assert(
    fc.property(fc.dictionary(key, fc.string()), (properties) => {
      const { entries, malformed } = parseProperties(formatRoleFile(properties));
      expect(malformed).toEqual([]);
      expect(Object.fromEntries(entries.map(({ key: name, value }) => [name, value]))).toEqual({
        ...properties,
      });
    }),
  );
});

test('the order in which options were written makes no difference', async () => {
  await fc.assert(
    fc.property(fc.dictionary(key, fc.string()), (properties) => {
      const reversed = Object.fromEntries(Object.entries(properties).reverse());
      expect(formatRoleFile(reversed)).toBe(formatRoleFile(properties));
    }),
  );
});

describe('what the fields mean to a role', () => {
  const { brokerSets, nameServers } = readManifest(
    `apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: orders }
spec:
  nameServer: { config: { enableTopicList: "false" } }
  brokerSets:
    - { name: hot, replicas: 1, retentionHours: 5, config: { maxMessageSize: "1" } }
`,
    { file: 'it.yaml' },
  );

  test('of a broker', () => {
    const [set] = brokerSets;
    const facts = { group: 'orders-hot-0', nameServers: ['a:1', 'b:2'] };
    expect(set && brokerProperties(set, facts)).toEqual({
      autoCreateTopicEnable: 'false',
      maxMessageSize: '1',
      signAsRole: 'true',
      serverUserPath: '/etc/gantry-server-user',
      brokerClusterName: 'orders',
      brokerName: 'orders-hot-0',
      namesrvAddr: 'a:1;b:2',
      storePathRootDir: '/var/lib/gantry/store',
      flushDiskType: 'SYNC_FLUSH',
      fileReservedTime: '5',
      diskMaxUsedSpaceRatio: '75',
      diskSpaceCleanForciblyRatio: '85',
      diskSpaceWarningLevelRatio: '90',
    });
  });

  const SEPARATE = 'kind: BrokerSet\nspec:\n  nameServers: { addresses: ["ns:9876"] }';
  const CLUSTER = 'kind: RocketMQCluster\nspec:\n  brokerSets:\n  - name: main';

  test.each([
    [SEPARATE, undefined],
    [`${SEPARATE}\n  auth: { logOnly: true }`, undefined],
    [`${SEPARATE}\n  auth: { enabled: false }`, 'false'],
    [CLUSTER, undefined],
    [`${CLUSTER}\n  auth: { enabled: false }`, 'false'],
    [`${CLUSTER}\n    auth: { logOnly: true }\n  auth: { enabled: false }`, 'false'],
  ])('opens a store with users only if a person has written that: %j', (text, value) => {
    const head = 'apiVersion: gantrymq.io/v1\nmetadata: { name: it }';
    const files = readManifest(`${head}\n${text}`, { file: 'it.yaml' }).brokerSets.map((set) =>
      brokerProperties(set, { group: 'g', nameServers: [] }),
    );
    expect(files.map((file) => file['authenticationEnabled'])).toEqual([value]);
  });

  test.each([
    ['0.3.0', '{}'],
    ['0.4.0', undefined],
  ])('of an open broker of %s with an initial user', (version, credentials) => {
    const config = { initAuthenticationUser: '{"username":"admin","password":"secret"}' };
    const auth = { enabled: false, logOnly: false };
    const [file] = brokerSets.map((set) => {
      const spec = { ...set.spec, auth, config, version };
      return brokerProperties({ ...set, spec }, { group: 'g', nameServers: [] });
    });
    expect(file?.['innerClientAuthenticationCredentials']).toBe(credentials);
  });

  test.each([
    ['Async', 'false', '1'],
    ['Quorum', 'true', '3'],
    ['All', 'true', '4'],
  ])('of a broker that is one of four, with durability %s', (durability, all, least) => {
    const [replicated] = readManifest(
      `apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: orders }
spec: { brokerSets: [{ name: hot, replicas: 4, durability: ${durability} }] }
`,
      { file: 'it.yaml' },
    ).brokerSets;
    const facts = { group: 'orders-hot-0', nameServers: ['a:1'], controllers: ['c:1', 'd:1'] };
    expect(replicated && brokerProperties(replicated, facts)).toMatchObject({
      enableControllerMode: 'true',
      controllerAddr: 'c:1;d:1',
      allAckInSyncStateSet: all,
      minInSyncReplicas: least,
      totalReplicas: '4',
      flushDiskType: 'ASYNC_FLUSH',
    });
  });

  test('of a controller', () => {
    const [controller] = readManifest(
      `apiVersion: gantrymq.io/v1alpha1
kind: Controller
metadata: { name: orders }
spec: { config: { electionMs: "900" } }
`,
      { file: 'it.yaml' },
    ).controllers;
    expect(controller && controllerProperties(controller, ['a:1', 'b:1', 'c:1'])).toEqual({
      electionMs: '900',
      controllerDLegerGroup: 'orders',
      controllerDLegerPeers: 'n0-a:1;n1-b:1;n2-c:1',
      controllerStorePath: '/var/lib/gantry/controller',
    });
  });

  test('of a name server', () => {
    const [one] = nameServers;
    expect(one && nameServerProperties(one.spec)).toEqual({
      enableTopicList: 'false',
      kvConfigPath: '/var/lib/gantry/kvConfig.json',
      signAsRole: 'true',
      serverUserPath: '/etc/gantry-server-user',
    });
  });
});
