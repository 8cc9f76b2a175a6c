/**
 * Requests of lite consumers. Those that they share with other POP consumers are passed on unless they
 * name a lite topic. As there, a request with an expired receipt handle succeeds and changes nothing.
 */
import { groupAttribute, type OrderInfo } from '../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  Failure,
  isOneway,
  liteQueueOf,
  ORDERED_REVIVE_QUEUE,
  parsePopHandle,
  responseCodes,
} from '../../protocol/mod.ts';
import {
  type Handlers,
  NO_ANSWER,
  type Request,
  type Response,
  type ServerConnection,
} from '../../remoting/mod.ts';
import type { LightQueue } from '../../store/mod.ts';
import { POP_MESSAGES_MAX } from '../pop/message-bits.ts';
import {
  lockAfterAck,
  lockAfterChange,
  lockedUntilMs,
  offsetsOf,
  unackedOf,
} from '../pop/order-lock.ts';
import {
  attemptOf,
  requireInTime,
  requireInvisibleTime,
  requireWithin,
  waitMsOf,
} from '../pop/request-checks.ts';
import type { LiteConsumers } from './lite-consumers.ts';
import { LitePop, type LitePopRequest, type Popped } from './lite-pop.ts';
import { changeSubscriptions } from './subscriptions.ts';

type Table = typeof brokerRequests;
type Shared = 'ACK_MESSAGE' | 'CHANGE_MESSAGE_INVISIBLETIME' | 'NOTIFICATION';
type Names = Shared | 'POP_LITE_MESSAGE' | 'LITE_SUBSCRIPTION_CTL';
type PopResponse = Response<Table, 'POP_LITE_MESSAGE'>;
type AckHeader = Request<Table, 'ACK_MESSAGE'>['header'];

/** The popped message that a request is about. */
interface Target {
  readonly queue: LightQueue | undefined;
  readonly group: string;
  readonly liteTopic: string;
  readonly offset: number;
  readonly popMs: number;
}

export function liteConsumerHandlers(
  lite: LiteConsumers,
  ordinary: Pick<Handlers<Table>, Shared>,
): Pick<Handlers<Table>, Names> {
  const { journal, parts } = lite;
  return {
    LITE_SUBSCRIPTION_CTL: ({ body, connection }) => changeSubscriptions(lite, body, connection),

    POP_LITE_MESSAGE: (request) => (isOneway(request.command) ? NO_ANSWER : pop(lite, request)),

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
      return Promise.resolve(search(lite, { ...named, ...nothing, waitMs })).then(
        ({ outcome }) => ({
          header: { hasMsg: outcome === 'found', pollingFull: outcome === 'full' },
        }),
      );
    },

    ACK_MESSAGE: (request) => {
      const { header } = request;
      if (!isLite(lite, header)) return ordinary.ACK_MESSAGE(request);
      acknowledge(lite, requireTarget(lite, header));
      lite.wake();
      return journal.whenSafe({});
    },

    CHANGE_MESSAGE_INVISIBLETIME: (request) => {
      const { header } = request;
      if (!isLite(lite, header)) return ordinary.CHANGE_MESSAGE_INVISIBLETIME(request);
      const target = requireTarget(lite, header);
      requireInvisibleTime(parts, header.invisibleTime);
      const visibleMs = parts.clock.wallMs() + header.invisibleTime;
      changeLock(lite, target, visibleMs, header.suspend === true);
      const invisibleTime = Math.max(0, visibleMs - target.popMs);
      return { header: { popTime: target.popMs, invisibleTime, reviveQid: ORDERED_REVIVE_QUEUE } };
    },
  };
}

function pop(lite: LiteConsumers, { connection, header }: Request<Table, 'POP_LITE_MESSAGE'>) {
  const { clientId, consumerGroup, invisibleTime, maxMsgNum, topic } = header;
  requireInTime(lite.parts, header);
  requireWithin('maxMsgNum', maxMsgNum, 1, POP_MESSAGES_MAX);
  requireInvisibleTime(lite.parts, invisibleTime);
  const popped = search(lite, {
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
  });
  if (!(popped instanceof Promise)) return answerOf(lite, connection, invisibleTime, popped);
  return popped.then((later) => answerOf(lite, connection, invisibleTime, later));
}

function answerOf(
  lite: LiteConsumers,
  connection: ServerConnection,
  invisibleTime: number,
  { bytes, counts, outcome, popMs, records }: Popped,
): PopResponse | Promise<PopResponse> {
  const fields = {
    popTime: popMs,
    invisibleTime,
    reviveQid: ORDERED_REVIVE_QUEUE,
    orderCountInfo: counts.join(';'),
    lacksSubscription: outcome === 'unknownClient' || undefined,
  };
  if (outcome !== 'found') {
    const code = outcome === 'full' ? responseCodes.POLLING_FULL : responseCodes.POLLING_TIMEOUT;
    return { code, remark: 'NO_MESSAGE_IN_QUEUE', header: fields };
  }
  const body = records.length === 1 ? (records[0] as Buffer) : Buffer.concat(records, bytes);
  // The acknowledgement of the messages before these must not be lost after these were seen.
  const answer = lite.journal.whenSafe({ remark: 'FOUND', header: fields, body });
  return answer instanceof Promise ? connection.countUntil(answer, bytes) : answer;
}

function search(lite: LiteConsumers, request: LitePopRequest): Popped | Promise<Popped> {
  const popped = new LitePop(lite, request).start();
  lite.wake();
  return popped;
}

/** Other groups get such messages from the parent or as dead letters, and may name the lite topic too. */
function isLite({ parts }: LiteConsumers, { consumerGroup, liteTopic }: AckHeader): boolean {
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

function acknowledge(lite: LiteConsumers, target: Target): void {
  const { journal, locks, parts } = lite;
  const { group, liteTopic, offset, popMs, queue } = target;
  const position = queue && (journal.offsetOf(queue, group) ?? 0);
  if (queue === undefined || position === undefined || offset < position) return;
  const lock = locks.find(group, liteTopic)?.info;
  if (lock !== undefined) {
    if (lock.popTime === popMs) acknowledgeInLock(lite, queue, target, lock);
    return;
  }
  // It was popped before this broker became the master. The time rules out a former lite topic.
  const isNext = offset === Math.max(position, queue.minOffset);
  const isPopped = (parts.store.lightStoreTimeOf(queue, offset) ?? Infinity) <= popMs;
  if (isNext && isPopped) journal.commit(queue.name, group, offset + 1);
}

function acknowledgeInLock(
  lite: LiteConsumers,
  queue: LightQueue,
  target: Target,
  former: OrderInfo,
): void {
  const { journal, locks } = lite;
  const { group, liteTopic, offset } = target;
  const offsets = offsetsOf(former);
  if (!offsets.includes(offset)) {
    throw new Failure(
      'IllegalMessage',
      `offset is ${offset}, but the pop took ${offsets.join(', ')}`,
    );
  }
  const info = lockAfterAck(former, (popped) => popped === offset);
  const [first] = unackedOf(info);
  const next = first ?? (offsets.at(-1) as number) + 1;
  if (next > offset) journal.commitConfirmed(queue, group, next);
  if (first !== undefined) {
    locks.set({ group, liteTopic, info, untilMs: lockedUntilMs(info) });
    return;
  }
  locks.remove(group, liteTopic);
  const members = next < queue.maxOffset ? lite.find(group) : undefined;
  if (members !== undefined) lite.offer(members, liteTopic);
}

/** A suspension is for all popped messages of the lite topic: they come again together. */
function changeLock(
  { locks }: LiteConsumers,
  { group, liteTopic, offset, popMs }: Target,
  visibleMs: number,
  isSuspended: boolean,
): void {
  let info = locks.find(group, liteTopic)?.info;
  const unacked = info?.popTime === popMs ? unackedOf(info) : [];
  if (info === undefined || !unacked.includes(offset)) return;
  for (const changed of isSuspended ? unacked : [offset]) {
    info = lockAfterChange(info, changed, visibleMs, isSuspended);
  }
  locks.set({ group, liteTopic, info, untilMs: lockedUntilMs(info) });
}
