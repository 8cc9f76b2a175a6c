/** The ways in which a group gets its master, one row each. */

import type { Broker } from '../../../broker/mod.ts';
import type { BrokerGroup } from '../../../controller/mod.ts';
import type { Outgoing } from '../../../network/remoting/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import type { Host } from '../host.ts';
import type { Simulation } from '../simulation.ts';

export const replicatedModes = ['configured', 'controllers', 'dledger'] as const;
export const modeNames = ['single', ...replicatedModes] as const;
export type ModeName = (typeof modeNames)[number];

/** The modes in which a feature or a fault exists, and why it does not in the others. */
export interface Limit {
  readonly modes: readonly ModeName[];
  readonly reason: string;
}

export function existsIn(mode: ModeName, { only }: { readonly only?: Limit }): boolean {
  return only?.modes.includes(mode) ?? true;
}

/** A running slave learns of another master when it next registers. */
const REGISTRATION_MS = 30_000;

/** What a mode uses of a `Cluster`. */
interface Group {
  readonly simulation: Simulation;
  readonly machines: readonly Host[];
  readonly brokers: readonly Host[];
  readonly controllers: readonly Host[];
  readonly size: number;
  readonly members: number;
  readonly master: Host;
  readonly state: BrokerGroup | undefined;
  configuredMaster: Host;
  hasHost(name: string): boolean;
  brokerOn(host: Host): Broker | undefined;
  idOf(host: Host): number;
  termOf(host: Host): number;
  endOf(host: Host): number;
  ask(host: Host, request: Outgoing): Promise<boolean>;
  stop(host: Host): Promise<void>;
  skip(durationMs: number): Promise<void>;
  endFaults(): void;
  heal(): Promise<void>;
  require(what: string, isMet: () => boolean | Promise<boolean>): Promise<void>;
}

interface Mode {
  /** Otherwise a broker is the master from its start. */
  readonly hasElections: boolean;
  readonly settingsOf: (cluster: Group, host: Host) => string[];
  readonly findMaster: (cluster: Group) => Host | undefined;
  /** Whether every broker could take over. `end` was that of the master's log a moment ago. */
  readonly areInSync: (cluster: Group, end: number) => boolean;
  readonly handOver: (cluster: Group, successor: Host) => Promise<void>;
}

export const modes: Readonly<Record<ModeName, Mode>> = {
  single: {
    hasElections: false,
    settingsOf: () => [],
    findMaster: (cluster) => cluster.configuredMaster,
    areInSync: () => true,
    handOver: () => Promise.reject(new Error('Cannot hand over: the group has one broker')),
  },

  configured: {
    hasElections: false,
    settingsOf: ({ configuredMaster, machines }, host) => [
      'namesrvAddr=names:9876',
      'totalReplicas=3',
      ...(host === configuredMaster
        ? ['brokerRole=SYNC_MASTER']
        : ['brokerRole=SLAVE', `brokerId=${machines.indexOf(host) + 1}`]),
    ],
    findMaster: (cluster) => cluster.configuredMaster,
    areInSync: (cluster, end) => cluster.brokers.every((host) => cluster.endOf(host) >= end),
    async handOver(cluster, successor) {
      await stopClients(cluster, [successor]);
      await cluster.stop(cluster.master);
      await cluster.simulation.run(200);
      await promote(cluster, successor);
    },
  },

  controllers: {
    hasElections: true,
    settingsOf: ({ controllers }) => [
      'enableControllerMode=true',
      `controllerAddr=${controllers.map(({ name }) => `${name}:9878`).join(';')}`,
    ],
    findMaster: (cluster) =>
      cluster.brokers.find((host) => cluster.idOf(host) === cluster.state?.masterId),
    areInSync(cluster) {
      const { brokers, size, state } = cluster;
      const ids = new Set(brokers.map((host) => cluster.idOf(host)));
      const members = state?.syncStateSet ?? [];
      return ids.size === size && members.length === size && members.every((id) => ids.has(id));
    },
    handOver: askForHandOver,
  },

  dledger: {
    hasElections: true,
    settingsOf({ machines, members }, host) {
      const peers = machines.slice(0, members).map(({ name }, at) => `n${at}-${name}:40911`);
      return [
        'enableDLegerCommitLog=true',
        `dLegerPeers=${peers.join(';')}`,
        `dLegerSelfId=n${machines.indexOf(host)}`,
      ];
    },
    findMaster: (cluster) =>
      cluster.brokers
        .filter((host) => cluster.brokerOn(host)?.role.isMaster)
        .toSorted((one, other) => cluster.termOf(other) - cluster.termOf(one))[0],
    areInSync: (cluster, end) =>
      cluster.brokers.every((host) => {
        const isOfTerm = cluster.termOf(host) === cluster.termOf(cluster.master);
        return isOfTerm && (cluster.brokerOn(host)?.store.confirmOffset ?? 0) >= end;
      }),
    handOver: askForHandOver,
  },
};

/** Consumers of a configured master read what no slave has yet, so a failover by hand stops them. */
export async function stopClients(cluster: Group, slaves: readonly Host[]): Promise<void> {
  const end = cluster.endOf(cluster.master);
  for (const name of ['clients', 'applications', 'proxy']) {
    if (cluster.hasHost(name)) cluster.simulation.network.partition(name, cluster.master.name);
  }
  const isCopied = (): boolean => slaves.some((host) => cluster.endOf(host) >= end);
  await cluster.require('a slave has what clients have seen', isCopied);
}

/** Makes a slave the configured master. The former one must be down. */
export async function promote(cluster: Group, slave: Host): Promise<void> {
  await cluster.stop(slave);
  cluster.configuredMaster = slave;
  // No broker can know whether the person has chosen a slave with the whole log.
  slave.mayHaveLostData = true;
  cluster.endFaults();
  await cluster.simulation.run(500);
  await cluster.skip(REGISTRATION_MS);
  await cluster.heal();
}

async function askForHandOver(cluster: Group, successor: Host): Promise<void> {
  const fields = { brokerId: String(cluster.idOf(successor)) };
  const request = { code: brokerRequests.HAND_OVER.code, fields };
  await cluster.require(`${successor.name} takes over`, async () => {
    if (cluster.master !== successor) await cluster.ask(cluster.master, request);
    return cluster.master === successor;
  });
}
