/**
 * Producers with priorities, and a POP group that is slower than they are and suspends some messages.
 * They record every violated guarantee.
 */
import { brokerRequests, formatProperty, PROPERTY } from '../../protocol/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import { NetworkError, type Runtime, sleep } from '../../runtime/mod.ts';
import { type Call, PopClient, type PoppedMessage } from './pop-client.ts';

export const PRIORITY_TOPIC = 'ranked';
export const PRIORITY_LEVELS = 4;
const INVISIBLE_MS = 4000;

/** The first delivery of a message. The times are those of its pop at the client. */
interface Delivery {
  readonly text: string;
  readonly queueId: number;
  readonly offset: number;
  readonly askedMs: number;
  readonly answeredMs: number;
}

export class PriorityConsumers {
  /** When each send was acknowledged, by its body. */
  readonly sent = new Map<string, number>();
  readonly finished = new Set<string>();
  isSending = true;
  /** Suspended messages that came again without a retry. */
  resumed = 0;
  /** Times that a message was taken while one of a lower priority waited. */
  overtaking = 0;
  readonly #broken: string[] = [];
  readonly #deliveries: Delivery[] = [];
  /** A suspended message can have been retried only from this time on. */
  readonly #retriedFromMs = new Map<string, number>();

  start(runtime: Runtime, broker: string): void {
    const client = new RemotingClient(runtime, { callTimeoutMs: 2000, connectTimeoutMs: 200 });
    const call: Call = (request) => client.call(broker, request);
    const popClient = new PopClient(call, {
      topic: PRIORITY_TOPIC,
      invisibleTime: INVISIBLE_MS,
      pollTime: 500,
    });
    let count = 0;
    void repeat(runtime, 30, () => this.#send(runtime, call, `${broker} ${count++}`));
    void repeat(runtime, 200, () => this.#consume(runtime, popClient));
  }

  /** A message must not come after one that it outranks, if it was waiting when that one was asked for. */
  findBroken(): string[] {
    const broken = [...this.#broken];
    for (const late of this.#deliveries) {
      const sentMs = this.sent.get(late.text) ?? Number.POSITIVE_INFINITY;
      for (const early of this.#deliveries) {
        if (early.answeredMs >= late.askedMs || sentMs >= early.askedMs) continue;
        if (early.queueId > late.queueId) this.overtaking++;
        else if (early.queueId < late.queueId || early.offset > late.offset) {
          broken.push(`${early.text} came before ${late.text}`);
        }
      }
    }
    return broken;
  }

  async #send({ clock, random }: Runtime, call: Call, name: string): Promise<void> {
    if (!this.isSending) return;
    const priority = random.below(PRIORITY_LEVELS);
    const text = `${name} priority ${priority}`;
    const { code, request } = brokerRequests.SEND_MESSAGE_V2;
    const fields = request.encode({
      producerGroup: 'writers',
      topic: PRIORITY_TOPIC,
      defaultTopic: 'none',
      defaultTopicQueueNums: PRIORITY_LEVELS,
      queueId: 0,
      sysFlag: 0,
      bornTimestamp: clock.wallMs(),
      flag: 0,
      properties: formatProperty(PROPERTY.PRIORITY, String(priority)),
    });
    const answer = await call({ code, fields, body: Buffer.from(text) });
    if (answer.code === 0) this.sent.set(text, clock.wallMs());
  }

  async #consume({ clock, random }: Runtime, popClient: PopClient): Promise<void> {
    const askedMs = clock.wallMs();
    const messages = await popClient.pop({ maxMsgNums: this.isSending ? 1 + random.below(6) : 32 });
    for (const message of messages) this.#check(message, askedMs, clock.wallMs());
    const suspended = messages.filter(({ handle }) => handle.retry === 0 && random.below(3) === 0);
    const done = messages.filter((message) => !suspended.includes(message));
    for (const { text } of done) this.finished.add(text);
    if (done.length > 0) await popClient.ackAll(done);
    for (const message of suspended) {
      const changed = await popClient.change(message, random.below(3000), true);
      if (changed === message || clock.wallMs() >= message.handle.popMs + INVISIBLE_MS) continue;
      const { popMs, invisibleMs } = changed.handle;
      this.#retriedFromMs.set(message.text, popMs + invisibleMs + INVISIBLE_MS);
    }
  }

  #check({ text, handle, retries }: PoppedMessage, askedMs: number, answeredMs: number): void {
    const { offset, popMs, queueId, retry } = handle;
    if (!text.endsWith(`priority ${queueId}`)) this.#broken.push(`${text} is in queue ${queueId}`);
    if (retry === 0) this.#deliveries.push({ text, queueId, offset, askedMs, answeredMs });
    else if (retries === 0) this.resumed++;
    else if (popMs < (this.#retriedFromMs.get(text) ?? 0)) {
      this.#broken.push(`the suspension of ${text} counts as a retry`);
    }
  }
}

async function repeat(
  { clock }: Runtime,
  pauseMs: number,
  step: () => Promise<void>,
): Promise<never> {
  for (;;) {
    await step().catch((error: unknown) => {
      if (!(error instanceof NetworkError)) throw error;
    });
    await sleep(clock, pauseMs);
  }
}
