/**
 * Owns the dashboard's own connection, which has all rights. The collector, the tenants and the
 * summaries use that connection but never expose it. A route or job gets a connection that acts for the
 * logged-in person (ADR 39).
 */
import { type Connection, connect, Surveyor } from '../admin/mod.ts';
import type { Credentials } from '../client/mod.ts';
import { secured } from '../network/remoting/mod.ts';
import { formatAddress, type Runtime } from '../runtime/mod.ts';
import { type DashboardConfig, tlsSettingsOf } from './config.ts';
import { personFieldOf } from './login/broker-rules.ts';
import { Person } from './login/person.ts';
import type { Call, CallOf } from './routes/route.ts';
import { Summaries } from './routes/summaries.ts';
import { Collector } from './state/collector.ts';
import { Managed } from './state/managed.ts';
import { liveMasters, withKnownBrokers } from './state/masters.ts';
import { PersonConnections } from './state/person-connections.ts';
import { SharedReads } from './state/shared-reads.ts';
import { Tenants } from './state/tenants.ts';

export interface ClusterAccess {
  readonly callOf: CallOf;
  close(): Promise<void>;
}

/** Resolves after the first survey of the cluster. Throws if a configured file is invalid. */
export async function openCluster(
  machine: Runtime,
  config: DashboardConfig,
  credentials: Credentials | undefined,
): Promise<ClusterAccess> {
  const runtime = secured(machine, tlsSettingsOf(config), credentials);
  const managed = new Managed(machine, config.managedPath);
  const own = connect(runtime, { nameServers: config.namesrvAddr.map(formatAddress) });
  const surveyor = new Surveyor(own, { controllers: config.controllerAddr.map(formatAddress) });
  const collector = await Collector.start(runtime, surveyor);
  const tenants = new Tenants(runtime, () => {
    const { topology } = collector;
    const brokerGroups = topology.brokerGroups.filter((one) => one.implementation !== 'java');
    return liveMasters(own, { ...topology, brokerGroups });
  });
  await tenants.refresh();
  collector.chartTenants(tenants);
  const connections = new PersonConnections(own, credentials);
  const shared = new SharedReads(runtime.clock);
  return {
    callOf: ({ name, grants: given }, audit) => {
      const grants = given.map((one) => ({
        ...one,
        ...tenants.reachOf(one.tenant),
      }));
      const person = new Person(name, grants, (retry) => collector.snapshot.ownersOf(retry));
      const forPerson = (one: Connection): Connection => ({
        ...withKnownBrokers(one, () => collector.topology),
        isVisible: (topicOrGroup) => person.may('viewer', topicOrGroup),
      });
      const connectionFor = (tenant?: string) =>
        forPerson(connections.of(personFieldOf(person, tenant)));
      const connection = connectionFor();
      const reads: Call['reads'] = {
        read: (key, keepMs, read) => shared.read([grants, key], keepMs, read, grants[0]?.tenant),
        forget: () => shared.forget(),
      };
      const summaries = new Summaries(person, connection, forPerson(own));
      return {
        audit,
        collector,
        config,
        connection,
        connectionFor,
        managed,
        person,
        reads,
        summaries,
        tenants,
      };
    },
    close: async () => {
      collector.stop();
      tenants.stop();
      await Promise.all([connections.close(), own[Symbol.asyncDispose]()]);
    },
  };
}
