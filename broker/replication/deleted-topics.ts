/**
 * Finds out whether a master without a journal has deleted a topic. Its list alone is no proof: it may
 * have lost its file of topics, or have been elected before it had copied the topic.
 *
 * Invariant: messages are removed only if the master has the topic's last one in its log, but shows
 * its queue as empty; and only if they all were here before the list was asked for.
 *
 * Gantry 0.1 shows every queue of an unknown topic as empty. But it gives settings to such queues
 * when it is elected, and when it starts without its file.
 */
import { brokerRequests } from '../../protocol/mod.ts';
import type { TableCopyParts } from './copied-tables.ts';
import { isShared } from './log-comparison.ts';
import { type PolledMaster, requireFollowed } from './master-tables.ts';

/** Each costs two requests. The others wait for the next list. */
const TOPICS_PER_LIST = 256;
const RETRY_MS = 2000;
const RETRY_MS_MAX = 600_000;

interface Missing {
  /** The topic's last messages may be anywhere before this log offset. */
  logEnd: number;
  /** How often the master gave no proof, and when it is asked again. */
  doubts: number;
  retryMs: number;
}

export class DeletedTopics {
  readonly #parts: TableCopyParts;
  readonly #missing = new Map<string, Missing>();

  constructor(parts: TableCopyParts) {
    this.#parts = parts;
  }

  /** Yields the deleted ones of all `unlisted` topics. The master's log then ended at `logEnd`. */
  async *among(unlisted: ReadonlySet<string>, master: PolledMaster, logEnd: number) {
    const { log, store } = this.#parts;
    const nowMs = master.clock.monotonicMs();
    for (const topic of this.#missing.keys()) if (!unlisted.has(topic)) this.#missing.delete(topic);
    let askedCount = 0;
    for (const topic of unlisted) {
      const missing = this.#missing.get(topic) ?? { logEnd, doubts: 0, retryMs: 0 };
      this.#missing.set(topic, missing);
      missing.logEnd = Math.min(missing.logEnd, logEnd);
      const isDue = missing.retryMs <= nowMs && missing.logEnd <= store.confirmOffset;
      if (!isDue || askedCount++ >= TOPICS_PER_LIST) continue;
      if (await this.#isDeleted(master, topic)) {
        yield topic;
        continue;
      }
      requireFollowed(master);
      missing.retryMs = nowMs + Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** missing.doubts);
      // The first time, the master may be in the middle of the deletion.
      if (++missing.doubts !== 2) continue;
      log.warn('Keeps a topic that the master lacks but may not have deleted', { topic });
    }
  }

  async #isDeleted({ address, client }: PolledMaster, topic: string): Promise<boolean> {
    const { store } = this.#parts;
    const used = store.queuesOf(topic).filter((queue) => queue.minOffset < queue.maxOffset);
    const { queueId = 0, lastRecord = -1 } =
      used.toSorted((a, b) => b.lastRecord - a.lastRecord)[0] ?? {};
    const request = { header: { topic, queueId } };
    const { header } = await client.request(address, brokerRequests.GET_MAX_OFFSET, request);
    if (header.offset !== 0) return false;
    return lastRecord < 0 || isShared({ client, store }, address, lastRecord);
  }
}
