/**
 * Drives the Raft of a broker in a DLedger group. After each event, in this order: the vote is saved,
 * the broker takes its role, the messages are sent.
 */
import { StreamRaft } from '../../raft/mod.ts';
import { DiskError, type Runtime, SampledWarning, type Timer } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import { peersOf } from '../options/dledger.ts';
import { RaftPort } from './raft-port.ts';
import type { DledgerReplication } from './replication.ts';
import { VoteFile } from './vote-file.ts';

export const ELECTION_TICKS = 40;
const HEARTBEAT_TICKS = 4;
/** A new group begins with the seconds since then as its term. Epochs have 31 bits. */
const TERMS_BEGIN_MS = Date.UTC(2020, 0);
const STAND_BACK_MS = 300_000;

export interface ElectionsParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: Pick<MessageStore, 'isFull'>;
  readonly replication: DledgerReplication;
  readonly isListed: () => boolean;
  /** Called after each event. It may step down. */
  readonly takeRole: () => void;
  readonly onTick: () => void;
}

export class Elections {
  readonly raft: StreamRaft;
  readonly port: RaftPort;
  readonly #parts: ElectionsParts;
  readonly #file: VoteFile;
  readonly #unsaved: SampledWarning;
  readonly #tickMs: number;
  #timer: Timer | undefined;
  #standsBackUntilMs = Number.NEGATIVE_INFINITY;

  constructor(parts: ElectionsParts) {
    const { config, replication, runtime, store } = parts;
    this.#parts = parts;
    this.#tickMs = config.dLegerElectionTimeoutMillis / ELECTION_TICKS;
    this.#file = new VoteFile(runtime.disk, config);
    this.#unsaved = new SampledWarning(runtime, 'Cannot save the term: this broker does not vote');
    const vote = this.#file.load(replication.position.lastTerm);
    if (vote.isBehind === true) replication.noteLostVotes();
    const options = {
      id: config.dLegerSelfId,
      members: peersOf(config),
      electionTicks: ELECTION_TICKS,
      heartbeatTicks: HEARTBEAT_TICKS,
      random: (limit: number) => runtime.random.below(limit),
      firstTerm: () => Math.max(1, Math.floor((runtime.clock.wallMs() - TERMS_BEGIN_MS) / 1000)),
    };
    const log = {
      position: () => replication.position,
      mayLackEntries: () => replication.logState === 'mayLackTail',
      isListed: parts.isListed,
      isFit: () =>
        replication.hasTables &&
        !store.isFull &&
        runtime.clock.monotonicMs() >= this.#standsBackUntilMs,
    };
    this.raft = new StreamRaft(options, log, vote);
    this.port = new RaftPort({
      runtime,
      config,
      onMessage: (message) => this.#run(() => this.raft.step(message)),
      onClosed: (id) => this.raft.suspect(id),
    });
  }

  start(): void {
    const { onTick, runtime } = this.#parts;
    this.#timer = runtime.clock.every(this.#tickMs, () => {
      this.#run(() => this.raft.tick());
      onTick();
    });
  }

  stop(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    return this.port.close();
  }

  stepDown(successor?: string): void {
    this.#run(() => this.raft.stepDown(successor));
  }

  /** For some minutes, this broker becomes the master only if no other does. */
  standBack(): void {
    this.#standsBackUntilMs = this.#parts.runtime.clock.monotonicMs() + STAND_BACK_MS;
  }

  #run(event: () => void): void {
    if (this.#timer === undefined) return;
    event();
    const isSaved = this.#saveVote();
    if (!isSaved) this.raft.stepDown();
    this.#parts.takeRole();
    for (const message of this.raft.takeMessages()) {
      const isAboutVotes = message.kind === 'vote' || message.kind === 'vote-answer';
      if (isSaved || !isAboutVotes) this.port.send(message);
    }
  }

  #saveVote(): boolean {
    const vote = this.raft.unsavedVote;
    if (vote === undefined) return true;
    const { clock } = this.#parts.runtime;
    const startMs = clock.monotonicMs();
    try {
      this.#file.save(vote);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#unsaved.raise({ reason: error.message });
      return false;
    }
    this.raft.onSaved(vote, Math.floor((clock.monotonicMs() - startMs) / this.#tickMs));
    return true;
  }
}
