/**
 * Lists, resends and discards lost messages. When a former primary becomes the standby, its brokers cut
 * from their logs the messages that the other site lacks (ADR 67). Each broker saves a copy of them.
 * Every operation can be repeated, because the new primary never stores a resent message twice.
 */
import { generationOf, type LostMessage, type LostTail } from '../../protocol/bodies/mod.ts';
import { NetworkError, sleep } from '../../runtime/mod.ts';
import type { Connection } from '../connection.ts';
import { readGroupAddresses } from './site-groups.ts';

const POLL_MS = 200;
const PROBLEMS_MAX = 100;

interface Copy extends LostTail {
  readonly address: string;
  readonly summary: NonNullable<LostTail['summary']>;
}

/** The messages that one broker group lost in one disaster. */
export interface Loss extends Copy {
  readonly brokerName: string;
  /** The other brokers' copies of the same loss. The main copy contains all their messages. */
  readonly others: Omit<Copy, 'summary'>[];
}

export interface ResendReport {
  /** Number of messages for each `ResendOutcome`. */
  readonly counts: Record<string, number>;
  /** Reasons why the lost messages were not discarded after the resend. */
  readonly problems: readonly string[];
}

/** Returns the losses, oldest first. `silent` lists the brokers that did not answer. */
export async function readLosses(connection: Connection) {
  const groups = await readGroupAddresses(connection);
  const all = await Promise.all(groups.map((group) => readGroupLosses(connection, ...group)));
  return { losses: all.flatMap((it) => it.losses), silent: all.flatMap((it) => it.silent) };
}

export async function readGroupLosses(
  connection: Connection,
  brokerName: string,
  addresses: Iterable<string>,
) {
  const losses: Loss[] = [];
  const silent: string[] = [];
  const answers = Array.from(addresses, (address) =>
    readCopies(connection, address).catch((error: unknown) => {
      if (!(error instanceof NetworkError)) throw error;
      silent.push(address);
      return [];
    }),
  );
  for (const copy of (await Promise.all(answers)).flat().sort(compareCopies)) {
    const { summary: _, ...place } = copy;
    const whole = losses.find((loss) => covers(loss, copy));
    if (whole === undefined) losses.push({ brokerName, ...copy, others: [] });
    else whole.others.push(place);
  }
  return { losses, silent };
}

export async function* readLostMessages(
  { direct }: Connection,
  loss: Loss,
): AsyncGenerator<LostMessage> {
  for (let offset = loss.from; offset < loss.end;) {
    const { messages, next } = await direct.site.listLost(loss.address, { ...loss, offset });
    yield* messages;
    offset = next;
  }
}

/** Resends the lost messages. If that had no problems, deletes the brokers' copies of the loss. */
export async function resendLoss(connection: Connection, loss: Loss): Promise<ResendReport> {
  if (loss.summary.hasRecalls) await resendPages(connection, loss, true);
  const { counts, problems } = await resendPages(connection, loss, false);
  // Reads the copies again, because the broker may have found damage during the resend.
  const copies = await readCopies(connection, loss.address);
  if (!copies.some((copy) => covers(copy, loss))) problems.push('a part cannot be read');
  if (problems.length === 0) await discardLoss(connection, loss);
  return { counts, problems };
}

/**
 * Deletes all copies of a loss. The longest copy is deleted last, because a shorter copy may lack a
 * message's recall or rollback.
 */
export async function discardLoss({ direct }: Connection, loss: Loss): Promise<void> {
  for (const copy of [...loss.others, loss]) await direct.site.discardTail(copy.address, copy);
}

async function resendPages({ direct, onProgress }: Connection, loss: Loss, recalls: boolean) {
  const counts: Record<string, number> = {};
  const problems = new Set<string>();
  for (let offset = loss.from; offset < loss.end;) {
    onProgress(`Resending ${loss.brokerName}: ${loss.end - offset} bytes left`);
    const page = await direct.site.resendLost(loss.address, { ...loss, offset, recalls });
    for (const [outcome, count] of page.counts) counts[outcome] = (counts[outcome] ?? 0) + count;
    for (const [topic, reason] of page.problems) {
      if (problems.size < PROBLEMS_MAX) problems.add(`${topic}: ${reason}`);
    }
    offset = page.next;
  }
  return { counts, problems: [...problems] };
}

async function readCopies({ direct, onProgress, runtime }: Connection, address: string) {
  for (; ; await sleep(runtime.clock, POLL_MS)) {
    const copies = (await direct.site.listTails(address)).map((tail) => ({ ...tail, address }));
    if (copies.every((copy): copy is Copy => copy.summary !== undefined)) return copies;
    onProgress(`Waiting until ${address} has read its lost messages`);
  }
}

/** Among the copies of one disaster, the most complete copy comes first. */
function compareCopies(one: Copy, other: Copy): number {
  return (
    generationOf(one.epoch) - generationOf(other.epoch) ||
    one.summary.damagedBytes - other.summary.damagedBytes ||
    one.from - other.from ||
    other.epoch - one.epoch ||
    other.end - one.end
  );
}

/** Whether `one` contains all of `other`. Within one epoch, equal offsets hold equal bytes. */
function covers(one: Copy, other: Copy): boolean {
  const isWithin = one.from <= other.from && one.end >= other.end;
  return one.epoch === other.epoch && isWithin && one.summary.damagedBytes === 0;
}
