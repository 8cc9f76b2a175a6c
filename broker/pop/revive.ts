/**
 * Copies messages whose invisible time has passed to their group's retry topic. The copy is in the log
 * before the journal says that the message is done, so a crash can repeat it but not lose it.
 */
import {
  isDerivedTopic,
  ORIGIN_PROPERTIES,
  PROPERTY,
  type RecordView,
} from '../../protocol/mod.ts';
import type { AppendStatus } from '../../store/mod.ts';
import { MessageReader } from '../storing/message-reader.ts';
import { COPIES_PER_TURN, copiesOfTurn, copyOf, storeMessage } from '../storing/store-message.ts';
import type { Topic } from '../topics/topic.ts';
import { newTopic } from '../topics/topic-config.ts';
import type { PopParts } from './parts.ts';
import { positionsIn } from './positions.ts';
import { type Checkpoint, type PopState, unusedPopMs, visibleMsOf } from './state.ts';

/** The statuses after which the same message can be stored later. */
const TEMPORARY: readonly AppendStatus[] = ['busy', 'fenced', 'notWritable'];
/** How often a retry looks for room in the share of its tenant. */
const ROOM_MS = 5000;
const REPAIR_MS = 5000;
const TOPICS_PER_SAVE = 1000;

export class Revive {
  readonly #parts: PopParts;
  readonly #state: PopState;
  readonly #reader: MessageReader;

  constructor(parts: PopParts, state: PopState) {
    this.#parts = parts;
    this.#state = state;
    this.#reader = new MessageReader(parts.store);
  }

  /** Does one turn's share of what is due. False if it has to wait for the store. */
  run(): boolean {
    const { clock, diskShares, store } = this.#parts;
    const nowMs = clock.wallMs();
    const logEnd = store.appendedEnd + COPIES_PER_TURN.bytes;
    const countMax = copiesOfTurn(this.#parts.intake);
    for (let count = 0; count < countMax && store.appendedEnd < logEnd; count++) {
      const checkpoint = this.#state.firstDue;
      if (checkpoint === undefined || checkpoint.dueMs > nowMs) break;
      if (diskShares.holdsRetries(checkpoint.queue.group)) {
        this.#state.postponeFirst(nowMs + ROOM_MS);
        continue;
      }
      const index = checkpoint.offsets.findIndex((_, at) => (checkpoint.acked & (1 << at)) === 0);
      if (!store.isWritable || !this.#attempt(checkpoint, checkpoint.offsets[index] as number)) {
        return false;
      }
      this.#state.ack(checkpoint, 1 << index);
    }
    return true;
  }

  /** The next master would meet a bug too, so it only postpones the message. */
  #attempt(checkpoint: Checkpoint, offset: number): boolean {
    try {
      return this.#revive(checkpoint, offset);
    } catch (error) {
      const { topic, queueId } = checkpoint.queue;
      this.#parts.internalErrors.contain('a POP retry', error, { topic, queueId, offset });
      return this.#postpone(checkpoint, offset);
    }
  }

  #revive(checkpoint: Checkpoint, offset: number): boolean {
    const { store, topics } = this.#parts;
    const queue = topics.find(checkpoint.queue.topic)?.stored.queue(checkpoint.queue.queueId);
    if (queue === undefined) return true;
    const kept = store.findOutsideLog(queue, offset);
    if (kept instanceof Buffer) return this.#copy(checkpoint, offset, this.#reader.read(kept));
    if (kept !== undefined) return this.#postpone(checkpoint, offset);
    // A newer message of its key has replaced it.
    if (offset < (queue.topic.cleanup?.keptEnd?.(queue) ?? 0)) return true;
    if (offset < queue.minOffset || offset >= queue.maxOffset) {
      return this.#copy(checkpoint, offset, undefined);
    }
    if (!store.isIntact(queue, offset)) return this.#postpone(checkpoint, offset);
    return this.#copy(checkpoint, offset, this.#reader.find(queue.logOffsetOf(offset)));
  }

  /** The message waits in a new checkpoint, so that other messages need not wait. */
  #postpone(checkpoint: Checkpoint, offset: number): true {
    const nowMs = this.#parts.clock.wallMs();
    const popMs = unusedPopMs([{ queue: checkpoint.queue, startOffset: offset }], nowMs);
    this.#state.add(checkpoint.queue, {
      ...checkpoint,
      startOffset: offset,
      popMs,
      invisibleMs: REPAIR_MS,
      offsets: [offset],
    });
    return true;
  }

  #copy(checkpoint: Checkpoint, offset: number, record: RecordView | undefined): boolean {
    const { config, diskShares, intake, log, metrics, schedule, topics } = this.#parts;
    const { topic, group, queueId } = checkpoint.queue;
    const retries = topics.find(this.#retryTopicOf(checkpoint)) ?? this.#createTopics(checkpoint);
    const target = { topic: retries, queueId: config.useSeparateRetryQueue ? queueId : 0 };
    if (retries.isSaved && target.queueId >= retries.config.readQueueNums) {
      topics.grow(retries, this.#retryQueuesOf(checkpoint));
    }
    // The topic must be on disk before its first message. The end of the turn starts the save.
    schedule();
    if (!retries.isSaved) return false;
    // With an offset in the retry topic, the copy counts as lag of the group.
    positionsIn(this.#parts, this.#state, { topic: retries, group, startsAtEnd: false });
    const status = record && this.#store(record, target, checkpoint);
    if (status !== undefined && TEMPORARY.includes(status)) return false;
    if (status === 'stored') {
      diskShares.countRetry(group, intake.output.logEnd - intake.output.logOffset);
      metrics.rocketmq_pop_revive_retry_messages_total
        .labelled({ topic, consumer_group: group, put_status: 'PUT_OK' })
        .add(1);
    } else {
      const reason = status ?? 'it is no longer in the log';
      log.warn('Cannot deliver an unacknowledged message again', {
        topic,
        group,
        queueId,
        offset,
        reason,
      });
    }
    return true;
  }

  #retryTopicOf({ queue }: Checkpoint): string {
    return this.#parts.retryOwners.targetOf(queue.topic, queue.group);
  }

  #retryQueuesOf({ queue }: Checkpoint): number {
    const { config, topics } = this.#parts;
    if (!config.useSeparateRetryQueue) return 1;
    return Math.max(queue.queueId + 1, topics.find(queue.topic)?.config.writeQueueNums ?? 1);
  }

  /** Also creates the retry topics of other due checkpoints, because all groups wait for each save. */
  #createTopics(first: Checkpoint): Topic {
    const { clock, topics } = this.#parts;
    const topic = this.#createTopic(this.#retryTopicOf(first), first);
    const nowMs = clock.wallMs();
    let left = TOPICS_PER_SAVE;
    for (const checkpoint of this.#state.open) {
      if (visibleMsOf(checkpoint) > nowMs) continue;
      const name = this.#retryTopicOf(checkpoint);
      if (topics.find(name) !== undefined) continue;
      this.#createTopic(name, checkpoint);
      if (--left === 0) break;
    }
    return topic;
  }

  /** The offset makes the group the owner before any other can take the name. */
  #createTopic(name: string, checkpoint: Checkpoint): Topic {
    const { offsets, topics } = this.#parts;
    const { group } = checkpoint.queue;
    const topic = topics.create(newTopic(name, this.#retryQueuesOf(checkpoint)));
    if (!offsets.has(name, group)) offsets.commit(name, group, 0, topic.stored.queue(0).servedFrom);
    return topic;
  }

  #store(
    record: RecordView,
    target: { readonly topic: Topic; readonly queueId: number },
    { isSuspended, popMs, queue }: Checkpoint,
  ): AppendStatus {
    const { intake } = this.#parts;
    const { properties } = this.#reader;
    if (!isDerivedTopic(queue.topic)) for (const name of ORIGIN_PROPERTIES) properties.delete(name);
    if (record.reconsumeTimes === 0 || !properties.has(PROPERTY.FIRST_POP_TIME)) {
      properties.set(PROPERTY.FIRST_POP_TIME, String(popMs));
    }
    const copy = {
      ...copyOf(record, { ...target, properties: properties.bytes() }),
      reconsumeTimes: record.reconsumeTimes + (isSuspended === true ? 0 : 1),
    };
    const status = storeMessage(intake, copy);
    if (status === 'stored' || TEMPORARY.includes(status)) return status;
    // There may be no room for the added property, which is only for information.
    properties.delete(PROPERTY.FIRST_POP_TIME);
    return storeMessage(intake, { ...copy, properties: properties.bytes() });
  }
}
