/** What must hold for the planted groups, on Gantry's brokers and on Java's. */
import { expect } from 'vitest';
import * as admin from '../../../admin/mod.ts';
import type { Planted } from './plant.ts';
import { situations, topicOf } from './situations.ts';

const RIPE_MS_MAX = 100_000;
/** While a fault ripens, its group may be called behind, but nothing else. */
const VAGUE: readonly admin.VerdictKind[] = ['behind', 'catchingUp'];

/** Asks until all groups have their verdicts at once. A wrong verdict on the way fails the test. */
export async function expectVerdicts(
  connection: admin.Connection,
  { expected }: Planted,
): Promise<void> {
  const wrong = new Set<string>();
  const readKinds = async () => {
    const all = Array.from(expected, async ([group, kinds]) => {
      const { verdicts } = await admin.diagnoseGroup(connection, group);
      const allowed = kinds.length === 0 ? [] : [...kinds, ...VAGUE, situations[group]?.before];
      for (const { kind, summary, advice } of verdicts) {
        const isRight = allowed.includes(kind) && !/\{\w+\}/.test(summary + advice);
        if (!isRight) wrong.add(`${group}: ${summary}`);
      }
      return [group, verdicts.map(({ kind }) => kind)] as const;
    });
    return new Map(await Promise.all(all));
  };
  await expect.poll(readKinds, { timeout: RIPE_MS_MAX, interval: 3000 }).toEqual(expected);
  expect([...wrong]).toEqual([]);
}

export async function expectJavaEvidence(connection: admin.Connection): Promise<void> {
  const hanging = await admin.diagnoseGroup(connection, 'customs', { withStacks: true });
  expect(hanging.members).toMatchObject([{ protocol: 'remoting', isHanging: true }]);
  expect(hanging.members[0]?.stacks).toContain('waitForDatabase');
  for (const group of ['delivery', 'discounts', 'invoices']) {
    const { verdicts } = await admin.diagnoseGroup(connection, group);
    expect(verdicts[0]?.messages).toMatchObject([{ queueId: 0, queueOffset: 0 }]);
  }
  const failing = await admin.diagnoseGroup(connection, 'loyalty');
  expect(failing.verdicts[0]?.messages[0]?.topic).toBe('%RETRY%loyalty');

  expect(await kindsInLife(connection, 'accounts', 'traced')).toBe('born stored received consumed');
  expect(await kindsInLife(connection, 'addresses', 'order-0-1')).toBe('born stored filteredOut');
  expect(await kindsInLife(connection, 'loyalty', 'order-0-0')).toMatch(
    /^born stored failed retried failed /,
  );

  const { producers } = await admin.listProducers(connection, { topic: topicOf('accounts') });
  const all = await admin.listProducers(connection);
  expect(all.producers.filter(({ group }) => group === 'shop')).toMatchObject([
    { language: 'JAVA', address: expect.stringMatching(/^127\./) },
  ]);
  // Its only message is no longer among the newest.
  expect(producers.map(({ group }) => group)).not.toContain('shop');

  const message = await requireByKey(connection, 'accounts', 'traced');
  expect(await admin.consumeNow(connection, { group: 'accounts', message })).toMatchObject({
    result: 'CR_SUCCESS',
  });
  expect(await admin.consumeNow(connection, { group: 'loyalty', message })).toMatchObject({
    isSuccess: false,
    remark: expect.stringContaining('the database refuses the order'),
  });
}

export async function kindsInLife(connection: admin.Connection, group: string, key: string) {
  const life = await admin.readMessageLife(connection, await requireByKey(connection, group, key));
  return life.steps.map(({ kind }) => kind).join(' ');
}

export async function requireByKey(connection: admin.Connection, group: string, key: string) {
  const [message] = await admin.findMessagesByKey(connection, { topic: topicOf(group), key });
  if (message === undefined) throw new Error(`No message of ${group} has the key ${key}`);
  return message;
}
