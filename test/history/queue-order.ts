/** The rules of the checker about the offsets that senders and consumers of a queue are told. */
import type { EventOf, Place } from './events.ts';
import type { Finding, History, Message, Subscription } from './history.ts';

type Exact = Place & { readonly offset: number };

export function* findFallingOffsets(history: History): Iterable<Finding> {
  const newest = new Map<string, { readonly message: Message; readonly offset: number }>();
  for (const message of history.messages.values()) {
    const { send, acknowledged } = message;
    const place = acknowledged?.place;
    if (!send.keepsOrder || !isExact(place)) continue;
    const key = `${send.client} ${send.topic} ${queueOf(place)}`;
    const before = newest.get(key);
    newest.set(key, { message, offset: place.offset });
    if (before === undefined || before.offset < place.offset) continue;
    if (history.mayBeGone(before.message)) continue;
    const text = `${send.id} is at ${textOf(place)}, but ${before.message.send.id} at ${before.offset}`;
    yield { text, messages: [before.message, message] };
  }
}

export function* findJumps(history: History): Iterable<Finding> {
  for (const subscription of history.subscriptions) {
    const { group, offsets } = subscription.first;
    if (offsets === undefined) continue;
    const seen = new Set<string>();
    const highest = new Map<string, number>();
    for (const { message, place } of listDeliveries(history, subscription)) {
      if (seen.has(textOf(place))) continue;
      seen.add(textOf(place));
      const before = highest.get(queueOf(place)) ?? place.offset - 1;
      highest.set(queueOf(place), Math.max(before, place.offset));
      if (offsets === 'rising' ? place.offset > before : place.offset <= before + 1) continue;
      const text = `${group} got ${textOf(place)} of ${message.send.topic} after offset ${before}`;
      yield { text, messages: [message], subscription };
    }
  }
}

export function* findPassedOver(history: History): Iterable<Finding> {
  for (const { message, subscription, delivery } of history.debts) {
    const { group, offsets } = subscription.first;
    const { place } = message.acknowledged;
    if (offsets === undefined || delivery === undefined || !isExact(place)) continue;
    const isFromThere = (it: EventOf<'delivered'>): boolean =>
      it.group === group && isExact(it.place) && textOf(it.place) === textOf(place);
    if (message.deliveries.some(isFromThere) || history.mayBeGone(message)) continue;
    const text = `${message.send.id} came to ${group}, but never from ${textOf(place)}`;
    yield { text, messages: [message], subscription };
  }
}

function listDeliveries(history: History, { first }: Subscription) {
  return history.all('delivered').flatMap(({ id, group, place }) => {
    const message = history.messages.get(id);
    const isOwn = group === first.group && message?.send.topic === first.topic;
    return isOwn && isExact(place) ? { message, place } : [];
  });
}

function isExact(place: Place | undefined): place is Exact {
  return place?.offset !== undefined;
}

function queueOf({ brokerGroup, queueId }: Place): string {
  return `${brokerGroup}/${queueId}`;
}

function textOf(place: Exact): string {
  return `${queueOf(place)}@${place.offset}`;
}
