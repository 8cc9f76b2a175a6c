/** Three brokers that acknowledge what a majority has, with the default timeouts. */
import { ProcessCluster } from '../../cluster/process-cluster.ts';

export const GROUP = 'broker-a';
export const MODES = ['controllers', 'dledger'] as const;

const settings = ['enableLmq=true', `popCkMaxBufferSize=${2 ** 31 - 1}`];

export function startGroup(
  replication: (typeof MODES)[number],
  checkout: string | undefined,
): Promise<ProcessCluster> {
  const groups = [{ name: GROUP, replication, settings }];
  return ProcessCluster.start({ groups, nameServers: 0 }, { checkout });
}

/** Waits until all brokers are in sync. */
export async function addressOfMaster(cluster: ProcessCluster): Promise<string> {
  cluster.requireNoCrash();
  await cluster.heal();
  return cluster.requireMaster(GROUP).address;
}
