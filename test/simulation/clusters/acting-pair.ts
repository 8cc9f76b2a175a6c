/** Group `a`, a configured master with a slave; group `b`, a single master; and their name server. */

import { isExpected } from '../faults/expected-exits.ts';
import { SMALL_FILES } from './servers.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { singleBroker } from './specs.ts';

export const MASTER = 'master:10911';
export const SLAVE = 'slave:10911';
export const OTHER = 'other:10911';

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
  ...SMALL_FILES,
  'transactionTimeOut=1000',
  'transactionCheckInterval=1000',
  'transactionCheckMax=1000',
];

export class ActingPair extends SimulatedCluster {
  readonly names = this.server('names0').host;
  readonly master = this.server('master').host;
  readonly slave = this.server('slave').host;
  readonly other = this.server('other').host;

  constructor(seed: number, { both = [], master = [], other = [], names = [] }: PairSettings) {
    const groups = [
      singleBroker('master', ['brokerName=a', ...both, ...master]),
      singleBroker('slave', ['brokerName=a', 'brokerRole=SLAVE', 'brokerId=1', ...both]),
      singleBroker('other', ['brokerName=b', ...other]),
    ];
    const settings = { broker: common, nameserver: ['supportActingMaster=true', ...names] };
    super({ groups, settings }, { seed, hostOptionsOf: () => ({ mayDieOf: isExpected }) });
    this.start();
  }
}
