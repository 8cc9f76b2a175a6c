/** Limits what tenants add to the tables and journals that they all share. */
import type { NoteRefusal } from '../../../network/remoting/mod.ts';
import { Failure, type Handling, PULL_FLAG } from '../../../protocol/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';
import type { Feature } from '../../kernel/hooks.ts';
import type { RequireShare } from '../../tables/files/table-limit.ts';
import type { Account, Accounts } from './accounts.ts';
import type { DiskShares } from './disk-shares.ts';

const NEARLY_FULL = 3 / 4;
const LITTLE = 1 / 16;
const RECOUNT_MS = 1000;

/**
 * Limits tenants in the tables that they all share, and whose size depends only on memory. The last
 * quarter of each table is reserved for tenants that use little of the table.
 */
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

/**
 * Slows the requests that only write to a journal, once their tenant has written too much there
 * (`disk-shares.ts`). Refusing them would be harmful: they let consumers advance, or revoke access.
 */
export function journalRoom(accounts: Accounts, diskShares: DiskShares): Feature {
  const findSlowed = (userName: string, group = '') => {
    if (diskShares.slowed.size === 0) return undefined;
    const account = accounts.findOfConsumer(userName, group);
    return account && diskShares.slowed.has(account) ? account : undefined;
  };
  return {
    step(handling, handle) {
      if (!writesJournal(handling)) return handle;
      return (request) => {
        const { fields } = request.command;
        const account = findSlowed(request.connection.userName, fields['consumerGroup']);
        if (account === undefined) return handle(request);
        const commits = (Number(fields['sysFlag']) & PULL_FLAG.commitOffset) !== 0;
        if (handling.changes === 'offsetByFlag' && !commits) return handle(request);
        return diskShares.wait(account).then(() => handle(request));
      };
    },

    // Leaves the requests of a slowed tenant to the ordinary handler.
    fastStep(handling, next) {
      if (!writesJournal(handling)) return next;
      return (scan, buffer, connection) =>
        findSlowed(connection.userName) === undefined && next(scan, buffer, connection);
    },
  };
}

function writesJournal({ changes }: Handling): boolean {
  return changes !== 'nothing' && changes !== 'inHandler';
}
