/** A name server, a broker and a proxy that have a certificate and check users and rules. */
import { Admin, DirectAdmin } from '../../client/mod.ts';
import type { UserInfo } from '../../protocol/bodies/mod.ts';
import type { ProcessCluster } from '../cluster/process-cluster.ts';
import { ADMIN, type ClusterSpec } from '../cluster/spec.ts';

export const PASSWORD = 'right-password';

export function closedSpec(mode: 'enforcing' | 'permissive'): ClusterSpec {
  // A message that is handed back comes again after a second.
  const group = { name: 'a', settings: ['messageDelayLevel=1s 1s 1s 1s'] };
  const settings = { all: [`tls.server.mode=${mode}`] };
  return { groups: [group], proxies: 1, security: 'users and TLS', settings };
}

export function remotingProxyOf(cluster: ProcessCluster): string {
  return `${cluster.server('proxy0').host.address}:8080`;
}

/** The lines of the audit logs about refused requests. */
export function refusalsOf({ servers }: ProcessCluster): string[] {
  const lines = servers.flatMap(({ log }) => log.text.split('\n'));
  return lines.filter((line) => line.includes('Refused a request'));
}

/**
 * Creates a topic and a Normal user with this name. The user has just the rules that
 * docs/guides/security.md names for sending, and for consuming in a group of that name.
 */
export async function addApplication(
  cluster: ProcessCluster,
  name: string,
  settings: UserInfo = { password: PASSWORD },
): Promise<void> {
  const broker = cluster.server('a0').address;
  const security = { credentials: ADMIN, tls: { trusted: cluster.authority.cert } };
  await using admin = Admin.start({ nameServers: cluster.nameServers, ...security });
  await admin.putTopic({ topic: name, broker, attributes: { 'message.type': 'NORMAL' } });
  // Consumers would find a new retry topic only after half a minute.
  await admin.putTopic({ topic: `%RETRY%${name}`, broker });
  const limits = { connectTimeoutMs: 30_000, callTimeoutMs: 30_000, connectionsMax: 1 };
  await using users = DirectAdmin.start({ ...limits, ...security });
  await users.createUser(broker, name, settings);
  const entries = [
    { resource: `Topic:${name}`, actions: ['Pub', 'Sub'], decision: 'Allow' },
    { resource: `Group:${name}`, actions: ['Sub'], decision: 'Allow' },
  ];
  await users.putRules(broker, name, [{ entries }]);
}
