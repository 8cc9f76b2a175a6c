/**
 * Limits how many requests about single messages are in flight to each broker. Further requests wait,
 * and consumer groups take turns. So a consumer that returns all its messages at once delays no other
 * group.
 */
import type { NoteRefusal } from '../../network/remoting/mod.ts';
import { type Clock, Lanes } from '../../runtime/mod.ts';
import { StatusError } from '../api/status.ts';

export const WINDOW = 256;
export const WAITING_MAX = 50_000;
/** Extra requests that may wait beyond the limit, for groups that have no request waiting. */
const RESERVE = 5000;
/** A request that has waited this long is refused, because its client has given up. */
export const WAIT_MS_MAX = 10_000;

interface Waiter {
  readonly sinceMs: number;
  readonly wake: (hasPlace: boolean) => void;
}

interface Broker {
  underWay: number;
  readonly groups: Lanes<string, Waiter>;
}

export class RequestWindow {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #noteRefusal: NoteRefusal;
  readonly #brokers = new Map<string, Broker>();
  #waiting = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, noteRefusal: NoteRefusal) {
    this.#clock = clock;
    this.#noteRefusal = noteRefusal;
  }

  async run<T>(brokerName: string, group: string, request: () => Promise<T>): Promise<T> {
    const broker = this.#brokers.get(brokerName) ?? { underWay: 0, groups: new Lanes() };
    this.#brokers.set(brokerName, broker);
    if (broker.underWay < WINDOW) broker.underWay += 1;
    else if (!(await this.#wait(broker, group))) {
      this.#noteRefusal('settlements', { group, brokerName });
      throw new StatusError(
        'TOO_MANY_REQUESTS',
        `Cannot return the message now: too many requests about single messages wait for broker "${brokerName}"`,
      );
    }
    try {
      return await request();
    } finally {
      if (!this.#passOn(broker) && --broker.underWay === 0) this.#brokers.delete(brokerName);
    }
  }

  #wait({ groups }: Broker, group: string): Promise<boolean> | false {
    if (this.#waiting >= WAITING_MAX + (groups.has(group) ? 0 : RESERVE)) return false;
    this.#waiting += 1;
    return new Promise((wake) => groups.add(group, { sinceMs: this.#clock.monotonicMs(), wake }));
  }

  /** Gives a free slot to the next waiting request. Returns false if no request waits. */
  #passOn({ groups }: Broker): boolean {
    while (!groups.isEmpty) {
      const waiter = groups.take(groups.next);
      this.#waiting -= 1;
      const isWanted = this.#clock.monotonicMs() - waiter.sinceMs < WAIT_MS_MAX;
      waiter.wake(isWanted);
      if (isWanted) return true;
    }
    return false;
  }
}
