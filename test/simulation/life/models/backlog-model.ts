/**
 * Much state for a new master to take over: ended transactions behind an open one, timers and light
 * queues. With slow processors, these few stand for millions.
 */
import { formatProperty, SYS_FLAG } from '../../../../protocol/mod.ts';
import type { GroupClient } from '../group-client.ts';
import type { Complain, Connect, Model } from './model.ts';

const TOPIC = 'backlog';
const ROUNDS = 10;
const A_ROUND = { transactions: 100, timers: 20, lightQueues: 50 };
/** Longer than a life, unless it skips time. */
const WAIT_SECONDS = 1800;

export class BacklogModel implements Model {
  worked = 0;
  isSending = true;
  readonly #complain: Complain;
  readonly #lightQueues: string[] = [];

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  async start(connect: Connect): Promise<void> {
    const client = connect();
    await client.createTopic(TOPIC);
    await begin(client, formatProperty('CHECK_IMMUNITY_TIME_IN_SECONDS', String(WAIT_SECONDS)));
    const timer = formatProperty('TIMER_DELAY_SEC', String(WAIT_SECONDS));
    for (let round = 0; round < ROUNDS; round++) {
      await Promise.all(times(A_ROUND.transactions, (at) => rollBack(client, `${round}-${at}`)));
      await Promise.all(times(A_ROUND.timers, () => client.send(TOPIC, 'timer', timer)));
      const names = times(A_ROUND.lightQueues, (at) => `%LMQ%backlog${round}-${at}`);
      const property = formatProperty('INNER_MULTI_DISPATCH', names.join(','));
      if ((await client.send(TOPIC, 'light', property)) === undefined) continue;
      this.#lightQueues.push(...names);
    }
    void this.#sample(client);
  }

  async #sample(client: GroupClient): Promise<never> {
    for (;;) {
      await client.pause(400);
      const topic = this.#lightQueues[client.runtime.random.below(this.#lightQueues.length)] ?? '';
      const ask = () => client.attempt('GET_MAX_OFFSET', { topic, queueId: 0 });
      const { offset } = (await client.readFromMaster(ask)).fields;
      if (offset === '1') this.worked++;
      else this.#complain(`${topic}: end is ${offset}, expected 1`);
    }
  }
}

function times<T>(length: number, make: (index: number) => T): T[] {
  return Array.from({ length }, (_, index) => make(index));
}

function begin(client: GroupClient, more: string) {
  return client.attemptSend(TOPIC, 'half', {
    properties: formatProperty('TRAN_MSG', 'true') + formatProperty('PGROUP', TOPIC) + more,
    sysFlag: SYS_FLAG.transactionPrepared,
    bornTimestamp: client.runtime.clock.wallMs(),
  });
}

async function rollBack(client: GroupClient, key: string): Promise<void> {
  const answer = await begin(client, formatProperty('UNIQ_KEY', key));
  if (answer === undefined) return;
  const { msgId = '', queueOffset = '' } = answer.fields;
  await client.ask('END_TRANSACTION', {
    producerGroup: TOPIC,
    tranStateTableOffset: queueOffset,
    commitLogOffset: Number.parseInt(msgId.slice(-16), 16),
    commitOrRollback: SYS_FLAG.transactionRollback,
  });
}
