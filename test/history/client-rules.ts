/** The rules for clients that are closed, paused, stalled or overloaded. */
import { isCalm } from './calm.ts';
import { about, type Finding, type History } from './history.ts';

export function* findUnflushed(history: History): Iterable<Finding> {
  const byClient = Map.groupBy(history.messages.values(), ({ send }) => send.client);
  for (const flushed of history.all('flushed')) {
    for (const message of byClient.get(flushed.client)?.slice(0, flushed.sends) ?? []) {
      const result = message.acknowledged ?? message.refused;
      if (result !== undefined && history.rankOf(result) < history.rankOf(flushed)) continue;
      yield about(message, `had no result after ${flushed.call}`);
    }
  }
}

export function* findRefusals(history: History): Iterable<Finding> {
  for (const message of history.messages.values()) {
    const { refused, send } = message;
    if (!send.isSure || refused === undefined || refused.isRolledBack) continue;
    if (!isCalm(history, { fromMs: send.atMs, untilMs: refused.atMs })) continue;
    yield about(message, `was refused in a calm cluster: ${refused.reason}`);
  }
}

export function* findUnpaused(history: History): Iterable<Finding> {
  const byMember = Map.groupBy(history.all('began'), ({ member }) => member);
  for (const pause of history.all('hindered').filter(({ what }) => what === 'paused')) {
    for (const began of byMember.get(pause.client) ?? []) {
      const message = history.messages.get(began.id);
      const isInside = began.atMs > pause.askedMs && history.rankOf(began) < history.rankOf(pause);
      if (message && isInside) yield about(message, `came to ${began.member}, which was paused`);
    }
  }
}

export function* findCostlyGiveUps(history: History): Iterable<Finding> {
  for (const { atMs, group, id, member, retries } of history.all('began')) {
    const message = history.messages.get(id);
    if (message === undefined || retries === 0) continue;
    const failures = message.deliveries.filter(
      (it) => it.group === group && it.hasFailed && it.atMs <= atMs,
    ).length;
    if (retries <= failures) continue;
    if (!isCalm(history, { group, fromMs: message.send.atMs, untilMs: atMs })) continue;
    yield about(message, `came to ${member} as retry ${retries}, after ${failures} failures`);
  }
}
