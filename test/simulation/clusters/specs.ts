/** The parts of a `ClusterSpec` that many simulated tests share. */
import type { ClusterSpec, GroupSpec, Settings } from '../../cluster/spec.ts';

/** The address of the first name server. */
export const NAME_SERVER = 'names0:9876';

/** The first two of `singleBrokers` in routes. Hosts are numbered: the clients, then the servers. */
export const BROKER_A = '10.0.0.3:10911';
export const BROKER_B = '10.0.0.4:10911';

/** Files that cost little memory, and still take messages of usual sizes. */
export const MODEST_FILES: Settings = [
  'mappedFileSizeCommitLog=1048576',
  'mappedFileSizeConsumeQueue=20000',
  'maxHashSlotNum=100',
  'maxIndexNum=1000',
];

/** Groups of one broker each: `broker-a` on the host `broker-a0`, `broker-b` and so on. */
export function singleBrokers(length: number, settings: Settings = []): ClusterSpec {
  return {
    groups: Array.from({ length }, (_, index) => ({ name: `broker-${'abcdef'.charAt(index)}` })),
    settings: { broker: [...MODEST_FILES, ...settings] },
  };
}

/** A group of one broker, whose host has the group's name. */
export function singleBroker(name: string, settings: Settings = []): GroupSpec {
  return { name, hosts: [name], settings };
}
