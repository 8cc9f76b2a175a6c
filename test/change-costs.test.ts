/** A change costs its own size: counted in bytes and requests of simulated servers. */
import { expect, test } from 'vitest';
import { countTransactions } from '../admin/mod.ts';
import { PROPERTY } from '../protocol/mod.ts';
import {
  beginTransactions,
  makeDeadLetters,
  resendAll,
  watchCommand,
} from './costs/admin-commands.ts';
import { restartMembers } from './costs/restarted-members.ts';
import { changes, LargeTables } from './costs/saved-changes.ts';
import { withAdminWorld } from './fakes/admin-world.ts';
import { STORE } from './fakes/broker-world.ts';

const marksIn = (text: string): string[] => [...new Set(text.match(/mark\d/g))].sort();

test('a change of a large table writes its own size, and survives a power failure', async () => {
  const it = new LargeTables(500);
  await it.start();
  for (const [name, change] of Object.entries(changes)) {
    // The first change may give a file of an earlier release its version.
    await it.bytesOf(change, 'mark1');
    expect(await it.bytesOf(change, 'mark2'), name).toBeLessThan(3000);
    expect(await it.bytesOf(change, 'mark3'), name).toBeLessThan(3000);
  }
  await it.ask('AUTH_DELETE_USER', { username: 'n499' });
  await it.ask('DELETE_SUBSCRIPTIONGROUP', { groupName: 'n499' });
  await it.ask('DELETE_TOPIC_IN_BROKER', { topic: 'n499' });
  expect(it.host.readFile(`${STORE}/config/gantry-users.json`).toString()).toContain('"n499"');
  // The second start has only the JSON files, because the first one takes in the lines.
  for (const start of [1, 2]) {
    it.host.crash();
    await it.start();
    for (const [name, { read }] of Object.entries(changes)) {
      const text = await read(it.ask);
      expect(marksIn(text), `${name} ${start}`).toEqual(['mark1', 'mark2', 'mark3']);
      expect([text.includes('n498'), text.includes('n499')], name).toEqual([true, false]);
    }
  }
  expect(it.host.readFile(`${STORE}/config/gantry-users-0`)).toHaveLength(0);
});

test('a small group hears of each change at once', async () => {
  const { delaysMs } = await restartMembers({ members: 10, restarts: 3, stepMs: 50 });
  expect(Math.max(...delaysMs)).toBeLessThan(25);
});

test('a large group hears of the first change at once, and of later ones together', async () => {
  const members = 400;
  const { delaysMs, notices } = await restartMembers({ members, restarts: 20, stepMs: 50 });
  expect(notices).toBeLessThanOrEqual(3 * members);
  expect(delaysMs[0]).toBeLessThan(25);
  expect(Math.max(...delaysMs)).toBeLessThan(1700);
});

test('counting transactions reads none of them', () =>
  withAdminWorld(1, async (it) => {
    const startMs = it.runtime.clock.wallMs();
    await beginTransactions(it, 1000);
    const { answerBytes, result } = await watchCommand(it, 0, countTransactions);
    expect(result).toMatchObject([{ open: 1000, isCut: false }, { open: 0 }]);
    expect(Math.abs((result[0]?.oldestTimestamp ?? 0) - startMs)).toBeLessThan(1000);
    expect(answerBytes).toBeGreaterThan(0);
    expect(answerBytes).toBeLessThan(20_000);
  }));

test('dead letters share their round trips, and keep the order of their message groups', () =>
  withAdminWorld(1, async (it) => {
    const [count, groups, roundTripMs] = [400, 50, 100];
    await makeDeadLetters(it, count, (index) => `group-${index % groups}`);
    const { durationMs, result } = await watchCommand(it, roundTripMs, resendAll);
    expect(result.filter(({ outcome }) => outcome === 'sent')).toHaveLength(count);
    expect(durationMs / roundTripMs).toBeGreaterThan(count / groups);
    expect(durationMs / roundTripMs).toBeLessThan(count / 4);
    const copies = (await it.stored('orders')).slice(count);
    expect(copies).toHaveLength(count);
    const byGroup = Map.groupBy(copies, ({ properties }) => properties.get(PROPERTY.SHARDING_KEY));
    expect(byGroup.size).toBe(groups);
    for (const own of byGroup.values()) {
      const numbers = own.map(({ body }) => Number(String(body)));
      expect(numbers).toEqual(numbers.toSorted((one, other) => one - other));
    }
  }));
