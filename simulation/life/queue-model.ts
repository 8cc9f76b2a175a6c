/** What clients have learned about one queue: each offset has one message for ever, and none is skipped. */
import { decodeRecords, PULL_FLAG, responseCodes } from '../../protocol/mod.ts';
import type { GroupClient } from './group-client.ts';

export const READERS = 'readers';

export type Complain = (complaint: string) => void;

export class QueueModel {
  readonly topic: string;
  readonly #complain: Complain;
  readonly #names = new Map<number, string>();
  /** At how many offsets each message is. */
  readonly #counts = new Map<string, number>();
  /** Messages that must come, at an offset that nobody knows yet. */
  readonly #expected = new Set<string>();
  /** The consumer has received all before this offset. */
  next = 0;
  #end = 0;

  constructor(topic: string, complain: Complain) {
    this.topic = topic;
    this.#complain = complain;
  }

  /** Whether the consumer has received all that is known or expected. */
  get isDrained(): boolean {
    return this.#expected.size === 0 && this.next >= this.#end;
  }

  expect(name: string): void {
    if (!this.#counts.has(name)) this.#expected.add(name);
  }

  /** The name of a message is its body without the dots at the end. */
  note(offset: number, body: string): void {
    const name = body.split('.', 1)[0] ?? '';
    const known = this.#names.get(offset);
    if (known === undefined) this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    else if (known !== name) {
      this.#complain(`"${known}" is lost: ${this.topic}@${offset} is "${name}"`);
    }
    this.#names.set(offset, name);
    this.#expected.delete(name);
    this.#end = Math.max(this.#end, offset + 1);
  }

  /** A message has come through another broker group. */
  noteElsewhere(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    this.#expected.delete(name);
  }

  /** How often each message came whose name begins with `kind`. */
  countsOf(kind: string): [name: string, count: number][] {
    return [...this.#counts].filter(([name]) => name.startsWith(kind));
  }

  /** The deliveries of such messages beyond their first. */
  repeatsOf(kind: string): number {
    return this.countsOf(kind).reduce((sum, [, count]) => sum + count - 1, 0);
  }

  /** Returns false if the broker has not answered. */
  async receive(client: GroupClient): Promise<boolean> {
    const place = {
      consumerGroup: READERS,
      topic: this.topic,
      queueId: 0,
      queueOffset: this.next,
    };
    const terms = {
      maxMsgNums: 32,
      sysFlag: PULL_FLAG.subscription,
      subscription: '*',
      subVersion: 0,
    };
    const answer = await client.ask('PULL_MESSAGE', {
      ...place,
      ...terms,
      commitOffset: 0,
      suspendTimeoutMillis: 0,
    });
    if (answer?.code === responseCodes.SUCCESS) {
      for (const { body, queueOffset } of decodeRecords(answer.body)) {
        if (queueOffset !== this.next) this.#complain(`${this.topic}@${this.next} is skipped`);
        this.note(queueOffset, body.toString());
        this.next = queueOffset + 1;
      }
      return true;
    }
    // A slave or a former master may have nothing new for ever.
    const isAtEnd = answer?.code === responseCodes.PULL_NOT_FOUND;
    const isWell =
      isAtEnd &&
      (client.runtime.random.below(5) > 0 || (await client.send('probes', 'idle')) !== undefined);
    if (!isAtEnd) await client.changeBroker();
    return isWell;
  }
}
