/**
 * The part of a configured master that takes over the progress of its slaves: the offsets that were
 * committed there, and the messages that have escaped. If `enableSlaveActingMaster` is set, the master
 * does this before it joins the routes ("pre-online"), and refuses sends while too few slaves are in
 * sync.
 */

import { RemoteRefusal, type RemotingClient } from '../../../network/remoting/mod.ts';
import type { SlaveCommit, SlaveProgress } from '../../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  Failure,
  halvesOf,
  type RequestHeader,
  responseCodes,
} from '../../../protocol/mod.ts';
import { type Clock, type Log, NetworkError, type Timer } from '../../../runtime/mod.ts';
import type { LostOffsets } from '../../clients/lost-offsets/lost-offsets.ts';
import type { BrokerConfig } from '../../config.ts';
import type { ConfiguredPort } from '../../replication/configured-roles.ts';
import type { Admission } from '../../storing/admission.ts';
import type { TakenEscapes } from '../../storing/escapes.ts';
import type { MetadataJournal } from '../../storing/journal/journal.ts';
import type { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import { type ConsumerOffsets, type OffsetWatcher } from '../../tables/offsets/consumer-offsets.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import type { Members } from './members.ts';
import type { LightOffsets } from './slave-commits.ts';

const TICK_MS = 100;
const ASK_MS = 1000;
const WARN_MS = 10_000;
/** How long to look for slaves. It is enough for a slave to register with a restarted name server. */
const SEARCH_MS = 15_000;

const WAITS = 'Takes no messages until its slaves follow it: see their logs, or set skipPreOnline';
const HAS_LOST =
  'Takes no messages, because a slave has some that it lacks: stop this master, and see the log of that slave';

type Requests = typeof brokerRequests;

export interface MasterSideParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly config: BrokerConfig;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly offsets: ConsumerOffsets;
  readonly lightOffsets: LightOffsets | undefined;
  readonly lostOffsets: Pick<LostOffsets, 'commitFromSlave'>;
  readonly journal: Pick<MetadataJournal, 'flush' | 'position'>;
  readonly roles: ConfiguredPort;
  readonly admission: Admission;
  readonly escaped: TakenEscapes;
  readonly members: Members;
  readonly client: Pick<RemotingClient, 'request'>;
  readonly addresses: { readonly masterAddress: string; readonly masterHaAddress: string };
  /** Returns the messages that this broker passed on to other groups while it was a slave. */
  readonly ownEscapes: () => SlaveProgress['escaped'];
  readonly onOnline: () => void;
  readonly onHalvesEscaped: () => void;
}

export class MasterSide implements OffsetWatcher {
  readonly #parts: MasterSideParts;
  /**
   * The journal offset of the last reset of consumer offsets. A slave's commits are accepted only after
   * the slave has read the journal past this point. Earlier commits could undo the reset.
   */
  #resetAt = 0;
  /** Slaves that have messages which this master has lost. It waits for them even if they are down. */
  readonly #onlyCopies = new Map<number, string>();
  #timer: Timer | undefined;
  #isAsking = false;
  #warnMs = 0;
  /** The time of the first answer from a name server. */
  #answeredMs: number | undefined;

  constructor(parts: MasterSideParts) {
    const { config } = parts;
    this.#parts = parts;
    const mayWait = config.enableSlaveActingMaster && config.brokerRole !== 'SLAVE';
    this.#setWaiting(mayWait && !config.skipPreOnline);
  }

  start(): void {
    const { clock, config, escaped, offsets, ownEscapes } = this.#parts;
    const own = ownEscapes();
    if (own !== undefined) escaped.take(own);
    offsets.watch(this);
    this.onReset();
    this.#warnMs = clock.monotonicMs() + WARN_MS;
    if (config.enableSlaveActingMaster) this.#timer = clock.every(TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#parts.offsets.unwatch(this);
  }

  take(header: RequestHeader<Requests, 'TAKE_SLAVE_PROGRESS'>, progress: SlaveProgress): void {
    const { escaped, journal, lightOffsets, log, onHalvesEscaped } = this.#parts;
    if (progress.commits.length > 0 && header.journalOffset <= this.#resetAt) {
      throw new Failure('SystemBusy', 'Cannot take the progress: the slave must catch up first');
    }
    for (const commit of progress.commits) {
      if (lightOffsets?.isQueue(halvesOf(commit.key)[0])) lightOffsets.takeFromSlave(commit);
      else this.#takeCommit(commit);
    }
    // Write the commits to the log before answering the slave.
    journal.flush();
    if (progress.escaped === undefined) return;
    escaped.take(progress.escaped);
    log.info('Took the progress of a slave that has acted as master');
    if (progress.escaped.halves.length > 0) onHalvesEscaped();
  }

  onCommit(_key: string, _queueId: number, offset: number, former: number | undefined): void {
    if (offset < (former ?? 0)) this.onReset();
  }

  onCopied(): void {}

  onDeleted(): void {
    this.onReset();
  }

  onReset(): void {
    this.#resetAt = this.#parts.journal.position;
  }

  #takeCommit({ key, masterOffset, offset, queueId }: SlaveCommit): void {
    const { groups, lostOffsets, offsets, topics } = this.#parts;
    const [name, group] = halvesOf(key);
    const topic = topics.find(name);
    if (topic === undefined || queueId < 0 || queueId >= topic.queuesMax || offset < 0) return;
    // A group that consumers first used on the slave does not exist on this master yet. Its offset is
    // accepted anyway, because the master will create the group when the consumers connect.
    const isNew = masterOffset === undefined && groups.mayCreate(group);
    if (groups.peek(group) === undefined && !isNew) return;
    const present = offsets.find(name, group, queueId);
    if (present !== masterOffset && (present === undefined || present >= offset)) return;
    const { nextOffset } = topic.stored.queue(queueId);
    lostOffsets.commitFromSlave({ topic: name, group, queueId }, Math.min(offset, nextOffset));
  }

  #tick(): void {
    const { admission, escaped, members, roles } = this.#parts;
    if (escaped.isAwaited) {
      if (!this.#isAsking) void this.#askSlaves();
      return;
    }
    roles.countAlive(1 + members.othersThan(0).length);
    if (roles.isSync) admission.inSync(roles.inSyncCount, roles.copies);
    else admission.inSync(1, 1);
  }

  async #askSlaves(): Promise<void> {
    const { clock, escaped, log, members, onHalvesEscaped, onOnline, roles } = this.#parts;
    if (members.addresses === undefined) return;
    const slaves = [...new Map([...this.#onlyCopies, ...members.addresses])].filter(
      ([id]) => id !== 0,
    );
    this.#answeredMs ??= clock.monotonicMs();
    // An empty list of slaves proves nothing at first: the name servers may have restarted together
    // with this master. So a master that may lack messages keeps looking for slaves for `SEARCH_MS`.
    const isEarly = slaves.length === 0 && clock.monotonicMs() - this.#answeredMs < SEARCH_MS;
    if (isEarly && (roles.mayLackTail || !roles.hasMessages())) return;
    this.#isAsking = true;
    const isDone = await Promise.all(slaves.map((slave) => this.#hasHandedOver(...slave)));
    this.#isAsking = false;
    if (this.#timer === undefined) return;
    const awaited = slaves.filter((_, index) => isDone[index] !== true);
    if (awaited.length === 0) {
      this.#setWaiting(false);
      onOnline();
      if (escaped.halvesEnd > 0) onHalvesEscaped();
    } else if (clock.monotonicMs() >= this.#warnMs) {
      this.#warnMs = clock.monotonicMs() + WARN_MS;
      log.warn(awaited.some(([id]) => this.#onlyCopies.has(id)) ? HAS_LOST : WAITS, {
        slaves: awaited.map(([, address]) => address).join(' '),
      });
    }
  }

  /** A RocketMQ slave has no progress to hand over, so it counts as done. */
  async #hasHandedOver(id: number, slave: string): Promise<boolean> {
    const { addresses, client, config, roles } = this.#parts;
    const { startMs } = roles;
    const { brokerName } = config;
    try {
      const { header } = await client.request(slave, brokerRequests.EXCHANGE_BROKER_HA_INFO, {
        header: { ...addresses, brokerName, masterFlushOffset: 0, startMs },
        outcomes: [responseCodes.REQUEST_CODE_NOT_SUPPORTED],
        timeoutMs: ASK_MS,
      });
      if (header.hasOnlyCopy === true) this.#onlyCopies.set(id, slave);
      return header.isHandedOver ?? !this.#onlyCopies.has(id);
    } catch (error) {
      if (error instanceof NetworkError || error instanceof RemoteRefusal) return false;
      throw error;
    }
  }

  #setWaiting(isWaiting: boolean): void {
    this.#parts.escaped.isAwaited = isWaiting;
    this.#parts.admission.awaitSlaves(isWaiting);
  }
}
