/** The options that must be equal on a master and its replicas. A replica names its own when it connects. */
import { Failure } from '../../protocol/mod.ts';
import type { BrokerConfig } from '../config.ts';

const NAMES = ['brokerName', 'mappedFileSizeCommitLog', 'timerPrecisionMs'] as const;

export type SharedOptions = Pick<BrokerConfig, (typeof NAMES)[number]>;

export function sharedOptionsOf({
  brokerName,
  mappedFileSizeCommitLog,
  timerPrecisionMs,
}: SharedOptions): SharedOptions {
  return { brokerName, mappedFileSizeCommitLog, timerPrecisionMs };
}

export function requireSameOptions(
  master: SharedOptions,
  replica: { readonly [Name in keyof SharedOptions]?: SharedOptions[Name] | undefined },
): void {
  const name = NAMES.find((one) => (replica[one] ?? master[one]) !== master[one]);
  if (name === undefined) return;
  throw new Failure(
    'InvalidParameter',
    `${name} is ${replica[name]} on the replica, expected ${master[name]} as on the master`,
  );
}

/** This broker may have got the address of a broker of the caller's group. */
export function requireOwnGroup(
  { brokerName }: Pick<BrokerConfig, 'brokerName'>,
  caller = brokerName,
): void {
  if (caller === brokerName) return;
  throw new Failure(
    'IllegalOperation',
    `Cannot replicate with a broker of ${caller}: this broker belongs to ${brokerName}`,
  );
}
