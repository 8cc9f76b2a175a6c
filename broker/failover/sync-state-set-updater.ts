/**
 * Keeps the SyncStateSet up to date on a master: proposes to the controllers which replicas join
 * and leave, and tells the admission whether enough brokers are in sync to accept messages.
 */
import { syncStateSet as syncStateSetBody } from '../../protocol/bodies/mod.ts';
import { controllerRequests, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { assert, NetworkError, type Runtime } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { ElectedMasterReplication } from '../replication/elected-master.ts';
import { SyncStateSetPolicy } from '../replication/sync-state-set.ts';
import type { Admission } from '../storing/admission.ts';
import { type Controllers, UNSURE_MS } from './controllers.ts';

const RETRY_MS = 100;

export interface SyncStateSetUpdaterParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly replication: ElectedMasterReplication;
  readonly controllers: Controllers;
  readonly admission: Pick<Admission, 'inSync'>;
  /** The controllers did not accept a proposal: they may have elected another master. */
  readonly onRefused: () => void;
}

/** The set as a controller knows it. */
export interface KnownSet {
  readonly syncStateSet: readonly number[];
  readonly syncStateSetEpoch: number;
  /** The rest is undefined if the controllers are RocketMQ's. */
  readonly hasEligibleReplicas?: boolean | undefined;
  readonly requiredCopies?: number | undefined;
}

export class SyncStateSetUpdater {
  readonly #parts: SyncStateSetUpdaterParts;
  #policy: SyncStateSetPolicy | undefined;
  #masterEpoch = 0;
  /** Number of brokers that are caught up now, whatever the controllers know. */
  #caughtUpCount = 0;
  /** The copies for an acknowledgement, as the controllers know them. */
  #announcedCopies: number | undefined;
  #isProposing = false;
  #nextProposalMs = 0;
  /**
   * Set while it is unknown whether the last proposal took effect. A state of the group that is
   * requested after this time gives the answer.
   */
  #unsureUntilMs: number | undefined;

  constructor(parts: SyncStateSetUpdaterParts) {
    this.#parts = parts;
  }

  /** The members of the set, or the brokers that are caught up now if those are fewer. */
  get inSyncCount(): number {
    return Math.min(this.#caughtUpCount, this.#parts.replication.syncStateSet.members.length);
  }

  /** Whether fewer brokers are caught up than a send needs, or at most half of the set. */
  get isInMinority(): boolean {
    const { config, replication } = this.#parts;
    const count = this.#caughtUpCount;
    return count < config.minInSyncReplicas || 2 * count <= replication.syncStateSet.members.length;
  }

  /** Whether the brokers that are missing could serve with another master, as one can with `Async`. */
  get mayHaveRival(): boolean {
    const { config, replication } = this.#parts;
    const missing = replication.syncStateSet.members.length - this.#caughtUpCount;
    return this.isInMinority || missing >= config.minInSyncReplicas;
  }

  /** This broker was elected. */
  begin(masterEpoch: number, known: KnownSet): void {
    const { config, replication } = this.#parts;
    replication.syncStateSet.reset(
      known.syncStateSet,
      known.syncStateSetEpoch,
      known.hasEligibleReplicas,
    );
    this.#announcedCopies = known.requiredCopies;
    this.#masterEpoch = masterEpoch;
    this.#caughtUpCount = known.syncStateSet.length;
    this.#unsureUntilMs = undefined;
    this.#policy = new SyncStateSetPolicy(replication.ownId, () => config.haMaxTimeSlaveNotCatchup);
    this.#updateAdmission();
  }

  /** Takes the set that a controller reports while this broker stays the master. */
  follow(known: KnownSet): void {
    const { replication, runtime } = this.#parts;
    const { syncStateSet } = replication;
    if (known.syncStateSetEpoch > syncStateSet.epoch) {
      runtime.log.info('Other replicas are in sync', { members: known.syncStateSet });
    }
    syncStateSet.follow(known.syncStateSet, known.syncStateSetEpoch, known.hasEligibleReplicas);
    if (known.syncStateSetEpoch === syncStateSet.epoch) {
      this.#announcedCopies = known.requiredCopies;
    }
    replication.recheckWaiting();
    this.#updateAdmission();
  }

  /** Resolves a proposal with an unknown result, by a state that was requested at `askedMs`. */
  settle(askedMs: number, syncStateSetEpoch: number): void {
    const { replication } = this.#parts;
    const { syncStateSet } = replication;
    // A proposal that is on its way may have taken effect after this answer.
    if (this.#isProposing) return;
    if (this.#unsureUntilMs === undefined || askedMs < this.#unsureUntilMs) return;
    if (syncStateSetEpoch === syncStateSet.epoch) {
      syncStateSet.withdraw();
      replication.recheckWaiting();
    }
    this.#unsureUntilMs = undefined;
  }

  /** Call it regularly while this broker is the master. */
  update(): void {
    const { config, replication, runtime, store } = this.#parts;
    const { epochs, syncStateSet } = replication;
    const waits = config.allAckInSyncStateSet;
    const nowMs = runtime.clock.monotonicMs();
    // An election may lose messages if senders do not wait for replicas.
    const promisedEnd = waits ? Math.max(store.confirmOffset, replication.acknowledgedEnd) : 0;
    const wanted = this.#policy?.decide(syncStateSet.members, {
      nowMs,
      writtenEnd: store.writtenEnd,
      promisedEnd,
      epochStart: epochs.last?.start ?? 0,
      ends: replication.replicas.ends(),
    });
    if (wanted === undefined) return;
    const { joining, members } = wanted;
    this.#awaitJoining(waits ? joining : []);
    this.#caughtUpCount = members.length;
    this.#updateAdmission();
    if (this.#isProposing || nowMs < this.#nextProposalMs || this.#mustSyncFirst) return;
    this.#proposeIfNew(members, promisedEnd);
  }

  /** Replicas do not wait for their disks. So the former master stays eligible until this one has. */
  get #mustSyncFirst(): boolean {
    const { config, replication, store } = this.#parts;
    const inheritedEnd = replication.epochs.last?.start ?? 0;
    return config.flushDiskType === 'SYNC_FLUSH' && store.flushedEnd < inheritedEnd;
  }

  #proposeIfNew(members: readonly number[], promisedEnd: number): void {
    const { replication } = this.#parts;
    const { syncStateSet } = replication;
    const isSame = members.join() === syncStateSet.members.toSorted((a, b) => a - b).join();
    // After a change from a master that does not wait, members may still lack earlier messages.
    const isBehind = this.#announcedCopies === 0 && replication.heldByAll(members) < promisedEnd;
    const copies = isBehind ? 0 : replication.requiredCopies;
    const mayResume = syncStateSet.hasEligibleReplicas && members.length >= copies;
    const isKnown = isSame && !mayResume && (this.#announcedCopies ?? copies) === copies;
    if (isKnown) return;
    const added = members.filter((id) => !syncStateSet.members.includes(id));
    assert(replication.heldByAll(added) >= promisedEnd, 'new members with all promised messages');
    this.#isProposing = true;
    void this.#propose(members, copies)
      .catch((error: unknown) => this.#onFailure(error))
      .finally(() => {
        this.#isProposing = false;
      });
  }

  #awaitJoining(joining: readonly number[]): void {
    const { replication } = this.#parts;
    if (joining.join() === replication.syncStateSet.joining.join()) return;
    replication.syncStateSet.expect(joining);
    replication.recheckWaiting();
  }

  /** A master that has lost its replicas refuses messages before the controllers shrink the set. */
  #updateAdmission(): void {
    const { admission, config } = this.#parts;
    admission.inSync(this.inSyncCount, config.minInSyncReplicas);
  }

  async #propose(wanted: readonly number[], requiredCopies: number): Promise<void> {
    const { config, controllers, replication, runtime } = this.#parts;
    const { syncStateSet, ownId } = replication;
    const masterEpoch = this.#masterEpoch;
    // From now on senders wait for the new members too: the controller may elect them at once.
    assert(wanted.includes(ownId), 'a master in its own SyncStateSet');
    syncStateSet.propose(wanted);
    const { CONTROLLER_ALTER_SYNC_STATE_SET: row } = controllerRequests;
    const { body, header } = await controllers.ask(row, {
      header: {
        brokerName: config.brokerName,
        masterBrokerId: ownId,
        masterEpoch,
        requiredCopies,
        invokeTime: runtime.clock.wallMs(),
      },
      body: syncStateSetBody.encode({
        syncStateSet: wanted,
        syncStateSetEpoch: syncStateSet.epoch,
      }),
    });
    if (masterEpoch !== this.#masterEpoch) return;
    this.#unsureUntilMs = undefined;
    this.follow({ ...header, ...syncStateSetBody.decode(body) });
  }

  #onFailure(error: unknown): void {
    const { onRefused, replication, runtime } = this.#parts;
    const nowMs = runtime.clock.monotonicMs();
    this.#nextProposalMs = nowMs + RETRY_MS;
    if (error instanceof NetworkError) this.#unsureUntilMs = nowMs + UNSURE_MS;
    else if (!(error instanceof RemoteRefusal)) throw error;
    // A former leader may have replicated the proposal: only the next leader knows.
    else if (error.code === responseCodes.CONTROLLER_NOT_LEADER) {
      this.#unsureUntilMs = Math.max(this.#unsureUntilMs ?? 0, nowMs);
    } else if (this.#unsureUntilMs === undefined) {
      replication.syncStateSet.withdraw();
      replication.recheckWaiting();
    }
    onRefused();
  }
}
