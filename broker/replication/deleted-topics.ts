/**
 * Removes topics that a master without a journal no longer lists. Its list alone is no proof: it may
 * have lost its file of topics, or have been elected before it had copied the topic.
 *
 * Invariant: messages are removed only if the master has the topic's last one in its log, but shows
 * its queue as empty; and only if they all were here before the list was asked for.
 *
 * Gantry 0.1 shows every queue of an unknown topic as empty. But it gives settings to such queues
 * when it is elected, and when it starts without its file.
 */
import { brokerRequests } from '../../protocol/mod.ts';
import type { Log } from '../../runtime/mod.ts';
import type { ConsumeQueue, MessageStore } from '../../store/mod.ts';
import { isShared } from './log-comparison.ts';
import { type PolledMaster, requireFollowed } from './master-tables.ts';

/** Each costs two requests. The others wait for the next list. */
const TOPICS_PER_LIST = 256;
const RETRY_MS = 2000;
const RETRY_MS_MAX = 600_000;
const NO_ENDS: ReadonlyMap<number, number> = new Map();

export interface DeletedTopicsParts {
  readonly log: Log;
  readonly store: MessageStore;
  /** Port to all parts: removes the topic and what they keep for it, except for its queues. */
  readonly dropTopic: (name: string) => void;
}

/** Two log offsets between which the master has made its list. */
export interface ListBounds {
  /** This slave's confirm offset before it asked. */
  readonly confirmedBefore: number;
  /** The end of the master's log afterwards. */
  readonly masterEnd: number;
}

interface Missing {
  /** The topic's last messages may be anywhere before this log offset. */
  logEnd: number;
  /** How often the master gave no proof, and when it is asked again. */
  doubts: number;
  retryMs: number;
}

export class DeletedTopics {
  readonly #parts: DeletedTopicsParts;
  #missing = new Map<string, Missing>();

  constructor(parts: DeletedTopicsParts) {
    this.#parts = parts;
  }

  /** `names` are all topics that the newest list lacks. Returns those that were removed. */
  async remove(
    master: PolledMaster,
    names: readonly string[],
    { confirmedBefore, masterEnd }: ListBounds,
  ): Promise<string[]> {
    const former = this.#missing;
    this.#missing = new Map(
      names.map((name) => [name, former.get(name) ?? { logEnd: masterEnd, doubts: 0, retryMs: 0 }]),
    );
    const nowMs = master.clock.monotonicMs();
    const due = [...this.#missing].filter(([, missing]) => {
      missing.logEnd = Math.min(missing.logEnd, masterEnd);
      return missing.retryMs <= nowMs && missing.logEnd <= this.#parts.store.confirmOffset;
    });
    const removed: string[] = [];
    for (const [name, missing] of due.slice(0, TOPICS_PER_LIST)) {
      const isDeleted = await this.#isDeleted(master, name);
      requireFollowed(master);
      if (!isDeleted) this.#doubt(name, missing, nowMs);
      else if (this.#removeBefore(name, confirmedBefore)) removed.push(name);
    }
    return removed;
  }

  async #isDeleted(master: PolledMaster, topic: string): Promise<boolean> {
    const { address, client } = master;
    const { store } = this.#parts;
    const last = findLastWritten(store.queuesOf(topic));
    const { queueId = 0, lastRecord } = last ?? {};
    const request = { header: { topic, queueId } };
    const { header } = await client.request(address, brokerRequests.GET_MAX_OFFSET, request);
    if (header.offset !== 0) return false;
    return lastRecord === undefined || isShared({ client, store }, address, lastRecord);
  }

  #doubt(topic: string, missing: Missing, nowMs: number): void {
    missing.retryMs = nowMs + Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** missing.doubts);
    // The first time, the master may be in the middle of the deletion.
    if (++missing.doubts !== 2) return;
    this.#parts.log.warn('Keeps a topic that the master lacks but may not have deleted', { topic });
  }

  /** Does nothing if the topic has messages from `logOffset` on: it may have been made again. */
  #removeBefore(topic: string, logOffset: number): boolean {
    const { dropTopic, log, store } = this.#parts;
    if (logOffset > store.confirmOffset) return false;
    const older = store.misalignedQueues(topic, NO_ENDS, logOffset - 1);
    const used = store.queuesOf(topic).filter(({ nextOffset }) => nextOffset > 0);
    if (older.length < used.length) return false;
    dropTopic(topic);
    store.removeTopic(topic);
    log.info('Removed a topic that the master has deleted', { topic });
    return true;
  }
}

/** The queue with the newest message; undefined if none has a message. */
function findLastWritten(queues: readonly ConsumeQueue[]): ConsumeQueue | undefined {
  let last: ConsumeQueue | undefined;
  for (const queue of queues) {
    if (queue.minOffset < queue.maxOffset && queue.lastRecord > (last?.lastRecord ?? -1)) {
      last = queue;
    }
  }
  return last;
}
