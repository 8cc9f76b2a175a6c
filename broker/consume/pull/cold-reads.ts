/**
 * Limits how much old data consumers read, so that lagging consumers do not monopolize the disk. This
 * is RocketMQ's flow control of cold data. Each group has a budget of bytes per period of a few
 * seconds. A pull over the budget waits for the next period. If the group is then over its budget
 * again, the pull gets only one message.
 *
 * Bounds: one limit and one reader for each group. At most `HELD_MAX` pulls wait.
 */

import type { Handlers } from '../../../network/remoting/mod.ts';
import { coldReadInfo } from '../../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure, isSystemGroup } from '../../../protocol/mod.ts';
import { parseProperties } from '../../../runtime/config/mod.ts';
import type { Clock, Timer } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';

const PERIOD_MS = 5000;
/** A group that has read no old data for this long is no longer shown. */
const SHOWN_MS = 60_000;
const HELD_MAX = 10_000;

interface Reader {
  bytes: number;
  readonly sinceMs: number;
  lastMs: number;
}

type Settings = Pick<
  BrokerConfig,
  'cgColdReadThreshold' | 'coldDataFlowControlEnable' | 'globalColdReadThreshold'
>;

export class ColdReads {
  readonly #clock: Clock;
  readonly #config: Settings;
  /** The limits of individual groups, in bytes per period. */
  readonly limits: Map<string, number> = new Map();
  /** Groups that have read old data, by name; times are those of the wall clock. */
  readonly #readers = new Map<string, Reader>();
  #bytes = 0;
  readonly #held: (() => void)[] = [];
  #period: Timer | undefined;

  constructor(clock: Clock, config: Settings) {
    this.#clock = clock;
    this.#config = config;
  }

  /** How much old data each group has read in this period. */
  get readers(): ReadonlyMap<string, Readonly<Reader>> {
    return this.#readers;
  }

  get bytes(): number {
    return this.#bytes;
  }

  isOver(group: string): boolean {
    const { cgColdReadThreshold, coldDataFlowControlEnable, globalColdReadThreshold } =
      this.#config;
    if (!coldDataFlowControlEnable) return false;
    const reader = this.#readers.get(group);
    if (reader === undefined) return false;
    const limit = this.limits.get(group) ?? cgColdReadThreshold;
    return reader.bytes >= limit || this.#bytes >= globalColdReadThreshold;
  }

  /** Calls `resume` in the next period; returns false if too many pulls wait already. */
  hold(resume: () => void): boolean {
    if (this.#held.length >= HELD_MAX) return false;
    this.#held.push(resume);
    return true;
  }

  noteRead(group: string, bytes: number): void {
    if (!this.#config.coldDataFlowControlEnable || isSystemGroup(group)) return;
    const nowMs = this.#clock.wallMs();
    const reader = this.#readers.get(group) ?? { bytes: 0, sinceMs: nowMs, lastMs: nowMs };
    reader.bytes += bytes;
    reader.lastMs = nowMs;
    this.#readers.set(group, reader);
    this.#bytes += bytes;
    this.#period ??= this.#clock.after(PERIOD_MS, () => this.#turnOver());
  }

  forgetGroup(group: string): void {
    this.limits.delete(group);
    this.#readers.delete(group);
  }

  stop(): void {
    this.#period?.cancel();
    this.#resumeAll();
  }

  #turnOver(): void {
    this.#bytes = 0;
    const oldestMs = this.#clock.wallMs() - SHOWN_MS;
    for (const [group, reader] of this.#readers) {
      reader.bytes = 0;
      if (reader.lastMs < oldestMs) this.#readers.delete(group);
    }
    const isUsed = this.#readers.size > 0;
    this.#period = isUsed ? this.#clock.after(PERIOD_MS, () => this.#turnOver()) : undefined;
    this.#resumeAll();
  }

  #resumeAll(): void {
    for (const resume of this.#held.splice(0)) resume();
  }
}

type Names =
  | 'UPDATE_COLD_DATA_FLOW_CTR_CONFIG'
  | 'REMOVE_COLD_DATA_FLOW_CTR_CONFIG'
  | 'GET_COLD_DATA_FLOW_CTR_INFO';

export interface ColdReadParts {
  readonly config: BrokerConfig;
  readonly groups: SubscriptionGroups;
  readonly coldReads: ColdReads;
}

/** Requests of operators about how much old data groups may read. */
export function coldReadHandlers({
  config,
  coldReads,
  groups,
}: ColdReadParts): Pick<Handlers<typeof brokerRequests>, Names> {
  return {
    UPDATE_COLD_DATA_FLOW_CTR_CONFIG: ({ body }) => {
      const limits = parseProperties(body.toString()).entries.map(({ key, value }) => {
        return [requireGroup(groups, key), requireBytes(key, value)] as const;
      });
      for (const [group, bytes] of limits) coldReads.limits.set(group, bytes);
      return {};
    },

    REMOVE_COLD_DATA_FLOW_CTR_CONFIG: ({ body }) => {
      coldReads.limits.delete(body.toString());
      return {};
    },

    GET_COLD_DATA_FLOW_CTR_INFO: () => {
      const readers = [...coldReads.readers].map(([group, { bytes, sinceMs, lastMs }]) => {
        const shown = { coldAcc: bytes, createTimeMills: sinceMs, lastColdReadTimeMills: lastMs };
        return [group, shown] as const;
      });
      const info = {
        cgColdReadThreshold: config.cgColdReadThreshold,
        configTable: coldReads.limits,
        globalAcc: coldReads.bytes,
        globalColdReadThreshold: config.globalColdReadThreshold,
        runtimeTable: new Map(readers),
      };
      return { body: coldReadInfo.encode(info) };
    },
  };
}

/** Refuses an unknown group. Its limit would stay forever, as only deleting a group removes it. */
function requireGroup(groups: SubscriptionGroups, name: string): string {
  if (groups.peek(name) !== undefined) return name;
  throw new Failure('GroupNotFound', `Cannot limit group "${name}": this broker does not know it`);
}

function requireBytes(group: string, text: string): number {
  const bytes = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (bytes > 0) return bytes;
  throw new Failure(
    'InvalidParameter',
    `Cannot limit group "${group}": the limit is "${text}", expected a number of bytes above 0`,
  );
}
