/**
 * A producer of transactions. It leaves a third of them open until it is asked, and forgets those
 * whose end was acknowledged. A committed message comes exactly once, one that is rolled back never.
 */
import type { GroupClient } from '../group-client.ts';
import { answerCheck, begin, endForGood, endOf, heartbeatOf } from '../transactions.ts';
import type { Complain, Connect, Model } from './model.ts';
import { QueueModel } from './queue-model.ts';

const PAYMENTS = 'payments';
const PRODUCERS = 'payers';
const HEARTBEAT = heartbeatOf(PRODUCERS);

export class TransactionModel implements Model {
  readonly #complain: Complain;
  readonly queue: QueueModel;
  readonly #forgotten = new Set<string>();
  worked = 0;
  isSending = true;
  /** True if a transaction may also be decided in another broker group. */
  mayRepeat = false;

  constructor(complain: Complain) {
    this.#complain = complain;
    this.queue = new QueueModel(PAYMENTS, complain);
  }

  get isDrained(): boolean {
    return this.queue.isDrained;
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    await client.createTopic(PAYMENTS);
    void this.#produce(client);
    void this.#consume(connect());
  }

  /** Answers the checks of another broker group too. */
  async answerAt(client: GroupClient): Promise<never> {
    this.#answerChecks(client);
    for (;;) {
      await client.attempt('HEART_BEAT', {}, HEARTBEAT);
      await client.pause(400);
    }
  }

  audit(client: GroupClient): Promise<void> {
    return this.queue.audit(client);
  }

  onExpiry(): void {
    this.queue.onExpiry();
  }

  finish(): void {
    this.#checkCounts();
  }

  #answerChecks(client: GroupClient): void {
    client.onRequest = (command) => {
      if (!this.#forgotten.has(command.fields['msgId'] ?? '')) {
        answerCheck(client, PRODUCERS, command);
      }
    };
  }

  async #produce(client: GroupClient): Promise<never> {
    const { random } = client.runtime;
    this.#answerChecks(client);
    for (let count = 0; ; count++) {
      await client.pause(400);
      // A master asks only the producers that have sent it a heartbeat.
      await client.change('HEART_BEAT', {}, HEARTBEAT);
      if (!this.isSending) continue;
      const isCommitted = random.below(4) > 0;
      const half = await begin(
        client,
        { topic: PAYMENTS, producerGroup: PRODUCERS },
        `${isCommitted ? 'committed' : 'rolled back'} ${count}`,
      );
      if (half === undefined) continue;
      this.worked++;
      if (isCommitted) this.queue.expect(half.msgId);
      const way = random.below(3);
      if (way === 0) client.notify(endOf(half, false));
      else if (way === 1 && (await endForGood(client, half))) this.#forgotten.add(half.msgId);
    }
  }

  async #consume(client: GroupClient): Promise<never> {
    for (;;) {
      await client.pause(600);
      await this.queue.receive(client);
      this.#checkCounts();
    }
  }

  #checkCounts(): void {
    for (const [name, count] of this.queue.counts) {
      const isRight = (count === 1 || this.mayRepeat) && name.startsWith('committed');
      if (!isRight) this.#complain(`"${name}" is delivered ${count} times`);
    }
  }
}
