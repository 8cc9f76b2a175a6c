/**
 * A POP group, plain or ordered, that acknowledges, forgets and hands back messages at random. It
 * records every violated guarantee.
 */
import { NetworkError, type Runtime, sleep } from '../../../runtime/mod.ts';
import { type Call, PopClient, type PopFields, type PoppedMessage } from './pop-client.ts';

const INVISIBLE_MS = 1500;

/** What one group has done. Messages are known by their bodies. */
export class PopGroup {
  readonly isOrdered: boolean;
  readonly broken: string[] = [];
  /** Messages for which an acknowledgement was sent, whether it was answered or not. */
  readonly finished = new Set<string>();
  /** Messages that came again. */
  retries = 0;
  /** When an acknowledgement that was in time got its answer. */
  readonly #ackedMs = new Map<string, number>();
  readonly #invisible = new Map<string, { fromMs: number; untilMs: number }>();
  /** For the order: the places of finished messages. */
  readonly #places = new Set<string>();

  constructor(isOrdered: boolean) {
    this.isOrdered = isOrdered;
  }

  /** `call` may reject with a `NetworkError`. */
  async consume(runtime: Runtime, call: Call, fields: PopFields = {}): Promise<never> {
    const { clock, random } = runtime;
    const order = this.isOrdered;
    const usual = {
      consumerGroup: order ? 'ordered' : 'plain',
      order,
      invisibleTime: INVISIBLE_MS,
      pollTime: 1000,
    };
    const popClient = new PopClient(call, { ...usual, ...fields });
    for (;;) {
      try {
        const messages = await popClient.pop({ maxMsgNums: 1 + random.below(16) });
        this.#check(messages);
        await sleep(
          clock,
          messages.length === 0 ? 100 : random.below(random.below(4) === 0 ? 500 : 10),
        );
        await this.#work(runtime, popClient, messages);
      } catch (error) {
        if (!(error instanceof NetworkError)) throw error;
        await sleep(clock, 100);
      }
    }
  }

  #check(messages: readonly PoppedMessage[]): void {
    if (this.isOrdered) this.#checkOrder(messages);
    for (const message of messages) {
      const { text, retries, handle } = message;
      const { popMs } = handle;
      const { fromMs = 0, untilMs = 0 } = this.#invisible.get(text) ?? {};
      if (popMs > (this.#ackedMs.get(text) ?? popMs)) {
        this.broken.push(`again after its ack: ${text}`);
      }
      if (popMs >= fromMs && popMs < untilMs) this.broken.push(`early: ${text}`);
      if (retries > 0) this.retries++;
      if (isOnlyCopy(message)) {
        this.#invisible.set(text, { fromMs: popMs, untilMs: popMs + INVISIBLE_MS });
      }
    }
  }

  #checkOrder(messages: readonly PoppedMessage[]): void {
    const here = new Set(messages.map((message) => placeOf(message)));
    for (const message of messages) {
      const before = placeOf(message, -1);
      const isNext = message.handle.offset === 0 || here.has(before) || this.#places.has(before);
      if (!isNext) this.broken.push(`out of order: ${message.text}`);
    }
  }

  async #work(
    { clock, random }: Runtime,
    popClient: PopClient,
    messages: readonly PoppedMessage[],
  ): Promise<void> {
    const count = random.below(6) === 0 ? random.below(messages.length + 1) : messages.length;
    const done = messages.slice(0, count);
    for (const message of done) {
      this.finished.add(message.text);
      this.#places.add(placeOf(message));
    }
    if (count > 0 && (await popClient.ackAll(done)) === 0) {
      const nowMs = clock.wallMs();
      const inTime = done.filter(({ handle }) => nowMs < handle.popMs + INVISIBLE_MS);
      for (const { text } of inTime.filter(isOnlyCopy)) this.#ackedMs.set(text, nowMs);
    }
    if (random.below(2) === 0) return;
    for (const message of messages.slice(count)) {
      this.#invisible.delete(message.text);
      await popClient.change(message, random.below(300));
    }
  }
}

function placeOf({ handle }: PoppedMessage, step = 0): string {
  return `${handle.queueId} ${handle.offset + step}`;
}

/** A crash may leave two copies of a message in the retry topic. */
function isOnlyCopy({ handle }: PoppedMessage): boolean {
  return handle.retry === 0;
}
