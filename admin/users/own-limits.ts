/** Reads the limits of the user that signs in, and what its tenant uses in the cluster. */
import {
  clusterUseOf,
  DEFAULT_USERS_MAX,
  type Quota,
  type TenantLimit,
} from '../../protocol/bodies/mod.ts';
import type { Masters } from '../brokers/masters.ts';
import { gather } from './users.ts';

export interface OwnLimitsRow {
  readonly user: string;
  readonly quota: Quota;
  readonly tenant?: {
    readonly name: string;
    readonly prefixes: readonly string[];
    readonly limits: Partial<Record<TenantLimit, number>>;
    readonly use: Partial<Record<TenantLimit, number>>;
  };
  /** The broker groups that have exactly these limits. */
  readonly brokers: readonly string[];
}

/** Returns several rows only while the broker groups differ. */
export async function listOwnLimits(masters: Masters): Promise<OwnLimitsRow[]> {
  const answers = new Map(
    await masters.askAll(
      async ({ address }) => [address, await masters.direct.ownLimits(address)] as const,
    ),
  );
  const use = clusterUseOf(Array.from(answers.values(), (answer) => answer.use));
  return gather(masters, (address) => {
    const { user = '', quota = {}, tenant } = answers.get(address) ?? {};
    if (tenant === undefined) return Promise.resolve([{ user, quota }]);
    const limits = { users: DEFAULT_USERS_MAX, ...Object.fromEntries(tenant.limits) };
    const shown = { ...tenant, limits, use: use.get(tenant.name) ?? {} };
    return Promise.resolve([{ user, quota, tenant: shown }]);
  });
}
