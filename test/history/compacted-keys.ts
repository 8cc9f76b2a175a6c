/** The rule of the checker about compacted topics. */
import type { Finding, History, Message } from './history.ts';

export function* findLostKeys(history: History): Iterable<Finding> {
  for (const { topic, askedMs, ids } of history.all('reread')) {
    const read = ids.flatMap((id) => history.messages.get(id)?.send ?? []);
    for (const message of listNewestOfKeys(history, topic, askedMs)) {
      const { send } = message;
      const rank = history.rankOf(send);
      if (read.some((it) => it.key === send.key && history.rankOf(it) >= rank)) continue;
      yield { text: `${topic} lacks ${send.id}, the newest of ${send.key}`, messages: [message] };
    }
  }
}

/** Of the messages that were acknowledged before `untilMs`. */
export function listNewestOfKeys(history: History, topic: string, untilMs: number): Message[] {
  const newest = new Map<string, Message>();
  for (const message of history.messages.values()) {
    const { send, acknowledged } = message;
    if (send.topic !== topic || send.key === undefined || acknowledged === undefined) continue;
    if (acknowledged.atMs < untilMs) newest.set(send.key, message);
  }
  return [...newest.values()];
}
