/** The delays of a group's retry policy, as gRPC clients read it. */
import type { SubscriptionGroupConfig } from '../../protocol/bodies/mod.ts';

type RetryPolicy = SubscriptionGroupConfig['groupRetryPolicy'];

const DEFAULT_EXPONENTIAL = { initial: 5000, max: 7_200_000, multiplier: 2 };

/** The delay after `retries` earlier retries; undefined if the policy names no delays. */
export function retryDelayMs(policy: RetryPolicy, retries: number): number | undefined {
  const done = Math.max(0, retries);
  if (policy.type === 'EXPONENTIAL') {
    const { initial, max, multiplier } = policy.exponentialRetryPolicy ?? DEFAULT_EXPONENTIAL;
    return initial <= 0 ? 0 : Math.min(max, initial * Math.max(1, multiplier) ** done);
  }
  const delaysMs = policy.customizedRetryPolicy?.next ?? [];
  return delaysMs[done] ?? delaysMs.at(-1);
}
