/** The options that must be equal on a master and its replicas. A replica names its own when it connects. */
import { Failure } from '../../protocol/mod.ts';
import type { BrokerConfig } from '../config.ts';

const NAMES = ['brokerName', 'mappedFileSizeCommitLog', 'timerPrecisionMs'] as const;

type SharedOptions = Pick<BrokerConfig, (typeof NAMES)[number]>;

export function sharedOptionsOf(config: SharedOptions): SharedOptions {
  const { brokerName, mappedFileSizeCommitLog, timerPrecisionMs } = config;
  return { brokerName, mappedFileSizeCommitLog, timerPrecisionMs };
}

export function requireSameOptions(master: SharedOptions, replica: Record<string, unknown>): void {
  const name = NAMES.find((one) => (replica[one] ?? master[one]) !== master[one]);
  if (name === undefined) return;
  const found = `${name} is ${String(replica[name])} on the replica`;
  throw new Failure('InvalidParameter', `${found}, expected ${master[name]} as on the master`);
}

/** This broker may have got the address of a broker of the caller's group. */
export function requireOwnGroup({ brokerName }: { brokerName: string }, caller = brokerName): void {
  if (caller === brokerName) return;
  const reason = `this broker belongs to ${brokerName}`;
  throw new Failure('IllegalOperation', `Cannot replicate with a broker of ${caller}: ${reason}`);
}
