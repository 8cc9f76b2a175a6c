/** The events of a history, sorted by message and by consumer group, and what each group is owed. */
import { ABSENT, type Event, type EventOf, type Place } from './events.ts';

export interface Message {
  readonly send: EventOf<'send'>;
  acknowledged?: EventOf<'acknowledged'>;
  refused?: EventOf<'refused'>;
  readonly deliveries: EventOf<'delivered'>[];
}

export type AcknowledgedMessage = Message & Required<Pick<Message, 'acknowledged'>>;

/** What one group reads of one topic, from its first member on until the group is deleted. */
export interface Subscription {
  readonly first: EventOf<'subscribed'>;
  readonly members: readonly EventOf<'subscribed'>[];
  /** When the group was deleted, or `Infinity`. */
  readonly endMs: number;
}

/** A message that a group must get. */
export interface Debt {
  readonly message: AcknowledgedMessage;
  readonly subscription: Subscription;
  /** From when on it could be delivered. */
  readonly dueMs: number;
  /** The first delivery. */
  readonly attempt: EventOf<'delivered'> | undefined;
  /** The first one at which the handler has not failed. */
  readonly delivery: EventOf<'delivered'> | undefined;
}

/** What a rule of the checker has against a history. */
export interface Finding {
  readonly text: string;
  /** The messages that show it. */
  readonly messages: readonly Message[];
  readonly subscription?: Subscription | undefined;
  /** The answer that is wrong, if it is no message. */
  readonly answer?: EventOf<'seen' | 'reported'>;
}

/**
 * A member counts when a broker hears it. That is at its start, unless its topic acknowledges no send for
 * `msMin` just then. It then has `reachMs` from the end of that outage, as docs/concepts/filters-and-retries.md says.
 */
const OUTAGE = { msMin: 1000, reachMs: 60_000 };

export class History {
  readonly events: readonly Event[];
  readonly messages = new Map<string, Message>();
  /** Deliveries of messages that nobody has sent. */
  readonly strays: EventOf<'delivered'>[] = [];
  readonly subscriptions: readonly Subscription[];
  /** For each subscription in the order of the sends. */
  readonly debts: readonly Debt[];
  readonly #byType: Map<Event['type'], Event[]>;
  readonly #ranks: Map<Event, number>;

  /** The events of several clients may follow each other. */
  constructor(events: readonly Event[]) {
    this.events = events.toSorted((one, other) => one.atMs - other.atMs);
    this.#ranks = new Map(this.events.map((event, rank) => [event, rank]));
    this.#byType = Map.groupBy(this.events, ({ type }) => type);
    for (const send of this.all('send')) this.messages.set(send.id, { send, deliveries: [] });
    for (const event of this.all('acknowledged')) this.#require(event.id).acknowledged = event;
    for (const event of this.all('refused')) this.#require(event.id).refused = event;
    for (const event of this.all('delivered')) {
      (this.messages.get(event.id)?.deliveries ?? this.strays).push(event);
    }
    this.subscriptions = this.#listSubscriptions();
    this.debts = this.subscriptions.flatMap((subscription) => this.#listDebts(subscription));
  }

  all<T extends Event['type']>(type: T): readonly EventOf<T>[] {
    return (this.#byType.get(type) ?? []) as EventOf<T>[];
  }

  /** Its position in the history. Events of one millisecond keep the order in which they were written. */
  rankOf(event: Event): number {
    return this.#ranks.get(event) ?? Number.NaN;
  }

  /** Including those that have failed. */
  deletionsOf(kind: 'topic' | 'group', name: string): EventOf<'changed'>[] {
    return this.all('changed').filter(
      (change) => change.kind === kind && change.name === name && change.state === ABSENT,
    );
  }

  /** Whether a deletion of its topic or a loss that the guarantees allow may have removed it. */
  mayBeGone({ send, acknowledged }: Message, untilMs = Infinity): boolean {
    const isDeleted = this.deletionsOf('topic', send.topic).some(
      ({ askedMs, atMs }) => atMs >= send.atMs && askedMs <= untilMs,
    );
    const storedMs = acknowledged?.atMs ?? Infinity;
    const isLost = this.all('disturbed').some(
      ({ losesFromMs, atMs }) =>
        losesFromMs !== undefined && storedMs >= losesFromMs && send.atMs <= atMs,
    );
    return isDeleted || isLost;
  }

  #require(id: string): Message {
    const message = this.messages.get(id);
    if (message === undefined) throw new Error(`Cannot read the history: "${id}" was never sent`);
    return message;
  }

  #listSubscriptions(): Subscription[] {
    const endOf = ({ group, atMs }: EventOf<'subscribed'>): number =>
      this.deletionsOf('group', group).find(({ askedMs }) => askedMs >= atMs)?.askedMs ?? Infinity;
    const grouped = Map.groupBy(this.all('subscribed'), (it) =>
      [it.group, it.topic, endOf(it)].join(),
    );
    return Array.from(grouped.values(), (members) => {
      const first = members[0] as EventOf<'subscribed'>;
      return { first, members, endMs: endOf(first) };
    });
  }

  #listDebts(subscription: Subscription): Debt[] {
    const { first, members } = subscription;
    const gone = new Set(this.all('left').map(({ member }) => member));
    const staying = members
      .filter(({ member }) => !gone.has(member))
      .map((member) => ({ member, sinceMs: this.#findMemberSinceMs(member, members) }));
    const isAfterRemoval = this.all('disturbed').some(
      (it) => it.removesRead && it.atMs < first.atMs,
    );
    const beginMs = first.from === 'last' || isAfterRemoval ? first.atMs : -Infinity;
    const isOwed = (message: Message): message is AcknowledgedMessage => {
      const { send, acknowledged, refused } = message;
      if (send.topic !== first.topic || acknowledged === undefined) return false;
      if (refused?.isNotStored || send.atMs <= beginMs) return false;
      return staying.some(
        // A group may pass a message before a member joins that wants it.
        ({ member, sinceMs }) =>
          wants(member, send) && (sinceMs < send.atMs || members.every((it) => wants(it, send))),
      );
    };
    return [...this.messages.values()].filter(isOwed).map((message) => {
      const own = message.deliveries.filter(
        ({ group, atMs }) => group === first.group && atMs >= (first.askedMs ?? -Infinity),
      );
      return {
        message,
        subscription,
        dueMs: Math.max(message.acknowledged.atMs, message.send.dueMs ?? 0, first.atMs),
        attempt: own[0],
        delivery: own.find(({ hasFailed }) => !hasFailed),
      };
    });
  }

  /** When the filter of a member begins to count. See `OUTAGE`. */
  #findMemberSinceMs(
    { atMs, topic }: EventOf<'subscribed'>,
    members: readonly EventOf<'subscribed'>[],
  ): number {
    if (members.every(({ tags }) => tags === undefined)) return atMs;
    let [beginMs, endMs] = [-Infinity, Infinity];
    for (const { acknowledged, send } of this.messages.values()) {
      if (acknowledged === undefined || send.topic !== topic) continue;
      if (acknowledged.atMs < atMs) beginMs = Math.max(beginMs, acknowledged.atMs);
      else endMs = Math.min(endMs, acknowledged.atMs);
    }
    const isUnserved = Number.isFinite(beginMs) && endMs - beginMs > OUTAGE.msMin;
    const isDisturbed = this.all('disturbed').some((it) => it.askedMs <= atMs && atMs <= it.atMs);
    return isUnserved && isDisturbed ? endMs + OUTAGE.reachMs : atMs;
  }
}

export function about(message: Message, text: string): Finding {
  return { text: `${message.send.id} of ${message.send.topic} ${text}`, messages: [message] };
}

export function wants({ tags }: EventOf<'subscribed'>, { tag }: EventOf<'send'>): boolean {
  return tags === undefined || (tag !== undefined && tags.includes(tag));
}

/** The places that its answer and its deliveries name, each once. */
export function placesOf({ acknowledged, deliveries }: Message): string[] {
  const places = [acknowledged, ...deliveries].map((event) => event?.place);
  return [...new Set(places.flatMap((it) => (it?.offset === undefined ? [] : textOf(it))))];
}

function textOf({ brokerGroup, queueId, offset }: Place): string {
  return `${brokerGroup}/${queueId}@${offset}`;
}
