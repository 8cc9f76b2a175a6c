/** Requests that read messages or wait for them: pop, peek and notification. */

import {
  type Handlers,
  NO_ANSWER,
  type Request,
  type Response,
} from '../../../network/remoting/mod.ts';
import { groupAttribute, isOrderedIn } from '../../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  isOneway,
  isRetryTopic,
  responseCodes,
} from '../../../protocol/mod.ts';
import { andThen, FatalError } from '../../../runtime/mod.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import type { FirstOffsets, Start } from '../queues/first-offsets.ts';
import { POP_MESSAGES_MAX } from './message-bits.ts';
import type { Poll } from './polls.ts';
import { type PopAnswer, type PopOptions, queueOffsetsOf, take } from './pop-answer.ts';
import { notePop } from './pop-client.ts';
import type { PopService } from './pop-service.ts';
import { hasPositions } from './positions.ts';
import {
  type Addressed,
  attemptOf,
  NO_FILTER,
  requireFilter,
  requireInTime,
  requireInvisibleTime,
  requireReadable,
  requireWithin,
  waitMsOf,
} from './request-checks.ts';
import { type Loading, type ReadOptions, Selection } from './selection.ts';
import { PopState } from './state.ts';

type Table = typeof brokerRequests;
type Names = 'POP_MESSAGE' | 'PEEK_MESSAGE' | 'NOTIFICATION' | 'POLLING_INFO' | 'POP_ROLLBACK';

type NewStart = Start & { readonly topic: Topic };

interface Search<T> {
  /** The `loading` of the search's last selection. */
  loading: Loading | undefined;
  readonly client?: ReadOptions['client'];
  /** The answer, or the milliseconds until the next search. */
  find(): T | Promise<T> | number;
  nothing(isFull: boolean): T;
}

interface Polling extends Pick<Request<Table, Names>, 'connection'> {
  readonly name: string;
  readonly header: Addressed & {
    readonly pollTime: number;
    readonly keyedMax?: number | undefined;
    readonly bornTime?: number | undefined;
    readonly exp?: string | undefined;
    readonly expType?: string | undefined;
  };
}

/** A request waits this long for a read from disk, even if it does not wait for new messages. */
const LOAD_WAIT_MS = 1000;
const INIT_MODE_MIN = 0;
/** If more than this many bytes wait to be sent to a client, each of its pops gets one message. */
const UNSENT_BYTES_MAX = 4_194_304;

export function popHandlers(
  pop: PopService,
  firstOffsets: FirstOffsets,
): Pick<Handlers<Table>, Names> {
  return {
    POP_MESSAGE: (request) => {
      if (isOneway(request.command)) return NO_ANSWER;
      // Read the user now. By the time the request is served, the connection may have another user.
      const { connection, header } = request;
      const { userName } = connection;
      const search = (start: NewStart | undefined) => {
        const checked = popSearch(pop, request, { userName, starts: start?.offsets });
        if (start !== undefined) firstOffsets.begin(start.topic, header.consumerGroup, start);
        return findRemoved(pop, header, checked) ?? poll(pop, request, checked);
      };
      return pop.serve(connection, ({ state }) => {
        const isNew = !hasPositions(state, header.topic, header.consumerGroup);
        const start = isNew ? findStart(pop, firstOffsets, header) : undefined;
        if (!(start instanceof Promise)) return search(start);
        return start.then((found) => connection.goOn(true, () => search(found)));
      });
    },

    NOTIFICATION: (request) =>
      pop.serve(request.connection, () => poll(pop, request, notificationSearch(pop, request))),

    PEEK_MESSAGE: (request) =>
      poll(
        pop,
        { ...request, header: { ...request.header, pollTime: 0 } },
        peekSearch(pop, request),
      ),

    POLLING_INFO: ({ header }) => {
      const { topic, group, queueId } = peekOptions(pop, header, 1);
      return { header: { pollingNum: pop.polls.count(topic.name, group, queueId) } };
    },

    POP_ROLLBACK: () => ({ remark: 'nothing to move: all checkpoints are in the log' }),
  };
}

/** Undefined if the group has offsets in the topic. */
function findStart(
  { parts: { config, offsets, topics } }: PopService,
  firstOffsets: FirstOffsets,
  { consumerGroup: group, initMode, startMs, topic: name }: Request<Table, 'POP_MESSAGE'>['header'],
) {
  const topic = topics.find(name);
  if (topic === undefined || isRetryTopic(name) || offsets.has(name, group)) return undefined;
  const end = config.initPopOffsetByCheckMsgInMem ? 'usualEnd' : Number.POSITIVE_INFINITY;
  const wish = initMode === INIT_MODE_MIN ? 0 : (startMs ?? end);
  return andThen(firstOffsets.findStart(topic, group, wish), (start) => ({ ...start, topic }));
}

/** An empty answer that tells of removed messages, if there is news and the client has asked for it. */
function findRemoved(
  { parts }: PopService,
  { asksRemoved, consumerGroup, topic }: Request<Table, 'POP_MESSAGE'>['header'],
  search: Search<PopAnswer>,
): PopAnswer | undefined {
  const removedCount = asksRemoved === true ? parts.losses.takeUntold(consumerGroup, topic) : 0;
  if (removedCount === 0) return undefined;
  const answer = search.nothing(false);
  return { ...answer, header: { ...answer.header, removedCount } };
}

function popSearch(
  pop: PopService,
  { command, header, connection }: Request<Table, 'POP_MESSAGE'>,
  { userName, starts }: Pick<PopOptions, 'starts' | 'userName'>,
): Search<PopAnswer> {
  const { parts } = pop;
  const { consumerGroup: group, invisibleTime, maxMsgNums } = header;
  requireInTime(parts, header);
  requireWithin('maxMsgNums', maxMsgNums, 1, POP_MESSAGES_MAX);
  requireInvisibleTime(parts, invisibleTime);
  const { isNew, topic } = peekOptions(pop, header, 1);
  parts.quotas.requireCredit(topic, group, userName);
  if (isNew) parts.offsetLimit.requireRoomForTopic(topic.name, group);
  const options: PopOptions = {
    topic,
    group,
    queueId: header.queueId,
    starts,
    messagesMax: connection.waitingBytes > UNSENT_BYTES_MAX ? 1 : maxMsgNums,
    filter: requireFilter(parts, header.exp, header.expType),
    isOrdered:
      header.order === true ||
      (header.followsGroup === true && isOrderedIn(parts.groups.peek(group), topic)),
    keyedMax: findKeyedMax(parts, header, topic),
    attemptId: attemptOf(header),
    isPeek: false,
    isNew,
    client: notePop(pop, { command, connection, header }),
    bytesMax: () => connection.answerBytesMax,
    invisibleMs: invisibleTime,
    userName,
    remote: connection.remote,
  };
  let restNum = 0;
  return {
    loading: undefined,
    client: options.client,
    find() {
      const session = pop.requireSession();
      const selection = new Selection(pop, session.state, options, this.loading);
      this.loading = selection.loading;
      if (selection.batches.length > 0) {
        const answer = session.answers.whenSafe(take(parts, session, options, selection));
        if (selection.divided?.hasRivals) pop.polls.wakeSoon(topic.name, group);
        return connection.countUntil(answer, selection.bytes);
      }
      if (session.journal.hasUnsaved) parts.schedule();
      restNum = selection.rest;
      return selection.againMs;
    },
    nothing: (isFull) => ({
      code: isFull ? responseCodes.POLLING_FULL : responseCodes.POLLING_TIMEOUT,
      remark: 'NO_MESSAGE_IN_QUEUE',
      header: {
        popTime: parts.clock.wallMs(),
        invisibleTime,
        reviveQid: 0,
        restNum,
        startOffsetInfo: '',
        msgOffsetInfo: '',
      },
    }),
  };
}

/** Undefined if an ordered pop must lock whole queues. */
function findKeyedMax(
  { config, groups }: PopService['parts'],
  { consumerGroup, keyedMax }: Request<Table, 'POP_MESSAGE'>['header'],
  { isCompacted }: PopOptions['topic'],
): number | undefined {
  if (keyedMax === undefined) return undefined;
  requireWithin('keyedMax', keyedMax, 1, POP_MESSAGES_MAX);
  // The values of one key may have different message groups, so only their queue keeps their order.
  if (isCompacted) return undefined;
  const orderBy = groupAttribute(groups.peek(consumerGroup), 'order.by') ?? config.popOrderBy;
  return orderBy === 'key' ? keyedMax : undefined;
}

function notificationSearch(
  pop: PopService,
  { command, connection, header }: Request<Table, 'NOTIFICATION'>,
): Search<Response<Table, 'NOTIFICATION'>> {
  const { parts } = pop;
  const { exp, expType } = header;
  const isFiltered = parts.config.useMessageFilterForNotification && Boolean(expType);
  const options = {
    ...peekOptions(pop, header, 1),
    filter: isFiltered ? requireFilter(parts, exp, expType) : NO_FILTER,
    filteredMax: parts.config.maxMessageFilterNumForNotification,
    isOrdered: header.order === true,
    attemptId: attemptOf(header),
    client: { id: parts.consumers.findClientId(header.consumerGroup, connection, command.fields) },
  };
  return {
    loading: undefined,
    client: options.client,
    find() {
      const { state } = pop.requireSession();
      const { againMs, batches, loading } = new Selection(pop, state, options, this.loading);
      this.loading = loading;
      // If the search hit its work limit, report that there are messages. Another search would only
      // stop at the same offset.
      return batches.length === 0 && againMs > 0
        ? againMs
        : Promise.resolve({ header: { hasMsg: true, pollingFull: false } });
    },
    nothing: (pollingFull) => ({ header: { hasMsg: false, pollingFull } }),
  };
}

function peekSearch(
  pop: PopService,
  { header, connection: { userName } }: Request<Table, 'PEEK_MESSAGE'>,
): Search<Response<Table, 'PEEK_MESSAGE'>> {
  const { quotas } = pop.parts;
  const options = peekOptions(pop, header, header.maxMsgNums);
  const { group, topic } = options;
  quotas.requireCredit(topic, group, userName);
  const fields = { popTime: 0, invisibleTime: 0, reviveQid: 0, restNum: 0 };
  return {
    loading: undefined,
    find() {
      const selection = new Selection(pop, pop.state ?? new PopState(), options, this.loading);
      const bodies = selection.batches.map(({ records }) => records);
      this.loading = selection.loading;
      fields.restNum = selection.rest;
      for (const records of bodies) {
        quotas.count(topic, group, userName, queueOffsetsOf(records).length, records.length);
      }
      if (bodies.length === 0) return selection.againMs;
      return { remark: 'FOUND', header: fields, body: Buffer.concat(bodies) };
    },
    nothing: () => ({
      code: responseCodes.PULL_NOT_FOUND,
      remark: 'NO_MESSAGE_IN_QUEUE',
      header: fields,
    }),
  };
}

function poll<T>(
  pop: PopService,
  { name, header, connection }: Polling,
  search: Search<T>,
): T | Promise<T> {
  if (connection.closed) return search.nothing(false);
  const first = search.find();
  if (typeof first !== 'number') return first;
  const pollMs = waitMsOf(pop.parts, header);
  const waitMs = search.loading === undefined ? pollMs : Math.max(pollMs, LOAD_WAIT_MS);
  if (waitMs <= 0) return search.nothing(false);
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const { topic, consumerGroup: group, queueId, order = false } = header;
  const { clock } = pop.parts;
  const pollEndMs = waitMs > pollMs ? clock.monotonicMs() + pollMs : Number.POSITIVE_INFINITY;
  const attempt: Poll['attempt'] = () => {
    try {
      requireReadable(pop.parts, header, 'waiting');
      const found = connection.closed ? search.nothing(false) : search.find();
      if (typeof found !== 'number') resolve(found);
      else if (search.loading !== undefined || clock.monotonicMs() < pollEndMs) return found;
      else resolve(search.nothing(false));
    } catch (error) {
      if (error instanceof FatalError) throw error;
      reject(error);
    }
    return 'ended';
  };
  const { exp = '', expType } = header;
  const kind = `${name} ${queueId} ${order} ${header.keyedMax === undefined} ${waitMs > pollMs} ${expType} ${exp}`;
  const filterLength = exp.length;
  const isSql = expType === 'SQL92';
  const byTags = filterLength > '*'.length ? 'tags' : 'none';
  const filter = isSql ? 'properties' : byTags;
  const giveUp = (): void => resolve(search.nothing(false));
  const versionOf = (): string => pop.parts.versions.versionOf(group, search.client?.id);
  const isHeld = pop.polls.hold(
    { topic, group, queueId, kind, versionOf, connection, filter, filterLength, attempt, giveUp },
    waitMs,
    first,
  );
  return isHeld ? promise : search.nothing(true);
}

/** Checks a new request, which may create its group. */
function peekOptions(pop: PopService, header: Addressed, messagesMax: number): ReadOptions {
  const { consumerGroup: group, queueId } = header;
  const topic = requireReadable(pop.parts, header, 'new');
  return {
    topic,
    group,
    queueId,
    messagesMax,
    filter: NO_FILTER,
    isOrdered: false,
    attemptId: undefined,
    isPeek: true,
    isNew: !pop.hasPopped(topic.name, group),
  };
}
