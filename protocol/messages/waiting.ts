/**
 * The kinds of waiting message. Such a message is stored in a topic of the broker, and its properties
 * name its real topic and queue. To deliver it, the broker stores a copy there.
 */
import {
  HALF_TOPIC,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
  TRANSACTION_EXPIRED_TOPIC,
} from './topic-names.ts';

interface Kind {
  readonly topic: string;
  /** Metrics and spans show this word. */
  readonly waitsFor: 'delay' | 'transaction';
  /** Whether the broker delivers messages from this topic. */
  readonly isDelivered: boolean;
}

const KINDS: readonly Kind[] = [
  // Messages with a delivery time, their recalls, and the revive notes of POP.
  { topic: TIMER_TOPIC, waitsFor: 'delay', isDelivered: true },
  // Messages with a delay level.
  { topic: SCHEDULE_TOPIC, waitsFor: 'delay', isDelivered: true },
  { topic: HALF_TOPIC, waitsFor: 'transaction', isDelivered: true },
  // Transactions that were given up. To resume one, the broker stores it in the half topic again.
  { topic: TRANSACTION_EXPIRED_TOPIC, waitsFor: 'transaction', isDelivered: false },
];

/** Only in these topics can the property `REAL_TOPIC` be trusted. Elsewhere a client can forge it. */
export const HOLDING_TOPICS = topicsOf(() => true);
/** The topics whose messages will be stored once more. */
export const WAITING_TOPICS = topicsOf(({ isDelivered }) => isDelivered);
export const DELAY_TOPICS = topicsOf(({ waitsFor }) => waitsFor === 'delay');
export const UNDECIDED_TOPICS = topicsOf(({ waitsFor }) => waitsFor === 'transaction');

/** What the messages of `topic` wait for. Undefined unless it is one of `WAITING_TOPICS`. */
export function findAwaited(topic: string): Kind['waitsFor'] | undefined {
  for (const kind of KINDS) if (kind.isDelivered && kind.topic === topic) return kind.waitsFor;
  return undefined;
}

function topicsOf(fits: (kind: Kind) => boolean): readonly string[] {
  return KINDS.filter(fits).map(({ topic }) => topic);
}
