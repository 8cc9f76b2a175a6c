/** The rules of the checker about queues that a reader has read to their ends. */
import type { EventOf, Place } from './events.ts';
import { type Finding, type History, type Message, wants } from './history.ts';

type Listing = EventOf<'listed'>;

/** A client was told that a message is at an offset. */
interface Claim {
  readonly message: Message;
  readonly offset: number;
  /** A loss that the guarantees allow may have cut it off the end of its queue. */
  readonly mayBeCut: boolean;
}

export function* findMisplaced(history: History): Iterable<Finding> {
  for (const listings of listByQueue(history)) {
    for (const [index, listing] of listings.entries()) {
      const { topic, place, ids } = listing;
      const where = (offset: number) => `${topic} ${place.brokerGroup}/${place.queueId}@${offset}`;
      for (const [at, id] of ids.entries()) {
        if (history.messages.has(id)) continue;
        yield { text: `${where(place.offset + at)} has unsent ${id}`, messages: [] };
      }
      for (const claim of listClaims(history, listing, listings[index - 1])) {
        const { message, offset, mayBeCut } = claim;
        const found = ids[offset - place.offset];
        if (found === message.send.id || (found === undefined && mayBeCut)) continue;
        const text = `${where(offset)} has ${found ?? 'nothing'}, not ${message.send.id}`;
        yield { text, messages: [message] };
      }
    }
  }
}

export function* findSkipped(history: History): Iterable<Finding> {
  const stored = listByQueue(history).flatMap((listings) =>
    (listings.at(-1)?.ids ?? []).flatMap((id) => history.messages.get(id) ?? []),
  );
  for (const subscription of history.subscriptions) {
    const { first } = subscription;
    for (const message of first.from === 'first' ? stored : []) {
      const { send, deliveries } = message;
      if (send.topic !== first.topic || !wants(first, send)) continue;
      if (deliveries.some(({ group }) => group === first.group)) continue;
      const text = `${send.id} of ${send.topic} is stored, but never came to ${first.group}`;
      yield { text, messages: [message], subscription };
    }
  }
}

function listByQueue(history: History): Listing[][] {
  const queueOf = ({ topic, place }: Listing) => [topic, place.brokerGroup, place.queueId].join();
  return [...Map.groupBy(history.all('listed'), queueOf).values()];
}

/** What the listing `before` has shown, and what clients were told between the two. */
function listClaims(history: History, listing: Listing, before: Listing | undefined): Claim[] {
  const { topic, askedMs, place: first } = listing;
  const claims: Claim[] = [];
  const add = (id: string, place: Place | undefined, isListed: boolean): void => {
    const message = history.messages.get(id);
    if (message?.send.topic !== topic || place?.offset === undefined) return;
    if (place.brokerGroup !== first.brokerGroup || place.queueId !== first.queueId) return;
    if (place.offset < first.offset) return;
    const mayBeCut = !isListed && history.mayBeGone(message);
    claims.push({ message, offset: place.offset, mayBeCut });
  };
  for (const [at, id] of before?.ids.entries() ?? []) {
    add(id, { ...first, offset: (before?.place.offset ?? 0) + at }, true);
  }
  for (const { id, place, atMs } of [...history.all('acknowledged'), ...history.all('delivered')]) {
    if (atMs > (before?.askedMs ?? -Infinity) && atMs <= askedMs) add(id, place, false);
  }
  return claims;
}
