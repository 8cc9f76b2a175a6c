/** Series that a test writes out for promtool, and what an alert must make of them. */

export interface Case {
  /** Series by selector, with one value per minute in promtool's notation. */
  readonly series: Readonly<Record<string, string>>;
  readonly quietAt: string;
  readonly firesAt: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Replaces `$value` in the alert's texts. */
  readonly value?: string;
}

export const cluster = { namespace: 'mq', gantry_cluster: 'orders' };
export const broker = { ...cluster, component: 'broker', pod: 'orders-broker-0-0' };
export const job = { namespace: 'mq', job: 'mq/gantry-operator' };
export const operator = { ...job, component: 'operator', pod: 'gantry-operator-1' };
export const MiB = 1024 * 1024;

export const series = (name: string, labels: Readonly<Record<string, string>>): string => {
  return `${name}{${Object.entries(labels)
    .map(([label, value]) => `${label}="${value}"`)
    .join(',')}}`;
};
