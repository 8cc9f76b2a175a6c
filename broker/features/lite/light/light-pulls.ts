/** Handles pulls of light queues. Checks and answers are as for other pulls; no fast path exists. */

import { NO_ANSWER, type Request, type Response } from '../../../../network/remoting/mod.ts';
import { subscriptionGroupConfig } from '../../../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  decodeRecord,
  Failure,
  isLightName,
  isOneway,
  PropertyList,
  PULL_FLAG,
  requireReaderName,
  responseCodes,
  splitLiteQueue,
} from '../../../../protocol/mod.ts';
import { FatalError } from '../../../../runtime/mod.ts';
import { isWantedRecord, type LightEntry, type LightQueue } from '../../../../store/mod.ts';
import type { Consumers } from '../../../clients/consumers.ts';
import { recordFilter } from '../../../clients/filters/record-filter.ts';
import { HeldPull, type LongPolling, type PolledQueue } from '../../../clients/long-polling.ts';
import type { SetBack } from '../../../clients/lost-offsets/reader-checks.ts';
import { filterOf } from '../../../clients/subscription.ts';
import { codeOf, type PullStatus } from '../../../consume/pull/pull-answer.ts';
import {
  type PermitLookups,
  type PullPermit,
  permitPull,
} from '../../../consume/pull/pull-permit.ts';
import { deadlineOf, type PullName } from '../../../consume/pull/pull-request.ts';
import { type Topic, unstoredTopic } from '../../../tables/topics/topic.ts';
import { newTopic } from '../../../tables/topics/topic-config.ts';
import type { LightOffsets } from './light-offsets.ts';
import type { LightParts } from './parts.ts';
import { examinedBy, type LightMessages, type LightQuery, readMessages } from './reading.ts';
import { loadsMessages } from './tiered.ts';

type Table = typeof brokerRequests;
type PullRequest = Request<Table, PullName>;
type PullResponse = Response<Table, PullName>;

export interface PullingParts {
  readonly consumers: Consumers;
  readonly polling: LongPolling;
}

type Ends = Pick<LightQueue, 'maxOffset' | 'minOffset'>;

interface Attempt {
  readonly mayWait: boolean;
  readonly userName: string;
  readonly setBack: SetBack | undefined;
}

/** The memory of a waiting pull without the texts of its request. */
const HELD_BYTES = 2048;
const NO_ENDS: Ends = { minOffset: 0, maxOffset: 0 };
const NOTHING: LightMessages = { records: [], offsets: [], bytes: 0, nextOffset: 0 };

export class LightPulls {
  readonly #parts: LightParts;
  readonly #offsets: LightOffsets;
  readonly #polling: LongPolling;
  readonly #lookups: PermitLookups;
  readonly #waited = new Map<string, PolledQueue>();
  readonly #grown = new Set<PolledQueue>();

  constructor(parts: LightParts, offsets: LightOffsets, pulling: PullingParts) {
    const { config, groups, role } = parts;
    this.#parts = parts;
    this.#offsets = offsets;
    this.#polling = pulling.polling;
    this.#lookups = {
      config,
      role,
      consumers: pulling.consumers,
      versions: { findMode: () => undefined },
      topics: { find: (name) => this.#findTopic(name) },
      groups: {
        find: (name) => (isLightName(name) ? this.#findLightGroup(name) : groups.find(name)),
        peek: (name) => groups.peek(name),
        mayRead: (group, topic) => groups.mayRead(group, topic),
      },
    };
  }

  pull(request: PullRequest, name: string): Promise<PullResponse> | typeof NO_ANSWER {
    const { clock, lostOffsets, quotas } = this.#parts;
    const { command, connection, header } = request;
    const { commitOffset, consumerGroup, sysFlag } = header;
    const permit = this.#permit(request);
    quotas.requireCredit(permit.topic, connection.userName);
    if ((sysFlag & PULL_FLAG.commitOffset) !== 0 && commitOffset >= 0) {
      const place = this.#offsets.placeOf(name, consumerGroup);
      const offset = lostOffsets.limitCommit(place, commitOffset, connection);
      this.#offsets.commit(name, consumerGroup, offset);
    }
    if (isOneway(command)) return NO_ANSWER;
    const setBack = this.#findSetBack(request, name);
    const { promise, resolve, reject } = Promise.withResolvers<PullResponse>();
    const { userName } = connection;
    const attempt = (mayWait: boolean): boolean => {
      try {
        const response = this.#answer(request, name, { mayWait, userName, setBack });
        if (response === undefined) return false;
        resolve(response);
      } catch (error) {
        if (error instanceof FatalError) throw error;
        reject(error);
      }
      return true;
    };
    const deadlineMs = deadlineOf(
      this.#parts,
      clock.monotonicMs(),
      sysFlag,
      header.suspendTimeoutMillis,
    );
    const begin = (): void => {
      if (attempt(deadlineMs > 0) || this.#hold(request, name, deadlineMs, attempt)) return;
      attempt(false);
    };
    const count = examinedBy(this.#queryOf(request, permit, name));
    if (!loadsMessages(this.#parts, [{ name, offset: header.queueOffset, count }], begin)) begin();
    return promise;
  }

  onArrival(name: string): void {
    const waited = this.#waited.size === 0 ? undefined : this.#waited.get(name);
    if (waited !== undefined) this.#grown.add(waited);
  }

  wake(): void {
    if (this.#grown.size === 0) return;
    for (const waited of this.#grown) this.#polling.onArrival(waited);
    this.#grown.clear();
  }

  #findSetBack(request: PullRequest, name: string): SetBack | undefined {
    const { lostOffsets } = this.#parts;
    const { connection, header } = request;
    if (!lostOffsets.isWatching || header.queueId !== 0) return undefined;
    const place = this.#offsets.placeOf(name, header.consumerGroup);
    const isLite = request.name === 'LITE_PULL_MESSAGE';
    return lostOffsets.checkPull(place, header.queueOffset, connection, isLite);
  }

  #noteAnswer({ connection, header }: PullRequest, topic: string, nextOffset: number): void {
    const { lostOffsets } = this.#parts;
    if (!lostOffsets.isWatching) return;
    const { consumerGroup: group, queueId, queueOffset: offset } = header;
    const answer = { offset, nextOffset, isToSlave: false };
    lostOffsets.noteAnswer({ topic, group, queueId }, connection, answer);
  }

  /** The topic whose permissions and quota apply. For a lite topic, that is its parent. */
  #findTopic(name: string): Topic | undefined {
    const { topics } = this.#parts;
    const owner = splitLiteQueue(name)?.[0] ?? name;
    return isLightName(owner) ? unstoredTopic(newTopic(owner, 1)) : topics.find(owner);
  }

  #findLightGroup(groupName: string) {
    requireReaderName(groupName);
    return (
      this.#parts.groups.peek(groupName) ?? { ...subscriptionGroupConfig.fallback(), groupName }
    );
  }

  #permit({ connection, header, name }: PullRequest): PullPermit {
    const { consumerGroup, expressionType, queueId, subscription, subVersion, sysFlag } = header;
    const isStated = (sysFlag & PULL_FLAG.subscription) !== 0;
    const terms = {
      isLite: name === 'LITE_PULL_MESSAGE',
      isPhysical: false,
      group: consumerGroup,
      topic: header.topic,
      version: subVersion,
      filter: isStated ? { expression: subscription, expressionType } : undefined,
    };
    return permitPull(this.#lookups, terms, { queueId, client: connection.remote });
  }

  #queryOf(
    { connection, header }: PullRequest,
    { expression, subscription }: PullPermit,
    name: string,
  ): LightQuery {
    const { config, store, topics } = this.#parts;
    const byTags = filterOf(subscription);
    const byProperties = expression && recordFilter(store.properties, expression);
    const matches = ({ logOffset, size, tagsHash }: LightEntry): boolean =>
      byTags?.(tagsHash) !== false && byProperties?.(logOffset, size, -1) !== false;
    const matchesRecord = (record: Buffer): boolean => {
      const properties = new PropertyList().read(decodeRecord(record).properties);
      return isWantedRecord(
        properties,
        { matches: byTags, accepts: byProperties },
        store.properties,
        -1,
      );
    };
    const bytesMax = Math.min(config.maxTransferBytesOnMessageInMemory, connection.answerBytesMax);
    return {
      offset: header.queueOffset,
      messagesMax: Math.max(
        1,
        Math.min(header.maxMsgNums, config.maxTransferCountOnMessageInMemory),
      ),
      bytesMax: Math.min(bytesMax, header.maxMsgBytes ?? bytesMax),
      keptMs: topics.find(splitLiteQueue(name)?.[0] ?? '')?.keptMs,
      matches: (byTags ?? byProperties) && matches,
      matchesRecord: (byTags ?? byProperties) && matchesRecord,
      endsRead: byProperties?.endsRead,
    };
  }

  /** Undefined if the pull should wait. */
  #answer(
    request: PullRequest,
    name: string,
    { mayWait, setBack, userName }: Attempt,
  ): PullResponse | undefined {
    const { delivered, quotas, store } = this.#parts;
    const { connection, header } = request;
    const permit = this.#permit(request);
    const queue = header.queueId === 0 ? store.light.find(name) : undefined;
    const ends = queue ? { minOffset: queue.servedFrom, maxOffset: queue.maxOffset } : NO_ENDS;
    const [status, read] = setBack
      ? [setBack.status, { ...NOTHING, nextOffset: setBack.to }]
      : this.#select(request, name, permit, queue && { queue, ...ends });
    const code = codeOf(status, header.queueOffset);
    if (mayWait && code === responseCodes.PULL_NOT_FOUND) return undefined;
    const { bytes, nextOffset: nextBeginOffset, records } = read;
    if (bytes > connection.answerBytesMax) {
      throw new Failure('FlowControl', 'Cannot send this large message now: pull again');
    }
    quotas.count(permit.topic, userName, records.length, bytes);
    this.#noteAnswer(request, name, nextBeginOffset);
    // Count all light queues under one name, because a metric series for each would be too many.
    const counted = isLightName(header.topic) ? '%LMQ%' : header.topic;
    const group = isLightName(header.consumerGroup) ? '%LMQ%' : header.consumerGroup;
    delivered.pulled(counted, group, { messages: records.length, bytes });
    delivered.spans?.delivered(records, header.consumerGroup, connection.remote);
    const flags = { topicSysFlag: 0, groupSysFlag: permit.group.groupSysFlag };
    const fields = { suggestWhichBrokerId: 0, nextBeginOffset, ...ends, ...flags };
    return { code, remark: status, header: fields, body: Buffer.concat(records) };
  }

  #select(
    request: PullRequest,
    name: string,
    permit: PullPermit,
    found: (Ends & { readonly queue: LightQueue }) | undefined,
  ): [PullStatus, LightMessages] {
    const { consumerGroup, queueOffset: offset } = request.header;
    const goOnAt = (nextOffset: number): LightMessages => ({ ...NOTHING, nextOffset });
    const reset = this.#offsets.takeReset(name, consumerGroup);
    if (reset !== undefined) return ['OFFSET_RESET', goOnAt(reset)];
    const outside = this.#findOutside(name, offset, found ?? NO_ENDS);
    if (outside !== undefined) return [outside[0], goOnAt(outside[1])];
    const read = readMessages(
      this.#parts,
      found?.queue as LightQueue,
      this.#queryOf(request, permit, name),
    );
    if (read.records.length > 0) return ['FOUND', read];
    return [read.nextOffset > offset ? 'NO_MATCHED_MESSAGE' : 'OFFSET_FOUND_NULL', read];
  }

  /** If the queue has no message at `offset`, returns the status and the offset to continue at. */
  #findOutside(
    name: string,
    offset: number,
    { maxOffset, minOffset }: Ends,
  ): [PullStatus, number] | undefined {
    const { role, store } = this.#parts;
    // Keep the consumer at its offset if the messages may still come. The consumer may have read
    // further at a former master, or this broker may be a slave that lags.
    const mayCome = offset > maxOffset && offset <= store.light.nextOffset(name);
    const isOutside = offset < minOffset || offset > maxOffset;
    if (mayCome || (isOutside && !role.isMaster)) return ['OFFSET_FOUND_NULL', offset];
    if (maxOffset === 0) return ['NO_MESSAGE_IN_QUEUE', 0];
    if (offset < minOffset) return ['OFFSET_TOO_SMALL', minOffset];
    if (offset > maxOffset) return ['OFFSET_OVERFLOW_BADLY', maxOffset];
    return offset === maxOffset ? ['OFFSET_OVERFLOW_ONE', offset] : undefined;
  }

  /** Returns false if too many pulls wait. */
  #hold(
    { connection, header }: PullRequest,
    name: string,
    deadlineMs: number,
    attempt: (mayWait: boolean) => boolean,
  ): boolean {
    const waited = this.#waited.get(name) ?? { waiters: undefined };
    const bytes = HELD_BYTES + 2 * (header.subscription?.length ?? 0);
    const onReleased = (): void => {
      if (waited.waiters === undefined) this.#waited.delete(name);
    };
    const pull = new HeldLightPull(waited, deadlineMs, { attempt, bytes, connection, onReleased });
    const tenant = this.#parts.heldMemory.findOwners().findOfUser(connection.userName);
    if (!this.#polling.hold(pull, tenant)) return false;
    this.#waited.set(name, waited);
    return true;
  }
}

interface Hooks {
  readonly attempt: (mayWait: boolean) => boolean;
  readonly bytes: number;
  readonly connection: PullRequest['connection'];
  readonly onReleased: () => void;
}

class HeldLightPull extends HeldPull {
  override readonly connection: Hooks['connection'];
  override readonly heldBytes: number;
  override readonly filter = 'none';
  readonly #hooks: Hooks;

  constructor(queue: PolledQueue, deadlineMs: number, hooks: Hooks) {
    super(queue, deadlineMs);
    this.connection = hooks.connection;
    this.heldBytes = hooks.bytes;
    this.#hooks = hooks;
  }

  override attempt(): boolean {
    return this.#hooks.attempt(true);
  }

  override giveUp(): void {
    if (!this.connection.closed) this.#hooks.attempt(false);
  }

  override onReleased(): void {
    this.#hooks.onReleased();
  }
}
