/**
 * Handles the requests of lite consumers. If an ordinary POP consumer sends one of these requests, it
 * goes to the ordinary POP handler. As in POP, a request with an expired receipt handle succeeds and
 * changes nothing.
 */

import {
  type Handlers,
  NO_ANSWER,
  type Request,
  type ServerConnection,
} from '../../../network/remoting/mod.ts';
import { groupAttribute, type OrderInfo } from '../../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  Failure,
  isOneway,
  liteQueueOf,
  NO_BODY,
  ORDERED_REVIVE_QUEUE,
  parsePopHandle,
  responseCodes,
} from '../../../protocol/mod.ts';
import type { LightQueue } from '../../../store/mod.ts';
import { POP_MESSAGES_MAX } from '../../consume/pop/message-bits.ts';
import {
  lockAfterAck,
  lockAfterChange,
  lockedUntilMs,
  offsetsOf,
  unackedOf,
} from '../../consume/pop/order-lock.ts';
import {
  attemptOf,
  requireInTime,
  requireInvisibleTime,
  requireWithin,
  waitMsOf,
} from '../../consume/pop/request-checks.ts';
import type { LiteConsumers } from './lite-consumers.ts';
import { LitePop, type PopListener, type Popped } from './lite-pop.ts';
import { changeSubscriptions } from './subscriptions.ts';

type Table = typeof brokerRequests;
type Shared = 'ACK_MESSAGE' | 'CHANGE_MESSAGE_INVISIBLETIME' | 'NOTIFICATION';
type Names = 'POP_LITE_MESSAGE' | 'LITE_SUBSCRIPTION_CTL';
type PopHeader = Request<Table, 'POP_LITE_MESSAGE'>['header'];
type AckHeader = Request<Table, 'ACK_MESSAGE'>['header'];

interface Target {
  readonly queue: LightQueue | undefined;
  readonly group: string;
  readonly liteTopic: string;
  readonly offset: number;
  readonly popMs: number;
}

export function liteConsumerHandlers(lite: LiteConsumers): Pick<Handlers<Table>, Names> {
  return {
    LITE_SUBSCRIPTION_CTL: ({ body, connection }) => changeSubscriptions(lite, body, connection),
    POP_LITE_MESSAGE: (request) => (isOneway(request.command) ? NO_ANSWER : pop(lite, request)),
  };
}

export function withLiteConsumers(
  lite: LiteConsumers,
  ordinary: Pick<Handlers<Table>, Shared>,
): Pick<Handlers<Table>, Shared> {
  const { journal, parts } = lite;
  return {
    NOTIFICATION: (request) => {
      const { connection, header } = request;
      if (header.isLiteConsumer !== true) return ordinary.NOTIFICATION(request);
      const { clientId = '', consumerGroup, topic } = header;
      const named = { connection, userName: connection.userName, topic, consumerGroup, clientId };
      const nothing = {
        messagesMax: 0,
        invisibleMs: 0,
        attemptId: undefined,
        hasSubscribed: false,
      };
      const waitMs = waitMsOf(parts, header);
      return new Promise<Popped>((onPopped, onRefused) => {
        new LitePop(lite, { ...named, ...nothing, waitMs }, { onPopped, onRefused }).start();
      }).then(({ outcome }) => ({
        header: { hasMsg: outcome === 'found', pollingFull: outcome === 'full' },
      }));
    },

    ACK_MESSAGE: (request) => {
      const { header } = request;
      if (!isLite(lite, header)) return ordinary.ACK_MESSAGE(request);
      acknowledge(lite, header);
      return journal.whenSafe({});
    },

    CHANGE_MESSAGE_INVISIBLETIME: (request) => {
      const { header } = request;
      if (!isLite(lite, header)) return ordinary.CHANGE_MESSAGE_INVISIBLETIME(request);
      const target = requireTarget(lite, header);
      requireInvisibleTime(parts, header.invisibleTime);
      const visibleMs = parts.clock.wallMs() + header.invisibleTime;
      const isHeld = changeLock(lite, target, visibleMs, header.suspend === true);
      const isStale = header.asksStale && !isHeld;
      const invisibleTime = Math.max(0, visibleMs - target.popMs);
      return {
        header: { popTime: target.popMs, invisibleTime, reviveQid: ORDERED_REVIVE_QUEUE, isStale },
      };
    },
  };
}

/** Throws a `Failure` if the pop is not permitted. Otherwise calls `listener`, perhaps at once. */
export function startPop(
  lite: LiteConsumers,
  connection: ServerConnection,
  header: PopHeader,
  listener: PopListener,
): void {
  const { clientId, consumerGroup, invisibleTime, maxMsgNum, topic } = header;
  requireInTime(lite.parts, header);
  requireWithin('maxMsgNum', maxMsgNum, 1, POP_MESSAGES_MAX);
  requireInvisibleTime(lite.parts, invisibleTime);
  const request = {
    connection,
    userName: connection.userName,
    topic,
    consumerGroup,
    clientId,
    messagesMax: maxMsgNum,
    invisibleMs: invisibleTime,
    attemptId: attemptOf(header),
    waitMs: waitMsOf(lite.parts, header),
    hasSubscribed: header.hasSubscribed === true,
    asksRemoved: header.asksRemoved,
  };
  new LitePop(lite, request, listener).start();
}

/**
 * The caller must wait until the journal is safe before it sends a response with messages. Otherwise a
 * failover could lose an earlier acknowledgement, and the consumer would get an older message after
 * newer ones.
 */
export function responseOf(popped: Popped) {
  const { bytes, counts, invisibleMs, outcome, popMs, records, removedCount } = popped;
  const header = {
    popTime: popMs,
    invisibleTime: invisibleMs,
    reviveQid: ORDERED_REVIVE_QUEUE,
    orderCountInfo: counts.join(';'),
    lacksSubscription: outcome === 'unknownClient' || undefined,
    removedCount,
  };
  if (outcome !== 'found') {
    const code = outcome === 'full' ? responseCodes.POLLING_FULL : responseCodes.POLLING_TIMEOUT;
    return { code, remark: 'NO_MESSAGE_IN_QUEUE', header, body: NO_BODY };
  }
  const body = records.length === 1 ? (records[0] as Buffer) : Buffer.concat(records, bytes);
  return { code: responseCodes.SUCCESS, remark: 'FOUND', header, body };
}

async function pop(
  lite: LiteConsumers,
  { connection, header }: Request<Table, 'POP_LITE_MESSAGE'>,
) {
  const popped = await new Promise<Popped>((onPopped, onRefused) =>
    startPop(lite, connection, header, { onPopped, onRefused }),
  );
  const response = responseOf(popped);
  if (popped.outcome !== 'found') return response;
  return connection.countUntil(Promise.resolve(lite.journal.whenSafe(response)), popped.bytes);
}

/**
 * Whether a lite consumer sent this acknowledgement. A lite topic in the header is not enough: a group
 * without `lite.bind.topic` can get lite messages too, from the parent topic or as dead letters.
 */
export function isLite({ parts }: LiteConsumers, { consumerGroup, liteTopic }: AckHeader): boolean {
  if (!liteTopic) return false;
  return groupAttribute(parts.groups.peek(consumerGroup), 'lite.bind.topic') !== undefined;
}

function requireTarget({ journal, parts }: LiteConsumers, header: AckHeader): Target {
  const { consumerGroup: group, liteTopic = '', offset, queueId, topic } = header;
  journal.requireWritable();
  if (groupAttribute(parts.groups.peek(group), 'lite.bind.topic') !== topic) {
    throw new Failure('InvalidParameter', `Group ${group} does not have lite.bind.topic=${topic}`);
  }
  const name = liteQueueOf(topic, liteTopic);
  const queue = parts.store.light.find(name);
  if (offset > (queue?.maxOffset ?? 0) && offset > parts.store.light.nextOffset(name)) {
    const end = queue?.maxOffset ?? 0;
    throw new Failure('MessageNotFound', `offset is ${offset}, expected less than ${end}`);
  }
  const { popMs, reviveQueueId } = parsePopHandle(header.extraInfo);
  if (queueId !== 0 || reviveQueueId !== ORDERED_REVIVE_QUEUE) {
    throw new Failure('InvalidParameter', 'The receipt handle is not that of a lite topic');
  }
  return { queue, group, liteTopic, offset, popMs };
}

/** Throws a `Failure` to refuse the request. The answer must wait until the journal is safe. */
export function acknowledge(lite: LiteConsumers, header: AckHeader): void {
  const { journal, locks } = lite;
  const target = requireTarget(lite, header);
  const { group, liteTopic, offset, popMs, queue } = target;
  const position = queue && (journal.offsetOf(queue, group) ?? 0);
  if (queue === undefined || position === undefined || offset < position) return;
  const lock = locks.find(group, liteTopic)?.info;
  if (lock !== undefined) {
    if (lock.popTime === popMs) acknowledgeInLock(lite, queue, target, lock);
    return;
  }
  const isNext = offset === Math.max(position, queue.servedFrom);
  if (isNext && wasPopped(lite, queue, target)) journal.commit(queue.name, group, offset + 1);
}

// Whether a former master may have delivered this message in the pop at `popMs`. The message must be
// older than that pop, and its offset must not be reused from a lost message.
function wasPopped({ parts }: LiteConsumers, queue: LightQueue, { offset, popMs }: Target) {
  if (parts.lostOffsets.isReused({ topic: queue.name, queueId: 0 }, offset)) return false;
  return (parts.store.lightStoreTimeOf(queue, offset) ?? Infinity) <= popMs;
}

function acknowledgeInLock(
  lite: LiteConsumers,
  queue: LightQueue,
  target: Target,
  former: OrderInfo,
): void {
  const { journal, locks } = lite;
  const { group, liteTopic, offset } = target;
  const isOnly = former.o.length === 1 && former.o[0] === offset;
  const next = isOnly ? offset + 1 : acknowledgeOneOfSeveral(lite, target, former);
  if (next > offset) journal.commitConfirmed(queue, group, next);
  if (isOnly) locks.remove(group, liteTopic);
  const members = next < queue.maxOffset ? lite.find(group) : undefined;
  if (members !== undefined) lite.offer(members, liteTopic);
}

/** Returns the offset before which all messages are acknowledged. */
function acknowledgeOneOfSeveral(
  { locks }: LiteConsumers,
  { group, liteTopic, offset }: Target,
  former: OrderInfo,
): number {
  const offsets = offsetsOf(former);
  if (!offsets.includes(offset)) {
    throw new Failure(
      'IllegalMessage',
      `offset is ${offset}, but the pop took ${offsets.join(', ')}`,
    );
  }
  const info = lockAfterAck(former, (popped) => popped === offset);
  const [first] = unackedOf(info);
  if (first === undefined) locks.remove(group, liteTopic);
  else locks.set({ group, liteTopic, info, untilMs: lockedUntilMs(info) });
  return first ?? (offsets.at(-1) as number) + 1;
}

/**
 * Changes the lock of the whole lite topic, so all its popped messages become visible together. Returns
 * false if the pop no longer has the message.
 */
function changeLock(
  { locks }: LiteConsumers,
  { group, liteTopic, offset, popMs }: Target,
  visibleMs: number,
  isSuspended: boolean,
): boolean {
  let info = locks.find(group, liteTopic)?.info;
  const unacked = info?.popTime === popMs ? unackedOf(info) : [];
  if (info === undefined || !unacked.includes(offset)) return false;
  for (const changed of isSuspended ? unacked : [offset]) {
    info = lockAfterChange(info, changed, visibleMs, isSuspended);
  }
  locks.set({ group, liteTopic, info, untilMs: lockedUntilMs(info) });
  return true;
}
