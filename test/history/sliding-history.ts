/**
 * Judges a history of hours in bounded memory. It forgets a message when nothing has been heard of it
 * for `WINDOW_MS`, so a repeat that comes even later counts as a message that nobody has sent. Each
 * subscription must name a `withinMs` that is well below the window.
 */
import { check, type Violation } from './checker.ts';
import { listNewestOfKeys } from './compacted-keys.ts';
import type { Event } from './events.ts';
import { History } from './history.ts';

export const WINDOW_MS = 300_000;

export class SlidingHistory {
  #events: Event[] = [];
  /** The violations of the last call that are still in the window. */
  #known = new Set<string>();

  get eventCount(): number {
    return this.#events.length;
  }

  add(events: readonly Event[]): void {
    for (const event of events) this.#events.push(event);
  }

  read(): History {
    return new History(this.#events);
  }

  /** Returns each violation once. Until the run `hasEnded`, a message is lost only when it is overdue. */
  judge(nowMs: number, hasEnded = false): Violation[] {
    const history = this.read();
    const violations = check(history).filter((it) => hasEnded || !mayStillCome(it, nowMs));
    const fresh = violations.filter(({ text }) => !this.#known.has(text));
    this.#known = new Set(violations.map(({ text }) => text));
    this.#events = listKept(history, nowMs - WINDOW_MS);
    return fresh;
  }
}

function mayStillCome({ rule, messages: [message], subscription }: Violation, nowMs: number) {
  if (rule !== 'lost' || message === undefined) return false;
  const { atMs, dueMs = atMs } = message.send;
  return nowMs < dueMs + (subscription?.first.withinMs ?? 0);
}

function listKept(history: History, fromMs: number): Event[] {
  const isRecent = ({ atMs }: Event): boolean => atMs >= fromMs;
  const topics = new Set(history.all('send').map(({ topic }) => topic));
  for (const { first } of history.subscriptions) topics.delete(first.topic);
  // A topic without a group may be compacted, and read again.
  const newest = new Set([...topics].flatMap((it) => listNewestOfKeys(history, it, Infinity)));
  return history.events.filter((event) => {
    if (event.type === 'subscribed' || event.type === 'left') return true;
    if (event.type === 'reread') return false;
    const message = 'id' in event ? history.messages.get(event.id) : undefined;
    if (message === undefined || event.type === 'delivered') return isRecent(event);
    if (isRecent(message.send) || newest.has(message)) return true;
    // It is no longer owed, but its repeats are no strangers.
    return event.type !== 'acknowledged' && message.deliveries.some(isRecent);
  });
}
