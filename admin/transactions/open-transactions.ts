/**
 * Counts and lists transactions that no producer has committed or rolled back. Makes brokers check them
 * again, or decides them in the place of their producer.
 */
import { AdminError } from '../admin-error.ts';
import {
  type BrokerProcess,
  lookUpMasters,
  type Masters,
  withMasters,
} from '../brokers/masters.ts';
import { findTransactionFacts } from '../brokers/runtime-facts.ts';
import type { Connection } from '../connection.ts';
import {
  byAge,
  type HalfMessage,
  type HalfMessages,
  readEndedByGivingUp,
  readTransactions,
  readUndecided,
} from './half-messages.ts';

export type TransactionState = 'open' | 'given up';

export interface TransactionCount {
  readonly brokerName: string;
  readonly open: number;
  /** Whether reading stopped at a limit, so that more transactions may be open. */
  readonly isCut: boolean;
  readonly oldestTimestamp: number | null;
  readonly givenUp: number;
}

export interface TransactionCheck {
  readonly state: TransactionState;
  /** Message ids or offset ids. */
  readonly ids: readonly string[] | 'all';
}

export interface TransactionCheckPreview {
  readonly messages: readonly HalfMessage[];
  /** Number of selected transactions that are skipped because they have been committed meanwhile. */
  readonly committed: number;
  readonly masters: readonly BrokerProcess[];
}

export async function countTransactions(connection: Connection): Promise<TransactionCount[]> {
  const masters = await lookUpMasters(connection);
  return masters.askAll(async (master) => ({
    brokerName: master.brokerName,
    ...((await askForCount(connection, master)) ?? (await countByReading(connection, master))),
  }));
}

export async function listTransactions(
  connection: Connection,
  state: TransactionState,
): Promise<HalfMessages> {
  return readAll(await lookUpMasters(connection), state);
}

export async function previewTransactionCheck(
  connection: Connection,
  { ids, state }: TransactionCheck,
): Promise<TransactionCheckPreview> {
  const masters = await lookUpMasters(connection);
  const { messages: all } = await readAll(masters, state);
  const selected = ids === 'all' ? all : ids.flatMap((id) => requireSends(all, id, state));
  const messages = state === 'open' ? selected : await withoutCommitted(masters, selected);
  return { messages, committed: selected.length - messages.length, masters: masters.all };
}

/** Makes the brokers ask the producers for the outcome again, in the next round of checks. */
export async function applyTransactionCheck(
  connection: Connection,
  preview: TransactionCheckPreview,
): Promise<void> {
  const masters = withMasters(connection, preview.masters);
  for (const message of preview.messages) {
    const { topic, offsetMessageId } = message;
    await masters.inspector.resumeTransactionCheck(
      masters.addressOf(message),
      topic,
      offsetMessageId,
    );
  }
}

/** Rejects at the first transaction that has ended in another way meanwhile. */
export async function applyTransactionDecision(
  connection: Connection,
  preview: TransactionCheckPreview,
  decision: 'commit' | 'rollback',
): Promise<void> {
  const masters = withMasters(connection, preview.masters);
  for (const message of preview.messages) {
    const { messageId, queueOffset } = message;
    if (queueOffset === null) {
      throw new AdminError(
        'NotFound',
        `Cannot decide the transaction of message ${messageId}: its broker ended it when it gave up. Ask for it again first`,
      );
    }
    const half = { ...message, queueOffset };
    await masters.inspector.endTransaction(masters.addressOf(message), half, decision);
  }
}

/** Undefined if the broker does not count: it is RocketMQ, or still loading. */
async function askForCount(connection: Connection, master: BrokerProcess) {
  const info = await connection.direct.runtimeInfo(master.address);
  if (!info.has('pendingTransactions')) return undefined;
  const open = Number(info.get('pendingTransactions'));
  const { givenUp = 0, oldestOpenMs = 0 } = findTransactionFacts(info) ?? {};
  const oldestTimestamp = open === 0 ? null : connection.runtime.clock.wallMs() - oldestOpenMs;
  const ended = await readEndedByGivingUp(connection, master);
  return { open, isCut: false, oldestTimestamp, givenUp: givenUp + ended.messages.length };
}

async function countByReading(connection: Connection, master: BrokerProcess) {
  const { open, givenUp } = await readTransactions(connection, master);
  const { messages, isCut } = open;
  const oldestTimestamp = messages[0]?.bornTimestamp ?? null;
  return { open: messages.length, isCut, oldestTimestamp, givenUp: givenUp.messages.length };
}

async function readAll(masters: Masters, state: TransactionState): Promise<HalfMessages> {
  const found = await masters.askAll(async (master) =>
    state === 'open'
      ? (await readUndecided(masters, master)).open
      : (await readTransactions(masters, master)).givenUp,
  );
  return {
    messages: found
      .flatMap(({ messages }) => messages)
      .filter(({ topic }) => masters.isVisible?.(topic) ?? true)
      .toSorted(byAge),
    isCut: found.some(({ isCut }) => isCut),
  };
}

/** A producer may have sent a message several times. */
function requireSends(
  all: readonly HalfMessage[],
  id: string,
  state: TransactionState,
): HalfMessage[] {
  const found = all.filter((it) => it.messageId === id || it.offsetMessageId === id.toUpperCase());
  if (found.length > 0) return found;
  const code = state === 'open' ? 'TransactionNotOpen' : 'NotFound';
  throw new AdminError(code, `No transaction of a message ${id} is ${state}`);
}

/**
 * Leaves out committed transactions, because checking them again would deliver their messages twice.
 * `messages` can contain them: one that RocketMQ has given up stays listed even after a later commit.
 */
async function withoutCommitted(
  masters: Masters,
  messages: readonly HalfMessage[],
): Promise<HalfMessage[]> {
  const uncommitted: HalfMessage[] = [];
  for (const message of messages) {
    const broker = { brokerName: message.brokerName, address: masters.addressOf(message) };
    const { messageId, queueOffset, topic } = message;
    const delivered =
      queueOffset === null ? await masters.inspector.findCopies(broker, topic, messageId) : [];
    if (delivered.length === 0) uncommitted.push(message);
  }
  return uncommitted;
}
