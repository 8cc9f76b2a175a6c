/** Those who wait for a message without reading a queue, one row each. None of them may lose it. */
import { deadLetterTopic, formatProperty } from '../../../../protocol/mod.ts';
import { Violation } from '../../checks/violation.ts';
import { PopClient } from '../../clients/pop-client.ts';
import { answerCheck, begin, endForGood, type Half, heartbeatOf } from '../transactions.ts';
import type { Visit } from './visit.ts';

/** Begins to wait. Call the result after `waitMs` or later: it resolves when the message has come. */
type Waiter = (visit: Visit, waitMs: number) => Promise<() => Promise<void>>;

export const waiters = {
  async 'a timed message'(visit, waitMs) {
    const [topic, group] = [await visit.createTopic('timed'), await visit.createGroup('sleepers')];
    const properties = formatProperty('TIMER_DELAY_MS', String(waitMs));
    const { name } = await visit.send({ topic }, 0, { properties });
    return async () => {
      while (!(await visit.read(group, { topic })).names.includes(name)) {
        await visit.client.pause(200);
      }
    };
  },

  async 'a message that was popped and not acknowledged'(visit, invisibleTime) {
    const [topic, group] = [await visit.createTopic('popped'), await visit.createGroup('poppers')];
    const fields = { topic, consumerGroup: group, invisibleTime };
    const consumer = new PopClient(visit.client.callMaster, fields);
    const { name } = await visit.send({ topic });
    const receive = async (): Promise<void> => {
      while (!(await consumer.texts().catch((): string[] => [])).includes(name)) {
        await visit.client.pause(200);
      }
    };
    await receive();
    return receive;
  },

  async 'a dead letter'(visit) {
    const [topic, group] = [await visit.createTopic('poison'), await visit.createGroup('failing')];
    const { answer, name } = await visit.send({ topic });
    const offset = Number.parseInt(answer.fields['msgId']?.slice(-16) ?? '', 16);
    await visit.insist('CONSUMER_SEND_MSG_BACK', { group, offset, delayLevel: -1 });
    await visit.consume(group, { topic }, [name]);
    const letters = { topic: deadLetterTopic(group) };
    return async () => {
      await visit.consume(await visit.createGroup('undertakers'), letters, [name]);
      await visit.insist('DELETE_TOPIC_IN_BROKER', letters);
    };
  },

  /** The producer returns with a commit and a rollback, and waits to be asked about a third message. */
  async 'an open transaction'(visit) {
    const [topic, group] = [await visit.createTopic('open'), await visit.createGroup('payees')];
    const producerGroup = visit.nameOf('travellers');
    const client = visit.connect();
    const open = async (name: string): Promise<Half> =>
      (await begin(client, { topic, producerGroup }, visit.nameOf(name))) ?? open(name);
    const [late, undone] = [await open('committed late'), await open('rolled back late')];
    const asked = await open('committed when asked');
    return async () => {
      const isConfirmed = await endForGood(client, late);
      await endForGood(client, undone);
      client.onRequest = (command) => {
        const isForgotten = isConfirmed && command.fields['msgId'] === late.msgId;
        if (!isForgotten) answerCheck(client, producerGroup, command);
      };
      await client.pause(200);
      let { names } = await visit.read(group, { topic });
      if (isConfirmed && !names.includes(late.msgId)) {
        throw new Violation('a late commit is confirmed, and delivers nothing');
      }
      while (![late, asked].every(({ msgId }) => names.includes(msgId))) {
        await client.attempt('HEART_BEAT', {}, heartbeatOf(producerGroup));
        await client.pause(400);
        ({ names } = await visit.read(group, { topic }));
      }
      if (names.length > 2) throw new Violation(`two commits deliver ${names.join(', ')}`);
    };
  },
} as const satisfies Readonly<Record<string, Waiter>>;

export type WaiterName = keyof typeof waiters;

/** All of `names` begin to wait. The result lets the rest of `waitMs` pass, and demands their messages. */
export async function beginToWait(visit: Visit, names: readonly WaiterName[], waitMs: number) {
  const { cluster } = visit.world;
  const returns = new Map<WaiterName, () => Promise<void>>();
  for (const name of names) {
    returns.set(name, await visit.complete(`${name} is stored`, waiters[name](visit, waitMs)));
  }
  const dueMs = cluster.simulation.nowMs + waitMs;
  return async (): Promise<void> => {
    if (cluster.simulation.nowMs < dueMs) await cluster.skip(dueMs - cluster.simulation.nowMs);
    await cluster.heal();
    for (const [name, receive] of returns) await visit.complete(`${name} comes`, receive());
  };
}
