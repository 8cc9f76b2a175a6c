/**
 * A producer with priorities, and a POP group that is slower and suspends some messages. None is lost
 * or overtakes a higher priority, and a suspension is no retry.
 */
import { formatProperty, PROPERTY } from '../../../../protocol/mod.ts';
import type { Runtime } from '../../../../runtime/mod.ts';
import { PopClient, type PoppedMessage } from '../../clients/pop-client.ts';
import type { GroupClient } from '../group-client.ts';
import { type Complain, type Connect, type Model, repeat } from './model.ts';

const TOPIC = 'ranked';
const LEVELS = 4;
const INVISIBLE_MS = 2000;

/** The first delivery of a message. The times are those of its pop at the client. */
interface Delivery {
  readonly text: string;
  readonly queueId: number;
  readonly offset: number;
  readonly askedMs: number;
  readonly answeredMs: number;
}

export class PriorityModel implements Model {
  /** When each send was acknowledged, by its body. */
  readonly sent = new Map<string, number>();
  readonly finished = new Set<string>();
  isSending = true;
  /** Suspended messages that came again without a retry. */
  resumed = 0;
  /** Times that a message was taken while one of a lower priority waited. */
  overtaking = 0;
  /** False if a queue may have waited for its repair, while pops took from the others. */
  isStrict = true;
  readonly #complain: Complain;
  readonly #deliveries: Delivery[] = [];
  /** A suspended message can have been retried only from this time on. */
  readonly #retriedFromMs = new Map<string, number>();

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  get worked(): number {
    return this.finished.size;
  }

  get isDrained(): boolean {
    return [...this.sent.keys()].every((text) => this.finished.has(text));
  }

  async start(connect: Connect): Promise<void> {
    const [producer, consumer] = [connect(), connect()];
    await producer.createTopic(TOPIC, '+message.type=PRIORITY', LEVELS);
    const popClient = new PopClient(consumer.callMaster, {
      topic: TOPIC,
      invisibleTime: INVISIBLE_MS,
      pollTime: 500,
    });
    let count = 0;
    void repeat(producer, 120, () => this.#send(producer, `message ${count++}`));
    void repeat(consumer, 300, () => this.#consume(consumer.runtime, popClient));
  }

  /** A message must not come after one that it outranks, if it was waiting when that one was asked for. */
  finish(): void {
    for (const late of this.#deliveries) {
      const sentMs = this.sent.get(late.text) ?? Number.POSITIVE_INFINITY;
      for (const early of this.#deliveries) {
        if (early.answeredMs >= late.askedMs || sentMs >= early.askedMs) continue;
        if (early.queueId > late.queueId) this.overtaking++;
        else if (early.queueId < late.queueId ? this.isStrict : early.offset > late.offset) {
          this.#complain(`${early.text} came before ${late.text}`);
        }
      }
    }
  }

  async #send(client: GroupClient, name: string): Promise<void> {
    if (!this.isSending) return;
    const { clock, random } = client.runtime;
    const priority = String(random.below(LEVELS));
    const text = `${name} priority ${priority}`;
    const offset = await client.send(TOPIC, text, formatProperty(PROPERTY.PRIORITY, priority));
    if (offset !== undefined) this.sent.set(text, clock.wallMs());
  }

  async #consume({ clock, random }: Runtime, popClient: PopClient): Promise<void> {
    const askedMs = clock.wallMs();
    const messages = await popClient.pop({ maxMsgNums: this.isSending ? 1 + random.below(3) : 32 });
    for (const message of messages) this.#check(message, askedMs, clock.wallMs());
    const suspended = messages.filter(({ handle }) => handle.retry === 0 && random.below(3) === 0);
    const done = messages.filter((message) => !suspended.includes(message));
    for (const { text } of done) this.finished.add(text);
    if (done.length > 0) await popClient.ackAll(done);
    for (const message of suspended) {
      const changed = await popClient.change(message, random.below(1000), true);
      if (changed === message || clock.wallMs() >= message.handle.popMs + INVISIBLE_MS) continue;
      const { popMs, invisibleMs } = changed.handle;
      this.#retriedFromMs.set(message.text, popMs + invisibleMs + INVISIBLE_MS);
    }
  }

  #check({ text, handle, retries }: PoppedMessage, askedMs: number, answeredMs: number): void {
    const { offset, popMs, queueId, retry } = handle;
    if (!text.endsWith(`priority ${queueId}`)) this.#complain(`${text} is in queue ${queueId}`);
    if (retry === 0) this.#deliveries.push({ text, queueId, offset, askedMs, answeredMs });
    else if (retries === 0) this.resumed++;
    else if (popMs < (this.#retriedFromMs.get(text) ?? 0)) {
      this.#complain(`the suspension of ${text} counts as a retry`);
    }
  }
}
