/** The delays of a group's retry policy, as gRPC clients read it. */
import {
  DEFAULT_EXPONENTIAL_RETRIES,
  type SubscriptionGroupConfig,
} from '../../../protocol/bodies/mod.ts';

type RetryPolicy = SubscriptionGroupConfig['groupRetryPolicy'];

/** The delay before the next retry, after `retries` retries; undefined if the policy has no delays. */
export function retryDelayMs(policy: RetryPolicy, retries: number): number | undefined {
  const done = Math.max(0, retries);
  if (policy.type === 'EXPONENTIAL') {
    const { initial, max, multiplier } =
      policy.exponentialRetryPolicy ?? DEFAULT_EXPONENTIAL_RETRIES;
    return initial <= 0 ? 0 : Math.min(max, initial * Math.max(1, multiplier) ** done);
  }
  const delaysMs = policy.customizedRetryPolicy?.next ?? [];
  return delaysMs[done] ?? delaysMs.at(-1);
}
