/**
 * A producer of transactions. It leaves a third of them open until it is asked, and forgets those
 * whose end was acknowledged. A committed message comes exactly once, one that is rolled back never.
 */
import {
  brokerRequests,
  type Command,
  clientRequests,
  responseCodes,
  SYS_FLAG,
} from '../../../protocol/mod.ts';
import type { Outgoing } from '../../../remoting/mod.ts';
import type { GroupClient } from '../group-client.ts';
import type { Complain, Connect, Model } from './model.ts';
import { QueueModel } from './queue-model.ts';

const PAYMENTS = 'payments';
const PRODUCERS = 'payers';
const HEARTBEAT = JSON.stringify({
  clientID: 'payer',
  producerDataSet: [{ groupName: PRODUCERS }],
});

interface Half {
  readonly msgId: string;
  readonly tranStateTableOffset: number;
  readonly commitLogOffset: number;
}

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
      if (!this.#forgotten.has(command.fields['msgId'] ?? '')) answerCheck(client, command);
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
      const half = await begin(client, `${isCommitted ? 'committed' : 'rolled back'} ${count}`);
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

async function begin(client: GroupClient, msgId: string): Promise<Half | undefined> {
  const properties = Object.entries({ TRAN_MSG: true, PGROUP: PRODUCERS, UNIQ_KEY: msgId })
    .map(([name, value]) => `${name}\u0001${value}\u0002`)
    .join('');
  const answer = await client.attemptSend(PAYMENTS, msgId, {
    properties,
    sysFlag: SYS_FLAG.transactionPrepared,
    bornTimestamp: client.runtime.clock.wallMs(),
  });
  if (answer === undefined) return undefined;
  const { msgId: offsetId = '', queueOffset } = answer.fields;
  const commitLogOffset = Number.parseInt(offsetId.slice(-16), 16);
  return { msgId, tranStateTableOffset: Number(queueOffset), commitLogOffset };
}

function answerCheck(client: GroupClient, { code, fields }: Command): void {
  if (code !== clientRequests.CHECK_TRANSACTION_STATE.code) return;
  const { commitLogOffset, msgId = '', tranStateTableOffset } = fields;
  const place = {
    tranStateTableOffset: Number(tranStateTableOffset),
    commitLogOffset: Number(commitLogOffset),
  };
  client.notify(endOf({ msgId, ...place }, true));
}

/** As a proxy does it: with an answer, and again at the next broker. */
async function endForGood(client: GroupClient, half: Half): Promise<boolean> {
  for (let attempt = 0; attempt < 3; attempt++) {
    const answer = await client.call(endOf(half, false)).catch(() => undefined);
    if (answer?.code === responseCodes.SUCCESS) return true;
    await client.changeBroker();
  }
  return false;
}

function endOf(half: Half, fromTransactionCheck: boolean): Outgoing {
  const { code, request } = brokerRequests.END_TRANSACTION;
  const commitOrRollback = half.msgId.startsWith('committed')
    ? SYS_FLAG.transactionCommit
    : SYS_FLAG.transactionRollback;
  const decision = { producerGroup: PRODUCERS, commitOrRollback, fromTransactionCheck };
  return { code, fields: request.encode({ ...half, ...decision }) };
}
