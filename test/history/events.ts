/**
 * A history: what clients asked and what they were told, in the order in which it happened. It holds
 * nothing that a server knows about itself. Programs in other languages write one event as one line of
 * JSON. All times are milliseconds of one clock.
 */

/** Where a message is stored, as an answer or a first delivery names it. */
export interface Place {
  readonly brokerGroup: string;
  readonly queueId: number;
  /** Absent if the client is not told. */
  readonly offset?: number | undefined;
  /** When it was stored there, if a consumer is told. */
  readonly storedMs?: number | undefined;
}

/** Written before the request leaves. An application that tries again takes a new id. */
export interface Send {
  readonly type: 'send';
  /** Unique in the history. The body carries it. */
  readonly id: string;
  readonly client: string;
  readonly topic: string;
  /** An ordered subscription gets the messages of one key in the order in which they were sent. */
  readonly key?: string | undefined;
  readonly tag?: string | undefined;
  /** It must not be delivered before this time. */
  readonly dueMs?: number | undefined;
  /** In its queue it comes after all that its client has sent before. */
  readonly keepsOrder?: boolean | undefined;
  /** The client promises to store it in one place only. */
  readonly isOnce?: boolean | undefined;
  /** The client promises that only a disturbance of the cluster makes it fail. */
  readonly isSure?: boolean | undefined;
  /** Its sender has no right to send it. */
  readonly isForbidden?: boolean | undefined;
}

/** For a transaction: the application has decided to commit it. */
export interface Acknowledged {
  readonly type: 'acknowledged';
  readonly id: string;
  readonly place?: Place | undefined;
  /** It becomes visible at an unknown time, as a transaction does that waits for its check. */
  readonly isPending?: boolean | undefined;
}

export interface Refused {
  readonly type: 'refused';
  readonly id: string;
  /** It must never be delivered: the answer says so, or it was rolled back or recalled. */
  readonly isNotStored?: boolean | undefined;
  /** The application has decided to roll it back. */
  readonly isRolledBack?: boolean | undefined;
  readonly reason?: string | undefined;
}

/** A call that waits for started sends has resolved. */
export interface Flushed {
  readonly type: 'flushed';
  readonly client: string;
  readonly call: 'flush' | 'close';
  /** The client had started so many sends when the call was made. */
  readonly sends: number;
}

/** Written when a member has started, or when its first receive is answered. */
export interface Subscribed {
  readonly type: 'subscribed';
  readonly group: string;
  readonly member: string;
  readonly topic: string;
  /** Where the group begins, if this is its first member. */
  readonly from: 'first' | 'last';
  /** When the member began to start; by default the time of the event. */
  readonly askedMs?: number | undefined;
  /** A group that begins at the end may also get messages up to this age. */
  readonly recentMs?: number | undefined;
  /** By default all. */
  readonly tags?: readonly string[] | undefined;
  readonly isOrdered?: boolean | undefined;
  /** It gets every message of a queue, with such offsets. Repeats do not count. */
  readonly offsets?: 'rising' | 'without gaps' | undefined;
  /** No message may take longer, once the cluster has had time to recover from a disturbance. */
  readonly withinMs?: number | undefined;
}

/** The member has closed. A group is owed only what a member wants that stays until the end. */
export interface Left {
  readonly type: 'left';
  readonly member: string;
}

/** A handler has begun. If it gives the message up at its client's signal, no delivery follows. */
export interface Began {
  readonly type: 'began';
  readonly id: string;
  readonly group: string;
  readonly member: string;
  /** How many retries the message has had, as the client says. */
  readonly retries: number;
}

/** Written before the member acknowledges or commits the message. */
export interface Delivered {
  readonly type: 'delivered';
  readonly id: string;
  readonly group: string;
  readonly member?: string | undefined;
  /** Absent for a retry, which has another place. */
  readonly place?: Place | undefined;
  /** The handler has failed, so the message must come again. */
  readonly hasFailed?: boolean | undefined;
}

/** A reader has read a queue to its end. Nothing of its topic expires or is deleted. */
export interface Listed {
  readonly type: 'listed';
  readonly topic: string;
  /** Of the first id. */
  readonly place: Place & { readonly offset: number };
  readonly askedMs: number;
  /** One for each offset. In place of a damaged or absent message is a text that is no id. */
  readonly ids: readonly string[];
}

/** An administrator has asked for `state`, which is `absent` for a deletion. */
export interface Changed {
  readonly type: 'changed';
  readonly kind: 'topic' | 'group';
  readonly name: string;
  readonly state: string;
  readonly askedMs: number;
  /** Otherwise it has failed, and may hold in some places or in all. */
  readonly isDone: boolean;
}

/** What a broker group or a name server has answered, in the words of `Changed`. */
export interface Seen extends Pick<Changed, 'kind' | 'name' | 'state' | 'askedMs'> {
  readonly type: 'seen';
  readonly where: string;
}

/** What a tool has reported of a consumer group, without a word that its report is incomplete. */
export interface Reported {
  readonly type: 'reported';
  readonly group: string;
  readonly askedMs: number;
  readonly lag?: number | undefined;
  readonly isHealthy?: boolean | undefined;
}

/** A reader has read a compacted topic from its start. */
export interface Reread {
  readonly type: 'reread';
  readonly topic: string;
  readonly askedMs: number;
  /** The newest of each key. */
  readonly ids: readonly string[];
}

/** What was done to the cluster. Time limits do not count from `askedMs` until the event. */
export interface Disturbed {
  readonly type: 'disturbed';
  readonly what: string;
  readonly askedMs: number;
  /** No client may have to wait because of it, so time limits do count. */
  readonly isHarmless?: boolean | undefined;
  /** How long clients may feel it after the event; by default a minute. */
  readonly recoveryMs?: number | undefined;
  /** The guarantees allow it to lose what was acknowledged from this time until the event. */
  readonly losesFromMs?: number | undefined;
  /** From now on, messages go once they are read. A later group is owed none from before its start. */
  readonly removesRead?: boolean | undefined;
}

/** What an application did to its own client, from `askedMs` until the event. */
export interface Hindered {
  readonly type: 'hindered';
  readonly what: 'replaced' | 'paused' | 'stalled' | 'overloaded';
  /** A sender or a member. */
  readonly client: string;
  /** That of a member. */
  readonly group?: string | undefined;
  readonly askedMs: number;
}

export type Happening =
  | Send
  | Acknowledged
  | Refused
  | Flushed
  | Subscribed
  | Left
  | Began
  | Delivered
  | Listed
  | Changed
  | Seen
  | Reported
  | Reread
  | Disturbed
  | Hindered;

export type Timed<T> = T & { readonly atMs: number };
export type Event = Timed<Happening>;
export type EventOf<T extends Event['type']> = Extract<Event, { readonly type: T }>;

/** Adds the time to a happening, and appends it to a history. */
export type Write = (happening: Happening) => void;

export const ABSENT = 'absent';
