/**
 * Requests about popped messages: acknowledgements and changes of the invisible time. As in
 * RocketMQ, a request with an expired or used receipt handle succeeds and changes nothing.
 */

import type { Handlers } from '../../../network/remoting/mod.ts';
import { batchAck, decodeAckBits } from '../../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  Failure,
  findPopHandle,
  isRetryTopic,
  ORDERED_REVIVE_QUEUE,
  type PopHandle,
  parsePopHandle,
  type RetryFlag,
  realTopicOf,
} from '../../../protocol/mod.ts';
import { type ConsumeQueue, LOADING } from '../../../store/mod.ts';
import { bitsOf } from './message-bits.ts';
import { lockAfterAck, lockAfterChange, offsetsOf, unackedOf } from './order-lock.ts';
import type { PopParts } from './parts.ts';
import type { PopService } from './pop-service.ts';
import { type Addressed, requireInvisibleTime, requireTopic } from './request-checks.ts';
import { type GroupQueue, type PopState, unusedPopMs } from './state.ts';

type Names = 'ACK_MESSAGE' | 'BATCH_ACK_MESSAGE' | 'CHANGE_MESSAGE_INVISIBLETIME';

interface Target extends Pick<PopHandle, 'startOffset' | 'popMs' | 'reviveQueueId'> {
  readonly queue: GroupQueue | undefined;
}

interface OneMessage extends Addressed {
  readonly extraInfo: string;
  readonly offset: number;
}

interface Change {
  readonly offset: number;
  readonly invisibleTime: number;
  readonly suspend?: boolean | undefined;
  readonly asksStale?: boolean | undefined;
}

export function ackHandlers(pop: PopService): Pick<Handlers<typeof brokerRequests>, Names> {
  const { parts } = pop;
  return {
    ACK_MESSAGE: ({ header, connection }) =>
      pop.serve(connection, (session) => {
        const target = requireTarget(parts, session.state, header);
        acknowledge(pop, session.state, target, (offset) => offset === header.offset);
        return session.answers.whenSafe({}, lateAck(parts));
      }),

    BATCH_ACK_MESSAGE: ({ body, connection }) =>
      pop.serve(connection, (session) => {
        const { state } = session;
        const acks = body.length === 0 ? [] : batchAck.decode(body).acks;
        if (acks.length === 0) {
          throw new Failure('MessageNotFound', 'Cannot acknowledge: the list is empty');
        }
        for (const { b, c, pt, q, r, rq, so, t } of acks) {
          const queue = state.findQueues(realTopicOf(t, c, requireRetryFlag(r)), c)?.get(q);
          acknowledge(
            pop,
            state,
            { queue, startOffset: so, popMs: pt, reviveQueueId: rq },
            decodeAckBits(so, b),
          );
        }
        return session.answers.whenSafe({}, lateAck(parts));
      }),

    CHANGE_MESSAGE_INVISIBLETIME: ({ header, connection }) =>
      pop.serve(connection, (session) => {
        const target = requireTarget(parts, session.state, header);
        requireInvisibleTime(parts, header.invisibleTime);
        const change =
          target.reviveQueueId === ORDERED_REVIVE_QUEUE ? changeLock : changeCheckpoint;
        return session.answers.whenSafe({
          header: change(pop, session.state, target, header),
        });
      }),
  };
}

/** Checks the request. As in RocketMQ, only an acknowledgement may name the queue's end offset. */
function requireTarget(parts: PopParts, state: PopState, header: OneMessage): Target {
  const { consumerGroup, offset, queueId } = header;
  const topic = storedTopicOf(header);
  requireOwnRetries(parts, topic, consumerGroup);
  const { queuesMax, stored } = requireTopic(parts, topic);
  if (queueId < 0 || queueId >= queuesMax) {
    throw new Failure('IllegalMessage', `queueId is ${queueId}, expected 0 to ${queuesMax - 1}`);
  }
  const { maxOffset } = stored.queue(queueId);
  const minOffset = findStart(parts, stored.queue(queueId), offset);
  const last = 'invisibleTime' in header ? maxOffset - 1 : maxOffset;
  if (offset < minOffset || offset > last) {
    throw new Failure(
      'MessageNotFound',
      `offset is ${offset}, expected at least ${minOffset} and less than ${maxOffset}`,
    );
  }
  const { startOffset, popMs, reviveQueueId } = parsePopHandle(header.extraInfo);
  const queue = state.findQueues(topic, consumerGroup)?.get(queueId);
  const locked = queue?.lock?.popTime === popMs ? offsetsOf(queue.lock) : [offset];
  if (offset > (locked[0] as number) && !locked.includes(offset)) {
    throw new Failure(
      'IllegalMessage',
      `offset is ${offset}, but the pop took ${locked.join(', ')}`,
    );
  }
  return { queue, startOffset, popMs, reviveQueueId };
}

/** The queue's minimum offset. Returns 0 if `offset` is surely valid, or if a disk read is needed. */
function findStart(parts: PopParts, queue: ConsumeQueue, offset: number): number {
  const isInLog = queue.isInMemory(queue.maxOffset) && offset >= queue.minOffset;
  return isInLog && offset < queue.maxOffset ? 0 : loadStart(parts, queue);
}

function loadStart({ store }: PopParts, queue: ConsumeQueue): number {
  const ifLoaded = store.coldReader.openReader(() => undefined);
  const start = ifLoaded(() => Math.min(queue.minOffset, queue.servedFrom));
  return start === LOADING ? 0 : start;
}

/** The topic that stores the message. For a retry, old clients name the original topic instead. */
function storedTopicOf({ consumerGroup, extraInfo, topic }: OneMessage): string {
  return findPopHandle(extraInfo)?.retry === 2 ? realTopicOf(topic, consumerGroup, 2) : topic;
}

/** Refuses another group's retry topic, which a forged receipt handle could reach through a proxy. */
function requireOwnRetries({ config, offsets }: PopParts, topic: string, group: string): void {
  if (!config.authorizationEnabled || !isRetryTopic(topic) || offsets.isReading(topic, group)) {
    return;
  }
  throw new Failure('MessageNotFound', `group ${group} has received nothing from this retry topic`);
}

function requireRetryFlag(text: string): RetryFlag {
  if (text === '0' || text === '1' || text === '2') return Number(text) as RetryFlag;
  throw new Failure(
    'MalformedRequest',
    `Cannot acknowledge: the retry flag is "${text.slice(0, 20)}", expected 0, 1 or 2`,
  );
}

function acknowledge(
  { polls }: PopService,
  state: PopState,
  { queue, startOffset, popMs, reviveQueueId }: Target,
  isAcked: (offset: number) => boolean,
): void {
  if (queue === undefined) return;
  if (reviveQueueId !== ORDERED_REVIVE_QUEUE) {
    const checkpoint = queue.findCheckpoint(startOffset, popMs);
    if (checkpoint !== undefined) state.ack(checkpoint, bitsOf(checkpoint.offsets, isAcked));
    return;
  }
  const isEarlier =
    queue.window === undefined
      ? ackQueueLock(state, queue, popMs, isAcked)
      : state.changeWindow(queue, (window) => window.ack(popMs, isAcked));
  if (isEarlier) polls.wakeGroup(queue.topic, queue.group);
}

/**
 * Returns whether the lock may now end earlier. That is so if all messages are acknowledged, or if they
 * have individual invisible times.
 */
function ackQueueLock(
  state: PopState,
  queue: GroupQueue,
  popMs: number,
  isAcked: (offset: number) => boolean,
): boolean {
  if (queue.lock?.popTime !== popMs) return false;
  const lock = lockAfterAck(queue.lock, isAcked);
  const [first] = unackedOf(lock);
  if (first === undefined) state.move(queue, Math.max(...offsetsOf(lock)) + 1);
  else state.move(queue, first, lock);
  return first === undefined || lock.ot !== undefined;
}

/** Moves the message to a new checkpoint that holds only this message. */
function changeCheckpoint(
  { parts }: PopService,
  state: PopState,
  target: Target,
  { asksStale, offset, invisibleTime, suspend = false }: Change,
) {
  const former = target.queue?.findCheckpoint(target.startOffset, target.popMs);
  const bit =
    former === undefined ? 0 : bitsOf(former.offsets, (at) => at === offset) & ~former.acked;
  const nowMs = parts.clock.wallMs();
  if (former === undefined || bit === 0) {
    return { popTime: nowMs, invisibleTime, reviveQid: target.reviveQueueId, isStale: asksStale };
  }
  const { queue, reviveQueueId } = former;
  const popMs = unusedPopMs([{ queue, startOffset: offset }], Math.max(nowMs, former.popMs));
  state.add(queue, {
    startOffset: offset,
    popMs,
    invisibleMs: invisibleTime,
    reviveQueueId,
    offsets: [offset],
    isSuspended: suspend,
  });
  state.ack(former, bit);
  return { popTime: popMs, invisibleTime, reviveQid: reviveQueueId };
}

/** Keeps the pop time, because acknowledgements identify the lock by that time. */
function changeLock(
  { parts, polls }: PopService,
  state: PopState,
  { queue, popMs }: Target,
  { asksStale, offset, invisibleTime, suspend }: Change,
) {
  const visibleMs = parts.clock.wallMs() + invisibleTime;
  const lock = queue?.lock ?? queue?.window?.findLineWith(offset)?.lock;
  const isHeld = lock?.popTime === popMs && unackedOf(lock).includes(offset);
  if (queue !== undefined && isHeld) {
    if (queue.window === undefined) {
      state.move(queue, queue.next, lockAfterChange(lock, offset, visibleMs, suspend));
    } else state.changeWindow(queue, (window) => window.change(popMs, offset, visibleMs, suspend));
    polls.wakeGroup(queue.topic, queue.group);
  }
  return {
    popTime: popMs,
    invisibleTime: Math.max(0, visibleMs - popMs),
    reviveQid: ORDERED_REVIVE_QUEUE,
    isStale: asksStale && !isHeld,
  };
}

/** The failure for an acknowledgement that timed out. A send would get the same code. */
function lateAck({ store }: PopParts): () => Failure {
  const { appendedEnd } = store;
  return () =>
    store.flushedEnd > appendedEnd
      ? new Failure('FlushSlaveTimeout', 'The acknowledgement is stored, but no slave has it yet')
      : new Failure('FlushDiskTimeout', 'The acknowledgement is stored, but not on disk yet');
}
