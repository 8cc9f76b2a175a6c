/** Consumers at another broker group, to which an acting master passes waiting messages on. */
import type { GroupClient } from '../group-client.ts';
import type { MessageModel } from './message-model.ts';
import type { Complain, Connect, Model } from './model.ts';
import { QueueModel } from './queue-model.ts';
import { TransactionModel } from './transaction-model.ts';

type Source = MessageModel | TransactionModel;

export class EscapeModel implements Model {
  /** How many messages of each topic came through the other group. */
  readonly escaped = new Map<string, number>();
  isSending = true;
  readonly #complain: Complain;
  readonly #sources: readonly Source[];
  readonly #connect: Connect;

  /** `connect` gives a client of the other group. The messages of `sources` may now come twice. */
  constructor(complain: Complain, sources: readonly Source[], connect: Connect) {
    this.#complain = complain;
    this.#sources = sources;
    this.#connect = connect;
    for (const source of sources) source.mayRepeat = true;
  }

  get worked(): number {
    return this.#sources.reduce((sum, { worked }) => sum + worked, 0);
  }

  async start(): Promise<void> {
    for (const source of this.#sources) {
      const client = this.#connect();
      await client.createTopic(source.queue.topic);
      if (source instanceof TransactionModel) void source.answerAt(this.#connect());
      void this.#receive(client, source.queue);
    }
  }

  async #receive(client: GroupClient, home: QueueModel): Promise<never> {
    const queue = new QueueModel(home.topic, this.#complain);
    const seen = new Set<string>();
    for (;;) {
      await client.pause(400);
      await queue.receive(client);
      for (const name of queue.counts.keys()) {
        if (seen.has(name)) continue;
        seen.add(name);
        home.noteElsewhere(name);
        this.escaped.set(`escaped: ${home.topic}`, seen.size);
      }
    }
  }
}
