/**
 * Queries that count each broker group once. A slave shows its own copy of offsets and transactions,
 * but does not know the members of consumer groups, nor what POP has in flight.
 *
 * Slaves are removed rather than masters selected, so that brokers of a version without
 * `gantry_broker_master` still count.
 */

const POD = 'namespace, gantry_cluster, pod';

/** The labels of a broker group on every series of its brokers: `node_id` is its name. */
const NODE = 'namespace, gantry_cluster, node_id';

/** `series` without the series of slaves. */
export function withoutSlaves(series: string, selector: string): string {
  return `${series} unless on (${POD}) gantry_broker_master{${selector}} == 0`;
}

/**
 * One value of `series` for each broker group and each value of `labels`: that of the master.
 * During a failover a Prometheus may see no master, or two. Then the highest value of the slaves, or
 * of the masters, is used, so that a sum neither drops nor doubles.
 */
export function onceForEachGroup(series: string, selector: string, labels: string): string {
  const role = `gantry_broker_master{${selector}}`;
  const slavesWithMaster = `${role} == 0 and on (${NODE}) ${role} == 1`;
  return `max by (${NODE}, ${labels}) (${series} unless on (${POD}) (${slavesWithMaster}))`;
}
