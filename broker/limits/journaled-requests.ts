/**
 * Slows the requests that only write to a journal, once their tenant has written too much there
 * (`disk-shares.ts`). Refusing them would be harmful: they let consumers advance, or revoke access.
 */
import { type brokerRequests, PULL_FLAG } from '../../protocol/mod.ts';
import type { FastHandler, Handlers, Request } from '../../remoting/mod.ts';
import { CHANGING_REQUESTS } from '../journal/changing-requests.ts';
import { pullNames } from '../pulling/pull-request.ts';
import type { Accounts } from './accounts.ts';
import type { DiskShares } from './disk-shares.ts';

type Table = typeof brokerRequests;
type Asked = Request<Table, 'PULL_MESSAGE'>;
type Handler = (request: Asked) => unknown;

interface JournaledParts {
  readonly accounts: Accounts;
  readonly diskShares: DiskShares;
}

const SLOWED = [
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
  const wrap = (name: keyof Table, writes: (request: Asked) => boolean) => {
    const handler = handlers[name] as Handler;
    const checked: Handler = (request) => {
      const { command, connection } = request;
      const account = findSlowed(parts, connection.userName, command.fields['consumerGroup']);
      if (account === undefined || !writes(request)) return handler(request);
      return parts.diskShares.wait(account).then(() => handler(request));
    };
    return [name, checked] as const;
  };
  const wrapped = [
    ...SLOWED.map((name) => wrap(name, () => true)),
    ...pullNames.map((name) =>
      wrap(name, ({ header }) => (header.sysFlag & PULL_FLAG.commitOffset) !== 0),
    ),
  ];
  return { ...handlers, ...Object.fromEntries(wrapped) };
}

/** Wraps a fast handler, so that it leaves the requests of a slowed tenant to the ordinary handler. */
export function whileJournalRoom(parts: JournaledParts, fast: FastHandler): FastHandler {
  return (scan, buffer, connection) =>
    findSlowed(parts, connection.userName) === undefined && fast(scan, buffer, connection);
}

function findSlowed({ accounts, diskShares }: JournaledParts, userName: string, group = '') {
  if (diskShares.slowed.size === 0) return undefined;
  const account = accounts.findOfConsumer(userName, group);
  return account && diskShares.slowed.has(account) ? account : undefined;
}
