/** A cluster that has the servers' user, but no authentication. */

import { expect, test } from 'vitest';
import {
  brokerRequests,
  type Credentials,
  controllerRequests,
  dledgerRequests,
  nameServerRequests,
  type RequestRow,
  responseCodes,
  roleCredentials,
} from '../protocol/mod.ts';
import { ADMIN, SERVERS } from './cluster/spec.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { REPLICA_HANDSHAKE, withClosedCluster } from './fakes/closed-cluster.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';

const { NO_PERMISSION, SUCCESS } = responseCodes;
const OPEN = ['authenticationEnabled=false', 'authorizationEnabled=false'];
const CONTROLLER = 'controller0:9878';
const ofNames = nameServerRequests;
const ofControllers = controllerRequests;

const serverRequests = (broker: string): readonly (readonly [string, readonly RequestRow[]])[] => [
  [
    NAME_SERVER,
    [
      ofNames.REGISTER_BROKER,
      ofNames.UNREGISTER_BROKER,
      ofNames.REGISTER_TOPIC_IN_NAMESRV,
      ofNames.BROKER_HEARTBEAT,
    ],
  ],
  [
    CONTROLLER,
    [
      ofControllers.BROKER_HEARTBEAT,
      ofControllers.CONTROLLER_ALTER_SYNC_STATE_SET,
      ofControllers.CONTROLLER_APPLY_BROKER_ID,
      ofControllers.CONTROLLER_REGISTER_BROKER,
      ofControllers.CONTROLLER_RAFT_MESSAGE,
    ],
  ],
  [
    broker,
    [
      brokerRequests.PREPARE_REPLICA,
      brokerRequests.EXCHANGE_BROKER_HA_INFO,
      brokerRequests.COPY_COMPACTED,
      brokerRequests.COPY_LOG_RECORD,
      brokerRequests.TAKE_SLAVE_PROGRESS,
    ],
  ],
  ['n0:40911', [dledgerRequests.DLEDGER_RAFT_MESSAGE]],
];

function setLogOnly(cluster: ClosedCluster, isOn: boolean, who?: Credentials) {
  const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
  return cluster.call(who, { code, body: Buffer.from(`accessLogOnly=${isOn}`) });
}

async function givesLog(cluster: ClosedCluster): Promise<boolean> {
  return (await cluster.answerTo(10_912, REPLICA_HANDSHAKE)).length > 0;
}

test('without users, only servers act as servers, and clients need no keys', () =>
  withClosedCluster({ all: OPEN }, async (cluster) => {
    const voters = await cluster.addDledgerGroup(OPEN);
    expect(voters.filter(({ role }) => role.isMaster)).toHaveLength(1);
    await cluster.users.createUser(cluster.master, 'made', { password: 'p', userType: 'Super' });
    const strangers = [
      undefined,
      ADMIN,
      { accessKey: 'made', secretKey: 'p' },
      roleCredentials(SERVERS, 'proxy'),
    ];
    for (const [address, rows] of serverRequests(cluster.master)) {
      for (const { code } of rows) {
        for (const who of strangers) {
          const answer = await cluster.call(who, { code }, address);
          expect(answer.code, `${code} at ${address}`).toBe(NO_PERMISSION);
        }
      }
    }
    expect(await givesLog(cluster)).toBe(false);

    const ofTools = [
      [NAME_SERVER, ofNames.GET_NAMESRV_CONFIG],
      [CONTROLLER, ofControllers.GET_CONTROLLER_CONFIG],
      [cluster.master, brokerRequests.GET_ALL_TOPIC_CONFIG],
    ] as const;
    for (const [address, { code }] of ofTools) {
      expect((await cluster.call(undefined, { code }, address)).code).toBe(SUCCESS);
    }
    expect((await cluster.send(undefined, 'orders')).code).toBe(SUCCESS);
    await cluster.sleep(2000);
    expect(cluster.isInSync).toBe(true);
    cluster.masterHost.kill();
    await cluster.sleep(4000);
    expect((await cluster.send(undefined, 'orders')).code).toBe(SUCCESS);
  }));

test('a broker does not follow a notice that no server has signed', () =>
  withClosedCluster({ all: OPEN }, async (cluster) => {
    const { masterHost } = cluster;
    const fields = {
      masterAddress: 'clients:10911',
      masterBrokerId: '9',
      masterEpoch: '9',
      syncStateSetEpoch: '9',
    };
    const body = Buffer.from('{"syncStateSet":[9],"syncStateSetEpoch":9}');
    const notice = { code: brokerRequests.NOTIFY_BROKER_ROLE_CHANGED.code, fields, body };
    const isMasterAfter = async (who?: Credentials) => {
      await cluster.call(who, notice);
      return cluster.brokerOn(masterHost)?.role.isMaster;
    };
    expect(await isMasterAfter()).toBe(true);
    expect(await isMasterAfter(SERVERS)).toBe(false);
  }));

test('accessLogOnly admits servers that do not sign yet, and a stranger cannot turn it on', () =>
  withClosedCluster({ all: [...OPEN, 'accessLogOnly=true'] }, async (cluster) => {
    const unsigned = ['brokerName=old', 'innerClientAuthenticationCredentials='];
    await cluster.startGroup('old', [...OPEN, ...unsigned]);
    const { code } = ofNames.GET_BROKER_CLUSTER_INFO;
    expect((await cluster.call(undefined, { code }, NAME_SERVER)).body.toString()).toContain('old');
    expect(await givesLog(cluster)).toBe(true);

    expect((await setLogOnly(cluster, false)).code).toBe(SUCCESS);
    expect((await setLogOnly(cluster, true)).code).toBe(NO_PERMISSION);
    expect(await givesLog(cluster)).toBe(false);
    const operator = roleCredentials(SERVERS, 'operator');
    expect((await setLogOnly(cluster, true, operator)).code).toBe(SUCCESS);

    const atNames = async (isOn: boolean, who?: Credentials) => {
      const body = Buffer.from(`accessLogOnly=${isOn}`);
      return (
        await cluster.call(who, { code: ofNames.UPDATE_NAMESRV_CONFIG.code, body }, NAME_SERVER)
      ).code;
    };
    expect(await atNames(false)).toBe(SUCCESS);
    expect(await atNames(true)).toBe(NO_PERMISSION);
    expect(await atNames(true, { ...operator, secretKey: 'guessed' })).not.toBe(SUCCESS);
    expect(await atNames(true, operator)).toBe(SUCCESS);
  }));
