/** A well-formed request for each row of the tables of requests, and the servers that take it. */

import type { Outgoing } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  containerRequests,
  controllerRequests,
  dledgerRequests,
  nameServerRequests,
  type RequestRow,
} from '../../protocol/mod.ts';
import { bodySamples } from '../fakes/body-samples.ts';
import { type ClosedCluster } from '../fakes/closed-cluster.ts';
import { NAME_SERVER } from '../simulation/clusters/specs.ts';
import { BODIES, type Decisions, FIELDS } from '../teams/places.ts';
import { encodeRemoting, isForTeams, ownRequest, remotingTemplate } from '../teams/requests.ts';
import type { Application } from '../teams/team.ts';

const TABLES = {
  broker: brokerRequests,
  proxy: { ...nameServerRequests, ...brokerRequests },
  nameserver: nameServerRequests,
  controller: controllerRequests,
  container: containerRequests,
  dledger: dledgerRequests,
};

export interface Served {
  readonly server: keyof typeof TABLES;
  readonly name: string;
  readonly row: RequestRow;
}

export const SERVED: readonly Served[] = (Object.keys(TABLES) as Served['server'][]).flatMap(
  (server) =>
    Object.entries<RequestRow>(TABLES[server])
      .filter(([, { servedBy }]) => servedBy.includes(server))
      .map(([name, row]) => ({ server, name, row })),
);

/** Of the requests that need a right on the cluster. They name a broker group that does not exist. */
const CLUSTER_FIELDS: Decisions = {
  brokerName: 'other',
  clusterName: 'OtherCluster',
  brokerAddr: 'other:10911',
  brokerAddress: 'other:10911',
  bodyCrc32: 0,
  username: 'guest',
  subject: 'User:guest',
};

const sample = (name: string): string => bodySamples.find(([one]) => one === name)?.[2] as string;
const USER = '{"username":"guest","password":"guest-password","userType":"Normal"}';
const ACL = sample('aclInfo').replace(/User:\w+/, 'User:guest');

const CLUSTER_BODIES: Readonly<Record<string, string>> = {
  AUTH_CREATE_USER: USER,
  AUTH_UPDATE_USER: USER,
  AUTH_CREATE_ACL: ACL,
  AUTH_UPDATE_ACL: ACL,
  REGISTER_BROKER: sample('registration'),
  QUERY_DATA_VERSION: sample('dataVersion'),
  REGISTER_TOPIC_IN_NAMESRV: sample('topicRouteData'),
  CONTROLLER_ALTER_SYNC_STATE_SET: sample('syncStateSet'),
  CONTROLLER_GET_SYNC_STATE_DATA: '["group"]',
  NOTIFY_BROKER_ROLE_CHANGED: sample('syncStateSet'),
  TAKE_SLAVE_PROGRESS: sample('slaveProgress'),
  UPDATE_BROKER_CONFIG: 'traceOn=false',
  UPDATE_COLD_DATA_FLOW_CTR_CONFIG: 'readers=1000',
};

export function addressOf(
  cluster: ClosedCluster,
  server: Served['server'],
  leader: string,
): string {
  if (server === 'broker') return cluster.master;
  const others = { proxy: 'proxy0:8080', nameserver: NAME_SERVER, container: 'container:10811' };
  return { ...others, controller: leader, dledger: 'n0:40911' }[server];
}

/** The address of the controller that takes changes. */
export async function findLeader(cluster: ClosedCluster): Promise<string> {
  const { code } = controllerRequests.CONTROLLER_GET_METADATA_INFO;
  const { fields } = await cluster.call(undefined, { code }, 'controller0:9878');
  return fields['controllerLeaderAddress'] ?? '';
}

export function usualRequest(
  { server, name, row }: Served,
  { body, feature, own }: Pick<Application, 'body' | 'feature' | 'own'>,
): Outgoing {
  if ((server === 'broker' || server === 'proxy') && isForTeams(name, row)) {
    const values = ownRequest(remotingTemplate(name, row), own);
    const request = encodeRemoting(row, values, body, feature.properties?.(own) ?? {});
    const codec = BODIES[name]?.[0] as
      | { decode(body: unknown): never; encode(value: never): Buffer }
      | undefined;
    // Encoded again, a body has all its members.
    return { ...request, body: codec?.encode(codec.decode(request.body)) ?? request.body };
  }
  const known = { ...ownRequest(FIELDS, own), ...CLUSTER_FIELDS } as Record<
    string,
    string | number
  >;
  const fields = row.request.rows.map(
    ({ key, name: field }) => [key, String(known[field] ?? 1)] as const,
  );
  return {
    code: row.code,
    fields: Object.fromEntries(fields),
    body: Buffer.from(CLUSTER_BODIES[name] ?? ''),
  };
}
