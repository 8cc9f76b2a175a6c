/** What must hold for the planted groups, on Gantry's brokers and on Java's. */
import { isDeepStrictEqual } from 'node:util';
import { expect, vi } from 'vitest';
import * as admin from '../../../admin/mod.ts';
import type { Planted } from './plant.ts';
import { situations, topicOf } from './situations.ts';

const RIPE_MS_MAX = 130_000;
const GROUPS_AT_ONCE = 6;
/** While a fault ripens, its group may be called behind. On a busy machine, members answer late. */
const VAGUE: readonly admin.VerdictKind[] = ['behind', 'catchingUp', 'memberSilent'];

/** Asks all groups until each has had its verdicts. A wrong verdict on the way fails the test. */
export async function expectVerdicts(
  connection: admin.Connection,
  { expected }: Planted,
): Promise<void> {
  const wrong = new Set<string>();
  const found = new Map<string, readonly admin.VerdictKind[]>();
  const read = async ([group, kinds]: readonly [string, readonly admin.VerdictKind[]]) => {
    const { verdicts } = await admin.diagnoseGroup(connection, group);
    const allowed = kinds.length === 0 ? [] : [...kinds, ...VAGUE, situations[group]?.before];
    // A Java member that misses a rebalance on a busy machine keeps its queues until the next one.
    if ((situations[group]?.members.length ?? 0) > 1) allowed.push('queueShared');
    for (const { kind, summary, advice } of verdicts) {
      const isRight = allowed.includes(kind) && !/\{\w+\}/.test(summary + advice);
      if (!isRight) wrong.add(`${group}: ${kind}`);
    }
    if (!isDeepStrictEqual(found.get(group), kinds)) {
      found.set(
        group,
        verdicts.map(({ kind }) => kind),
      );
    }
  };
  const readAll = async () => {
    const all = [...expected];
    while (all.length > 0) await Promise.all(all.splice(0, GROUPS_AT_ONCE).map(read));
    return found;
  };
  await expect.poll(readAll, { timeout: RIPE_MS_MAX, interval: 3000 }).toEqual(expected);
  expect([...wrong].join(', ')).toBe('');
}

/** On a busy machine a member can miss the deadline of one diagnosis, so it is asked again. */
export async function expectDiagnosis(
  connection: admin.Connection,
  group: string,
  expected: object,
  query: admin.DiagnosisQuery = {},
): Promise<admin.Diagnosis> {
  const read = async () => {
    const diagnosis = await admin.diagnoseGroup(connection, group, query);
    expect(diagnosis).toMatchObject(expected);
    return diagnosis;
  };
  return await vi.waitFor(read, { timeout: 30_000, interval: 1000 });
}

export async function expectJavaEvidence(connection: admin.Connection): Promise<void> {
  const stacks = expect.stringContaining('waitForDatabase');
  await expectDiagnosis(
    connection,
    'customs',
    {
      members: [{ protocol: 'remoting', isHanging: true, stacks }],
    },
    { withStacks: true },
  );
  for (const group of ['delivery', 'discounts', 'invoices']) {
    await expectDiagnosis(connection, group, {
      verdicts: [{ messages: [{ queueId: 0, queueOffset: 0 }] }],
    });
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
