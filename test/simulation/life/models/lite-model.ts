/** A producer and a consumer of lite topics. Every message comes, in order, and not after a later one. */
import { formatProperty, PROPERTY } from '../../../../protocol/mod.ts';
import type { Runtime } from '../../../../runtime/mod.ts';
import { LiteClient, type LiteMessage } from '../../clients/lite-client.ts';
import type { GroupClient } from '../group-client.ts';
import { type Complain, type Connect, type Model, repeat } from './model.ts';

const PARENT = 'sessions';

export class LiteModel implements Model {
  isSending = true;
  worked = 0;
  readonly #complain: Complain;
  /** The acknowledged texts, by lite topic. */
  readonly #sent = new Map<string, string[]>();
  /** The delivered texts, by offset. */
  readonly #seen = new Map<string, string[]>();
  /** Texts whose acknowledgement, and those of all before them, a broker has confirmed. */
  readonly #finished = new Set<string>();
  #names = ['one', 'two', 'three'];
  /** What the consumer has last subscribed to, by broker. */
  readonly #subscribed = new Map<string, string[]>();
  #count = 0;
  #awaitsAnswer = false;

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  get isDrained(): boolean {
    if (this.#awaitsAnswer) return false;
    return [...this.#sent].every(([name, texts]) =>
      texts.every((text) => this.#seen.get(name)?.includes(text)),
    );
  }

  async start(connect: Connect): Promise<void> {
    const [producer, consumer] = [connect(), connect()];
    await producer.createTopic(PARENT, '+message.type=LITE');
    await producer.createGroup('agents', { attributes: { '+lite.bind.topic': PARENT } });
    const client = new LiteClient(consumer.callMaster);
    void repeat(producer, 200, () => this.#send(producer));
    void repeat(consumer, 200, () => this.#pop(consumer.runtime, client, consumer.broker));
  }

  /** A lite topic ends with its last message, so new ones take over. */
  onExpiry(): void {
    this.#names = this.#names.map((name) => `${name}-next`);
  }

  finish(): void {
    for (const [name, texts] of this.#sent) {
      const delivered = this.#seen.get(name)?.filter((text) => texts.includes(text));
      if (String(delivered) !== String(texts)) {
        this.#complain(`${name} came as ${String(delivered)}, expected ${String(texts)}`);
      }
    }
  }

  async #send(client: GroupClient): Promise<void> {
    if (!this.isSending) return;
    const name = this.#names[client.runtime.random.below(this.#names.length)] as string;
    const text = `m${this.#count++}`;
    this.#awaitsAnswer = true;
    const offset = await client.send(PARENT, text, formatProperty(PROPERTY.LITE_TOPIC, name));
    this.#awaitsAnswer = false;
    if (offset !== undefined) this.#sent.set(name, [...(this.#sent.get(name) ?? []), text]);
  }

  async #pop({ random }: Runtime, client: LiteClient, broker: string): Promise<void> {
    const names = this.#names;
    if (this.#subscribed.get(broker) !== names) {
      if ((await client.change('COMPLETE_ADD', names)).code !== 0) return;
      this.#subscribed.set(broker, names);
    }
    const finished = new Set(this.#finished);
    const answer = await client.askToPop({
      hasSubscribed: true,
      pollTime: 500,
      invisibleTime: 800,
      maxMsgNum: 8,
    });
    if (answer.fields['lacksSubscription'] === 'true') this.#subscribed.delete(broker);
    const messages = LiteClient.messagesIn(answer);
    this.#check(messages, finished);
    if (messages.length > 0 && random.below(10) === 0) {
      await client.changeInvisibleTime(messages[0] as LiteMessage, 200, true);
    } else for (const message of messages) await client.ack(message);
  }

  /** `finished` is from before the pop. */
  #check(messages: readonly LiteMessage[], finished: ReadonlySet<string>): void {
    for (const { liteTopic, offset, text } of messages) {
      this.#note(liteTopic, offset, text);
      if (finished.has(text)) this.#complain(`${text} came again after a later message`);
      // A later pop proves that the acknowledgements before it had their effect.
      const isFirst = messages.find((other) => other.liteTopic === liteTopic)?.text === text;
      const before = isFirst ? this.#seen.get(liteTopic)?.[offset - 1] : undefined;
      if (before !== undefined) this.#finished.add(before);
    }
  }

  #note(name: string, offset: number, text: string): void {
    const seen = this.#seen.get(name) ?? [];
    this.#seen.set(name, seen);
    this.worked++;
    if (offset > seen.length) this.#complain(`${name} skipped from ${seen.length} to ${offset}`);
    if ((seen[offset] ??= text) !== text) this.#complain(`${name} has changed at ${offset}`);
  }
}
