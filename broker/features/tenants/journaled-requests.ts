/**
 * Slows the requests that only write to a journal, once their tenant has written too much there
 * (`disk-shares.ts`). Refusing them would be harmful: they let consumers advance, or revoke access.
 */
import { type Handling, PULL_FLAG } from '../../../protocol/mod.ts';
import type { Feature } from '../../kernel/hooks.ts';
import type { Accounts } from './accounts.ts';
import type { DiskShares } from './disk-shares.ts';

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
