/**
 * Producers and consumers of lite topics and of a light queue, one set for each broker of a group.
 * They do not know the master. Each producer has its own lite topics and numbers its messages.
 */
import { decodeRecords, PROPERTY, responseCodes } from '../../protocol/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { LiteClient, type LiteMessage } from './lite-client.ts';

const LITE_TOPICS = ['one', 'two', 'three'];
const BROKERS = ['a', 'b', 'c'];
const LIGHT = { topic: '%LMQ%all', queueId: 0, consumerGroup: '%LMQ%reader' };

export class LiteConsumers {
  isSending = true;
  /** The acknowledged texts, by lite topic or light queue. */
  readonly sent = new Map<string, string[]>();
  /** The delivered texts, by offset. */
  readonly #seen = new Map<string, string[]>();
  /** Texts whose acknowledgement, and those of all before them, a broker has confirmed. */
  readonly #finished = new Set<string>();
  readonly #broken: string[] = [];
  #count = 0;

  get hasSeenAll(): boolean {
    return [...this.sent].every(([name, texts]) =>
      texts.every((text) => this.#seen.get(name)?.includes(text)),
    );
  }

  start(runtime: Runtime, broker: string): void {
    const remoting = new RemotingClient(runtime, { callTimeoutMs: 1500 });
    const client = new LiteClient((request) => remoting.call(broker, request), broker);
    const repeat = async (pauseMs: number, step: () => Promise<unknown>): Promise<void> => {
      for (;;) {
        await step()
          .catch(() => undefined)
          .then(() => sleep(runtime.clock, pauseMs));
      }
    };
    void repeat(40, () =>
      this.#send(client, `${broker[0]}-${LITE_TOPICS[runtime.random.below(3)]}`),
    );
    void repeat(90, () => this.#send(client, LIGHT.topic, PROPERTY.INNER_MULTI_DISPATCH));
    void repeat(50, () => this.#pop(runtime, client));
    void repeat(200, () => this.#pull(client));
  }

  findBroken(): string[] {
    const misordered = [...this.sent].filter(([name, texts]) => {
      const delivered = this.#seen.get(name)?.filter((text) => texts.includes(text));
      // Three producers write to the light queue.
      return name !== LIGHT.topic && String(delivered) !== String(texts);
    });
    return [...this.#broken, ...misordered.map(([name]) => `${name} came in another order`)];
  }

  async #send(client: LiteClient, name: string, property?: string): Promise<void> {
    if (!this.isSending) return;
    const text = `m${this.#count++}`;
    const { code } = await client.send(name, text, property);
    if (code === responseCodes.SUCCESS) this.sent.set(name, [...(this.sent.get(name) ?? []), text]);
  }

  async #pop({ random }: Runtime, client: LiteClient): Promise<void> {
    const finished = new Set(this.#finished);
    const answer = await client.askToPop({
      hasSubscribed: true,
      pollTime: 500,
      invisibleTime: 800,
      maxMsgNum: 8,
    });
    if (answer.fields['lacksSubscription'] === 'true') {
      await client.change(
        'COMPLETE_ADD',
        BROKERS.flatMap((broker) => LITE_TOPICS.map((name) => `${broker}-${name}`)),
      );
    }
    const messages = LiteClient.messagesIn(answer);
    for (const { liteTopic, offset, text } of messages) {
      this.#note(liteTopic, offset, text);
      if (finished.has(text)) this.#broken.push(`${text} came again after a later message`);
      // A later pop proves that the acknowledgements before it had their effect.
      const isFirst = messages.find((other) => other.liteTopic === liteTopic)?.text === text;
      const before = isFirst ? this.#seen.get(liteTopic)?.[offset - 1] : undefined;
      if (before !== undefined) this.#finished.add(before);
    }
    if (messages.length > 0 && random.below(10) === 0) {
      await client.changeInvisibleTime(messages[0] as LiteMessage, 200, true);
    } else for (const message of messages) await client.ack(message);
  }

  async #pull(client: LiteClient): Promise<void> {
    const { code, fields } = await client.ask('QUERY_CONSUMER_OFFSET', LIGHT);
    if (code !== responseCodes.SUCCESS) return;
    const queueOffset = Number(fields['offset']);
    const terms = {
      maxMsgNums: 32,
      sysFlag: 4,
      commitOffset: 0,
      suspendTimeoutMillis: 0,
      subscription: '*',
      subVersion: 0,
    };
    const answer = await client.ask('PULL_MESSAGE', { ...LIGHT, ...terms, queueOffset });
    if (answer.code === responseCodes.PULL_OFFSET_MOVED) {
      this.#broken.push(`offset ${queueOffset} is illegal`);
    }
    if (answer.code !== responseCodes.SUCCESS) return;
    for (const [index, { body }] of [...decodeRecords(answer.body)].entries()) {
      this.#note(LIGHT.topic, queueOffset + index, body.toString());
    }
    await client.ask('UPDATE_CONSUMER_OFFSET', {
      ...LIGHT,
      commitOffset: Number(answer.fields['nextBeginOffset']),
    });
  }

  #note(name: string, offset: number, text: string): void {
    const seen = this.#seen.get(name) ?? [];
    this.#seen.set(name, seen);
    if (offset > seen.length) this.#broken.push(`${name} skipped from ${seen.length} to ${offset}`);
    if ((seen[offset] ??= text) !== text) this.#broken.push(`${name} has changed at ${offset}`);
  }
}
