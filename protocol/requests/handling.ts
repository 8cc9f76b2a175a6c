/**
 * The columns that each request of a broker must have. The broker's pipeline applies them, so a new
 * request cannot miss a rule. A row takes one of the usual sets below, and changes what differs.
 */
import type { RequestRow } from './row.ts';

export interface Handling {
  /**
   * What the request changes. That decides when it is refused, and what its answer waits for.
   * - `inHandler`: the handler itself makes its change safe, as that of a send does. Or the change is
   *   only in memory.
   * - `pops`: what a group has popped or subscribed to. The handler writes it to a journal.
   * - `offsetByFlag`: a pull commits an offset if its flag says so. Nobody waits for that commit.
   * - `offset`: any broker accepts it, so that consumers can continue there if that broker is elected.
   * - `lock`: in a group with elections, only the master may grant it.
   * - `settings`: like a send, it is refused while too few replicas are in sync.
   * - `users`: like `settings`. A slave ignores it, because it copies the change from its master.
   * - `groupDeletion`, `topicDeletion`: like `settings`, and removed queues must be gone from the disk.
   */
  readonly changes:
    | 'nothing'
    | 'inHandler'
    | 'pops'
    | 'offsetByFlag'
    | 'offset'
    | 'lock'
    | 'settings'
    | 'users'
    | 'groupDeletion'
    | 'topicDeletion';
  /**
   * With `handled`, a standby site treats it as any other broker does: a change of a table, a send or
   * a pull then gets its own refusal. With `refusedOrClosed`, old clients lose the connection, because
   * they would take the refusal for an answer.
   */
  readonly atStandby: 'handled' | 'refused' | 'refusedOrClosed';
  /** Whether a request whose `bname` names another broker group is refused. */
  readonly checksBrokerName: boolean;
  /**
   * How its messages count for the user's quota: those in the answer as received, or the one that
   * `msgId` names as received or as sent. Sends, pulls and pops count theirs `inHandler`.
   */
  readonly quota: 'none' | 'inHandler' | 'receivesAnswer' | 'receivesNamed' | 'sendsNamed';
  /** Whether the audit of reads has it: always, or only if a person or a tool asks. */
  readonly readAudit: 'never' | 'always' | 'ofTools';
  /** How it is timed. A `send` or `pull` is answered after its handler has returned. */
  readonly timing: 'plain' | 'send' | 'pull' | 'poll' | 'topicCreation' | 'groupCreation';
}

export type BrokerRequestTable = Readonly<
  Record<string, RequestRow & { readonly handling: Handling }>
>;

export const changesNothing = {
  changes: 'nothing',
  atStandby: 'handled',
  checksBrokerName: false,
  quota: 'none',
  readAudit: 'never',
  timing: 'plain',
} as const satisfies Handling;

export const changesInHandler = { ...changesNothing, changes: 'inHandler' } as const;
export const changesSettings = { ...changesNothing, changes: 'settings' } as const;
export const changesUsers = { ...changesNothing, changes: 'users' } as const;
export const sends = { ...changesInHandler, quota: 'inHandler', timing: 'send' } as const;

export const pulls = {
  ...changesNothing,
  changes: 'offsetByFlag',
  checksBrokerName: true,
  quota: 'inHandler',
  readAudit: 'ofTools',
  timing: 'pull',
} as const;
