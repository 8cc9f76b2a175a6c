/**
 * Limits tenants in the tables that they all share, and whose size depends only on memory. The last
 * quarter of each table is reserved for tenants that use little of the table.
 */

import type { NoteRefusal } from '../../../network/remoting/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';
import type { RequireShare } from '../../tables/files/table-limit.ts';
import type { Account, Accounts } from './accounts.ts';

const NEARLY_FULL = 3 / 4;
const LITTLE = 1 / 16;
const RECOUNT_MS = 1000;

export function shareLimit(
  clock: Clock,
  accounts: Accounts,
  noteRefusal: NoteRefusal,
): RequireShare {
  const counts = new Map<string, { untilMs: number; totals: Map<Account | undefined, number> }>();
  return (name, { noun, size, sizeMax, entries }) => {
    const owner = size < sizeMax * NEARLY_FULL ? undefined : accounts.findOwner(name);
    if (owner === undefined) return;
    let count = counts.get(noun);
    if (count === undefined || clock.monotonicMs() >= count.untilMs) {
      count = { untilMs: clock.monotonicMs() + RECOUNT_MS, totals: new Map() };
      counts.set(noun, count);
      for (const [one, amount] of entries()) {
        const account = accounts.findOwner(one);
        count.totals.set(account, (count.totals.get(account) ?? 0) + amount);
      }
    }
    const { tenant } = owner.topics;
    const used = count.totals.get(owner) ?? 0;
    if (used < sizeMax * LITTLE) return;
    noteRefusal('tenant.memory', { tenant, table: noun, used });
    throw new Failure(
      'FlowControl',
      `Cannot add ${noun} for ${name}: tenant ${tenant} has ${used}, and this broker keeps the last quarter of its ${sizeMax} for others`,
    );
  };
}
