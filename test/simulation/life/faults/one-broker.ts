/** A broker without replicas fails again and again, also while it recovers. */
import { injectFaults } from '../../faults/fault-injector.ts';
import type { Trouble } from '../../faults/faults.ts';
import type { Cluster } from '../cluster.ts';
import type { Limit } from '../modes.ts';
import type { Fault, Faults } from './fault.ts';

const SINGLE: Limit = { modes: ['single'], reason: 'it is made for one broker' };
const DURATION_MS = 6000;
/** Each start counts as an election. While syncs fail, a broker starts several times. */
const STARTS_MAX = 20;
const LOSE_NOTHING: readonly Trouble[] = [
  'kill',
  'reset',
  'full disk',
  'slow disk',
  'pause',
  'partition',
  'slow network',
];

export const oneBrokerFaults = {
  'killed again and again': repeated(['kill']),
  'disk full again and again': repeated(['full disk']),
  'power cut again and again, with synced sends': repeated(['power cut'], waitForSyncs),
  'syncs fail before power cuts, with synced sends': repeated(
    ['failing syncs', 'power cut'],
    waitForSyncs,
  ),
} as const satisfies Faults;

function repeated(always: readonly Trouble[], prepare?: typeof waitForSyncs): Fault {
  return {
    only: SINGLE,
    elections: STARTS_MAX,
    invites: ['POP', 'timed', 'transactions', 'idempotent'],
    async run({ cluster, stage }) {
      await prepare?.(cluster);
      stage.keepBusy(DURATION_MS);
      await injectFaults({
        simulation: cluster.simulation,
        hosts: cluster.brokers,
        clients: ['clients'],
        always,
        sometimes: LOSE_NOTHING,
        durationMs: DURATION_MS,
      });
      await cluster.thaw();
    },
  };
}

async function waitForSyncs(cluster: Cluster): Promise<void> {
  cluster.flushDiskType = 'SYNC_FLUSH';
  await cluster.restartInTurn();
}
