/**
 * Polls a master without a journal for its topics, groups and offsets, so that this slave can replace
 * that master. Each round fetches one table after another. A table that fails does not stop the others.
 */

import { RemoteRefusal, type TypedRow } from '../../../network/remoting/mod.ts';
import {
  type ConsumerOffsetTable,
  consumerOffsetTable,
  type DelayOffsetTable,
  delayOffsetTable,
  subscriptionGroupTable as groupTable,
  haRuntimeInfo,
  requestModeTable,
  topicConfigTable,
} from '../../../protocol/bodies/mod.ts';
import { brokerRequests, POP_JOURNAL_TOPIC, REVIVE_GROUP } from '../../../protocol/mod.ts';
import { type Address, formatAddress, type Timer } from '../../../runtime/mod.ts';
import { TIMERS_KEY } from '../../storing/journal/tables.ts';
import { reasonOf } from '../link.ts';
import { CopiedTables, type CopyParts } from './copied-tables.ts';
import {
  fetchPages,
  type PolledMaster,
  requireFollowed,
  runFor,
  TABLE_MS,
} from './master-tables.ts';

const ALL_TOPICS = brokerRequests.GET_ALL_TOPIC_CONFIG;
const ALL_GROUPS = brokerRequests.GET_ALL_SUBSCRIPTIONGROUP_CONFIG;
const PERIOD_MS = 3000;

export class MetadataCopy {
  readonly #parts: CopyParts;
  #master: Address | undefined;
  #timer: Timer | undefined;
  /** Created at the first `start`, after the files are loaded. A later `start` keeps this object. */
  #copy: CopiedTables | undefined;
  /** The current round. A round with a former master may still wait for its timeout. */
  #round: PolledMaster | undefined;
  /** The steps that failed in their last round. */
  readonly #failed = new Set<string>();
  /** Fetched offsets that are ahead of this log. They are applied when the log has caught up. */
  #earlyDelays: { readonly table: DelayOffsetTable; readonly logEnd: number } | undefined;
  #earlyOffsets: ConsumerOffsetTable | undefined;

  constructor(parts: CopyParts) {
    this.#parts = parts;
  }

  follow(master: Address | undefined): void {
    const [before, now] = [this.#master, master].map((one) => one && formatAddress(one));
    if (before === now) return;
    this.#master = master;
    this.#endRound();
    void this.#copyAll();
  }

  /** Called when the master has changed or is gone. The new master may be this broker. */
  onOtherMaster(): void {
    this.#endRound();
    this.#copy?.onOtherMaster();
  }

  start(): void {
    this.#copy ??= new CopiedTables(this.#parts);
    this.#timer = this.#parts.clock.every(PERIOD_MS, () => void this.#copyAll());
    void this.#copyAll();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#endRound();
  }

  #endRound(): void {
    this.#round = this.#earlyDelays = this.#earlyOffsets = undefined;
    this.#failed.clear();
  }

  async #copyAll(): Promise<void> {
    const { client, clock, log } = this.#parts;
    const address = this.#master;
    const copy = this.#copy;
    if (!this.#timer || this.#round || !address || !copy) return;
    const isFollowed = (): boolean => this.#round === master;
    const master: PolledMaster = { client, clock, address, isFollowed };
    this.#round = master;
    copy.beginRound();
    for (const [table, step] of Object.entries(this.#stepsOf(master, copy))) {
      const reason = await step().then(() => undefined, reasonOf);
      if (!isFollowed()) return;
      const facts = { master: formatAddress(address), table };
      if (reason === undefined) {
        if (this.#failed.delete(table)) log.info('Copies a table from the master again', facts);
      } else if (!this.#failed.has(table)) {
        this.#failed.add(table);
        log.warn('Cannot copy a table from the master; trying again', { ...facts, reason });
      }
    }
    this.#round = undefined;
  }

  #stepsOf(master: PolledMaster, copy: CopiedTables) {
    const { client, followsLog, store } = this.#parts;
    const { delays, timers } = this.#parts.tables();
    const confirmedBefore = store.confirmOffset;
    const fetch = async (name: keyof typeof brokerRequests, timeoutMs?: number) => {
      const row = brokerRequests[name] as TypedRow<unknown, unknown>;
      return (await client.request(master.address, row, { header: {}, timeoutMs })).body;
    };
    const fetchStatus = async () => haRuntimeInfo.decode(await fetch('GET_BROKER_HA_STATUS'));
    const topics = () => fetchPages(master, ALL_TOPICS, topicConfigTable, 'topicConfigTable');
    const groups = () => fetchPages(master, ALL_GROUPS, groupTable, 'subscriptionGroupTable');
    return {
      topics: async () => runFor(master, copy.copyTopics(await topics())),
      groups: async () => runFor(master, copy.copyGroups(await groups())),
      // Apply the offsets only when this log has caught up with them. A POP group's offset skips
      // unacknowledged messages, and only the log records those messages.
      offsets: async () => {
        const body = await fetch('GET_ALL_CONSUMER_OFFSET', TABLE_MS);
        const table = await runFor(master, consumerOffsetTable.decodeInSlices(body, 'offsetTable'));
        requireFollowed(master);
        const usable = [table, this.#earlyOffsets].find((one) => one && this.#hasPopsOf(one));
        if (usable !== undefined) this.#earlyOffsets = undefined;
        if (usable !== table) this.#earlyOffsets ??= table;
        if (usable !== undefined) await runFor(master, copy.copyOffsets(usable));
      },
      // Apply delay offsets only when the log has caught up. Otherwise a failover could lose messages.
      delays: async () => {
        const early = this.#earlyDelays ?? {
          table: delayOffsetTable.decode(await fetch('GET_ALL_DELAY_OFFSET')),
          logEnd: (await fetchStatus()).masterCommitLogMaxOffset,
        };
        requireFollowed(master);
        this.#earlyDelays = store.writtenEnd < early.logEnd ? early : undefined;
        if (this.#earlyDelays !== undefined) return;
        delays.load(early.table);
        delays.isUnsaved = true;
      },
      timers: async () => {
        if (timers === undefined) return;
        const body = await fetch('GET_TIMER_CHECK_POINT').catch((error: unknown) => {
          // Timers may be turned off on the master.
          if (!(error instanceof RemoteRefusal)) throw error;
        });
        if (body && master.isFollowed()) timers.setEntry(TIMERS_KEY, body.toString('hex'));
      },
      modes: async () => {
        const body = await fetch('GET_ALL_MESSAGE_REQUEST_MODE');
        await runFor(master, copy.copyModes(requestModeTable.decode(body)));
      },
      deletions: async () => {
        const { master: isMaster, masterCommitLogMaxOffset: logEnd } = await fetchStatus();
        // Remove entries only if the lists came from the master, and its log matches this log.
        if (!isMaster || logEnd < confirmedBefore || !followsLog()) return;
        await copy.removeUnlisted(master, confirmedBefore, logEnd);
      },
    };
  }

  #hasPopsOf({ offsetTable }: ConsumerOffsetTable): boolean {
    const { store } = this.#parts;
    const last = offsetTable.get(`${POP_JOURNAL_TOPIC}@${REVIVE_GROUP}`)?.get(0) ?? -1;
    if (last < 0) return true;
    const journal = store.topic(POP_JOURNAL_TOPIC).queue(0);
    return journal.maxOffset > last && journal.logOffsetOf(last) < store.flushedEnd;
  }
}
