/** Group `a`, a configured master with a slave; group `b`, a single master; and their name server. */
import type { Broker } from '../../broker/mod.ts';
import { isExpected } from '../faults/expected-exits.ts';
import type { Host } from '../host.ts';
import { Simulation } from '../simulation.ts';
import { brokerProgram, nameServerProgram, SMALL_FILES } from './servers.ts';

export const MASTER = 'master:10911';
export const SLAVE = 'slave:10911';
export const OTHER = 'other:10911';
export const NAMES = 'names:9876';

export const ACTING = ['enableSlaveActingMaster=true', 'enableRemoteEscape=true'];
/** As in the files for containers that come with RocketMQ. */
export const AUTO_SYNC = ['totalReplicas=2', 'inSyncReplicas=2', 'enableAutoInSyncReplicas=true'];

export interface PairSettings {
  /** For the master and its slave. */
  readonly both?: readonly string[];
  readonly master?: readonly string[];
  readonly other?: readonly string[];
  readonly names?: readonly string[];
}

const common = [
  `namesrvAddr=${NAMES}`,
  ...SMALL_FILES,
  'transactionTimeOut=1000',
  'transactionCheckInterval=1000',
  'transactionCheckMax=1000',
];

export class ActingPair {
  readonly simulation: Simulation;
  readonly names: Host;
  readonly master: Host;
  readonly slave: Host;
  readonly other: Host;
  /** The last process of each host. */
  readonly brokers = new Map<Host, Broker>();

  constructor(seed: number, { both = [], master = [], other = [], names = [] }: PairSettings) {
    this.simulation = new Simulation(seed, { eventsATurn: 64 });
    const host = (name: string): Host => this.simulation.host(name, { mayDieOf: isExpected });
    this.names = host('names');
    this.master = host('master');
    this.slave = host('slave');
    this.other = host('other');
    this.names.start(nameServerProgram(this.names, ['supportActingMaster=true', ...names]));
    this.startBroker(this.master, ['brokerName=a', ...both, ...master]);
    this.startBroker(this.slave, ['brokerName=a', 'brokerRole=SLAVE', 'brokerId=1', ...both]);
    this.startBroker(this.other, ['brokerName=b', ...other]);
  }

  startBroker(host: Host, settings: readonly string[]): void {
    const onStarted = (broker: Broker): void => void this.brokers.set(host, broker);
    host.start(brokerProgram(host, [...common, ...settings], onStarted));
  }
}
