/**
 * Refuses the requests that only write to a journal, once their tenant has used up its room for that
 * (`limits/disk-shares.ts`). It can still pull, and acknowledge what it has popped.
 */
import type { brokerRequests } from '../protocol/mod.ts';
import type { FastHandler, Handlers, Request } from '../remoting/mod.ts';
import { CHANGING_REQUESTS } from './journal/changing-requests.ts';
import type { Accounts, Use } from './limits/accounts.ts';
import type { DiskShares } from './limits/disk-shares.ts';
import { pullNames } from './pulling/pull-request.ts';

type Table = typeof brokerRequests;
type Asked = Request<Table, 'PULL_MESSAGE'>;
type Handler = (request: Asked) => unknown;

interface JournaledParts {
  readonly accounts: Accounts;
  readonly diskShares: DiskShares;
}

const REFUSED = [
  ...CHANGING_REQUESTS,
  'POP_MESSAGE',
  'POP_LITE_MESSAGE',
  'CHANGE_MESSAGE_INVISIBLETIME',
  'LITE_SUBSCRIPTION_CTL',
] as const;

export function withJournalRoom<H extends Partial<Handlers<Table>>>(
  parts: JournaledParts,
  handlers: H,
): H {
  const wrap = (name: keyof Table, instead: (request: Asked, bytes: Use) => Asked) => {
    const handler = handlers[name] as Handler;
    const checked: Handler = (request) => {
      const bytes = findStopped(
        parts,
        request.connection.userName,
        request.command.fields['consumerGroup'],
      );
      return handler(bytes === undefined ? request : instead(request, bytes));
    };
    return [name, checked] as const;
  };
  const wrapped = [
    ...REFUSED.map((name) => wrap(name, (_, bytes) => parts.diskShares.refuse(bytes, 1))),
    ...pullNames.map((name) =>
      wrap(name, (request) => ({ ...request, header: { ...request.header, commitOffset: -1 } })),
    ),
  ];
  return { ...handlers, ...Object.fromEntries(wrapped) };
}

/** Leaves the requests of such a tenant to the slow path. */
export function whileJournalRoom(parts: JournaledParts, fast: FastHandler): FastHandler {
  return (scan, buffer, connection) =>
    findStopped(parts, connection.userName) === undefined && fast(scan, buffer, connection);
}

/** A proxy makes some requests for a group in its own name. */
function findStopped({ accounts, diskShares }: JournaledParts, userName: string, group = '') {
  if (diskShares.stopped.size === 0) return undefined;
  const bytes = (accounts.findOfUser(userName) ?? accounts.findOwner(group))?.storedBytes;
  return bytes && diskShares.stopped.has(bytes) ? bytes : undefined;
}
