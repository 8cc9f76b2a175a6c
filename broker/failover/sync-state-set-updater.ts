/** Proposes to the controllers the SyncStateSet that the master wants, and takes their answers. */
import { syncStateSet as syncStateSetBody } from '../../protocol/bodies/mod.ts';
import { controllerRequests, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { assert, NetworkError } from '../../runtime/mod.ts';
import { reachedBy } from '../replication/quorum.ts';
import type { Replication, ReplicationParts } from '../replication/replication.ts';
import { SyncStateSet } from '../replication/sync-state-set.ts';
import { type Controllers, UNSURE_MS } from './controllers.ts';

const RETRY_MS = 100;

export interface SyncStateSetUpdaterParts
  extends Pick<ReplicationParts, 'config' | 'runtime' | 'schedule' | 'store'> {
  readonly replication: Replication;
  readonly controllers: Controllers;
  /** The controllers did not accept a proposal: they may have elected another master. */
  readonly onRefused: () => void;
  readonly onChanged: () => void;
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
  readonly syncStateSet: SyncStateSet = new SyncStateSet();
  #masterEpoch = 0;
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

  /** This broker was elected. */
  begin(masterEpoch: number, known: KnownSet): void {
    this.syncStateSet.reset(known.syncStateSet, known.syncStateSetEpoch, known.hasEligibleReplicas);
    this.#announcedCopies = known.requiredCopies;
    this.#masterEpoch = masterEpoch;
    this.#unsureUntilMs = undefined;
  }

  /** Takes the set that a controller reports while this broker stays the master. */
  follow(known: KnownSet): void {
    const { replication, runtime } = this.#parts;
    const { syncStateSet: members, syncStateSetEpoch: epoch } = known;
    if (epoch > this.syncStateSet.epoch) {
      runtime.log.info('Other replicas are in sync', { members });
      this.#parts.onChanged();
    }
    this.syncStateSet.follow(members, epoch, known.hasEligibleReplicas);
    if (epoch === this.syncStateSet.epoch) this.#announcedCopies = known.requiredCopies;
    replication.step({ kind: 'quorumChanged' });
  }

  /** Resolves a proposal with an unknown result, by a state that was requested at `askedMs`. */
  settle(askedMs: number, syncStateSetEpoch: number): void {
    // A proposal that is on its way may have taken effect after this answer.
    if (this.#isProposing) return;
    if (this.#unsureUntilMs === undefined || askedMs < this.#unsureUntilMs) return;
    if (syncStateSetEpoch === this.syncStateSet.epoch) this.#withdraw();
    this.#unsureUntilMs = undefined;
  }

  /** Call it right after each tick of a master. */
  update(): void {
    const { config, replication, runtime, schedule, store } = this.#parts;
    const { joining, members } = replication.core.caughtUp;
    if (joining.join() !== this.syncStateSet.joining.join()) {
      this.syncStateSet.expect(joining);
      schedule();
    }
    if (this.#isProposing || runtime.clock.monotonicMs() < this.#nextProposalMs) return;
    // Replicas do not wait for their disks. So the former master stays eligible until this one has.
    const inheritedEnd = replication.epochs.last?.start ?? 0;
    if (config.flushDiskType === 'SYNC_FLUSH' && store.flushedEnd < inheritedEnd) return;
    this.#proposeIfNew(members);
  }

  #proposeIfNew(members: readonly number[]): void {
    const { ownId, promisedEnd, replicas, requiredCopies } = this.#parts.replication;
    const { syncStateSet } = this;
    const haveAll = (ids: readonly number[]): boolean =>
      reachedBy(ids.length, ids, ownId, replicas) >= promisedEnd;
    const isSame = members.join() === syncStateSet.members.toSorted((a, b) => a - b).join();
    // After a change from a master that does not wait, members may still lack earlier messages.
    const copies = this.#announcedCopies === 0 && !haveAll(members) ? 0 : requiredCopies;
    const mayResume = syncStateSet.hasEligibleReplicas && members.length >= copies;
    if (isSame && !mayResume && (this.#announcedCopies ?? copies) === copies) return;
    const added = members.filter((id) => !syncStateSet.members.includes(id));
    assert(haveAll(added), 'new members with all promised messages');
    this.#isProposing = true;
    void this.#propose(members, copies)
      .catch((error: unknown) => this.#onFailure(error))
      .finally(() => (this.#isProposing = false));
  }

  #withdraw(): void {
    this.syncStateSet.withdraw();
    this.#parts.schedule();
  }

  async #propose(wanted: readonly number[], requiredCopies: number): Promise<void> {
    const { config, controllers, replication, runtime } = this.#parts;
    const [{ syncStateSet }, { ownId }] = [this, replication];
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
    const { onRefused, runtime } = this.#parts;
    const nowMs = runtime.clock.monotonicMs();
    this.#nextProposalMs = nowMs + RETRY_MS;
    if (error instanceof NetworkError) this.#unsureUntilMs = nowMs + UNSURE_MS;
    else if (!(error instanceof RemoteRefusal)) throw error;
    // A former leader may have replicated the proposal: only the next leader knows.
    else if (error.code === responseCodes.CONTROLLER_NOT_LEADER) {
      this.#unsureUntilMs = Math.max(this.#unsureUntilMs ?? 0, nowMs);
    } else if (this.#unsureUntilMs === undefined) {
      this.#withdraw();
    }
    onRefused();
  }
}
