/**
 * Finds messages that RocketMQ still has to deliver and that this version cannot deliver: those that
 * consumers popped and did not acknowledge.
 */
import { PROPERTY, reviveTopic, TIMER_TOPIC } from '../../protocol/mod.ts';
import type { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import { MessageReader, type ReadableStore } from '../storing/message-reader.ts';
import type { WaitingAtStart } from '../timers/timers.ts';
import { PoppedMessages } from './popped-messages.ts';

const REVIVE_GROUP = 'CID_RMQ_SYS_REVIVE_GROUP';

export interface PendingParts {
  readonly store: ReadableStore;
  readonly offsets: Pick<ConsumerOffsets, 'find'>;
  readonly clusterName: string;
  /** Timed messages that wait for RocketMQ; undefined if this program used the store last. */
  readonly waiting: WaitingAtStart | undefined;
}

/** Returns the group of each popped message. */
export function findPopped(parts: PendingParts): string[] {
  const { store, offsets, clusterName } = parts;
  const revive = reviveTopic(clusterName);
  const popped = new PoppedMessages();
  const reader = new MessageReader(store);
  const { properties } = reader;
  for (const { body } of notesOfTimer(parts, reader, revive)) {
    popped.add(properties.get(PROPERTY.TAGS), body);
  }
  for (const queue of store.queuesOf(revive)) {
    // RocketMQ commits the offset of the last processed note, not of the next one.
    const next = (offsets.find(revive, REVIVE_GROUP, queue.queueId) ?? -1) + 1;
    for (const { body } of reader.from(queue, next)) {
      popped.add(properties.get(PROPERTY.TAGS), body);
    }
  }
  return [...popped.groups()];
}

/** The notes about popped messages wait in the timer until these messages are due again. */
function* notesOfTimer({ store, waiting }: PendingParts, reader: MessageReader, revive: string) {
  if (waiting === undefined) return;
  for (const logOffset of waiting.onWheel(revive)) {
    const message = reader.find(logOffset);
    if (message !== undefined) yield message;
  }
  for (const message of reader.from(store.topic(TIMER_TOPIC).queue(0), waiting.queueOffset)) {
    if (reader.properties.get(PROPERTY.REAL_TOPIC) === revive) yield message;
  }
}
