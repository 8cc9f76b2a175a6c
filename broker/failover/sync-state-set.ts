/**
 * The SyncStateSet: the brokers of a group that have every acknowledged message. Controllers elect
 * the master only from this set, and the master waits for every member before it answers a sender.
 * This is the master's view of it. It proposes what `../replication/sync-state-policy.ts` wants.
 *
 * Invariant: senders wait for every replica that the controllers may elect. So while a proposal is
 * on its way, or its answer was lost, they wait for both the old set and the new one. And
 * while brokers outside the set can be elected (`controller/safety.ts`), no sender is answered.
 */
import { syncStateSet as setBody } from '../../protocol/bodies/mod.ts';
import { controllerRequests } from '../../protocol/mod.ts';
import { assert, NetworkError } from '../../runtime/mod.ts';
import { requireExpected } from '../replication/members.ts';
import { type Quorum, reachedBy } from '../replication/quorum.ts';
import type { Replication } from '../replication/replication.ts';
import type { GroupState } from './controller-registration.ts';
import { type Controllers, isRefusal, UNSURE_MS } from './controllers.ts';

const RETRY_MS = 100;
const ALTER = controllerRequests.CONTROLLER_ALTER_SYNC_STATE_SET;

interface Owner {
  readonly controllers: Controllers;
  /** The controllers did not accept a proposal: they may have elected another master. */
  readonly onRefused: () => void;
  readonly onChanged: () => void;
}

export class SyncStateSet implements Quorum {
  /** The members, as the controllers have last told them. */
  electable: readonly number[] = [];
  /** Increases with each change of the members. */
  epoch = -1;
  /** The members, all that were proposed since the last change, and those that are about to join. */
  voters: readonly number[] = [];
  readonly #replication: Replication;
  readonly #owner: Owner;
  #proposed: readonly number[] = [];
  #joining: readonly number[] = [];
  #hasEligibleReplicas = false;
  /** The copies for an acknowledgement, as the controllers know them. */
  #announcedCopies: number | undefined;
  #masterEpoch = 0;
  #isProposing = false;
  #nextProposalMs = 0;
  /** A proposal may have taken effect. A state that is requested after this time shows whether. */
  #unsureUntilMs: number | undefined;

  constructor(replication: Replication, owner: Owner) {
    this.#replication = replication;
    this.#owner = owner;
  }

  /** Nothing is confirmed while the set is too small. */
  get votes(): number {
    const isEnough = this.electable.length >= this.inSyncMin && !this.#hasEligibleReplicas;
    if (!this.#replication.config.allAckInSyncStateSet) return 0;
    return this.voters.length + Number(!isEnough);
  }

  get copies(): number {
    const { allAckInSyncStateSet, inSyncReplicas } = this.#replication.config;
    return allAckInSyncStateSet ? 1 : inSyncReplicas;
  }

  get inSyncMin(): number {
    return this.#replication.config.minInSyncReplicas;
  }

  /** This broker was elected. */
  begin(known: GroupState): void {
    this.#masterEpoch = known.masterEpoch;
    this.#unsureUntilMs = undefined;
    this.#joining = [];
    this.#take(known);
  }

  /** Takes what a controller reports while this broker stays the master, unless that is older. */
  follow(known: GroupState): void {
    const { log } = this.#replication.runtime;
    if (known.syncStateSetEpoch > this.epoch) {
      log.info('Other replicas are in sync', { members: known.syncStateSet });
      this.#owner.onChanged();
      this.#take(known);
    } else if (known.syncStateSetEpoch === this.epoch) {
      // Within an epoch, brokers only stop being eligible.
      this.#hasEligibleReplicas &&= known.hasEligibleReplicas === true;
      this.#announcedCopies = known.requiredCopies;
    }
    this.#replication.step({ kind: 'quorumChanged' });
  }

  /** Resolves a proposal with an unknown result, by a state that was requested at `askedMs`. */
  settle(askedMs: number, syncStateSetEpoch: number): void {
    // A proposal that is on its way may have taken effect after this answer.
    if (this.#isProposing || askedMs < (this.#unsureUntilMs ?? Number.POSITIVE_INFINITY)) return;
    if (syncStateSetEpoch === this.epoch) this.#waitFor([]);
    this.#unsureUntilMs = undefined;
  }

  /** Call it right after each tick of a master. */
  update(): void {
    const { config, core, epochs, runtime, store } = this.#replication;
    const { joining, members } = core.caughtUp;
    if (joining.join() !== this.#joining.join()) this.#waitFor(this.#proposed, joining);
    if (this.#isProposing || runtime.clock.monotonicMs() < this.#nextProposalMs) return;
    // Replicas do not wait for their disks. So the former master stays eligible until this one has.
    const inheritedEnd = epochs.last?.start ?? 0;
    if (config.flushDiskType === 'SYNC_FLUSH' && store.flushedEnd < inheritedEnd) return;
    this.#proposeIfNew(members);
  }

  #take(known: GroupState): void {
    this.electable = known.syncStateSet;
    this.epoch = known.syncStateSetEpoch;
    this.#hasEligibleReplicas = known.hasEligibleReplicas === true;
    this.#announcedCopies = known.requiredCopies;
    this.#waitFor([]);
  }

  #waitFor(proposed: readonly number[], joining = this.#joining): void {
    this.#proposed = [...new Set(proposed)];
    this.#joining = joining;
    this.voters = [...new Set([...this.electable, ...proposed, ...joining])];
    this.#replication.schedule();
  }

  #proposeIfNew(members: readonly number[]): void {
    const { ownId, promisedEnd, replicas, requiredCopies } = this.#replication;
    const haveAll = (ids: readonly number[]): boolean =>
      reachedBy(ids.length, ids, ownId, replicas) >= promisedEnd;
    const added = members.filter((id) => !this.electable.includes(id));
    const isSame = added.length === 0 && members.length === this.electable.length;
    // After a change from a master that does not wait, members may still lack earlier messages.
    const copies = this.#announcedCopies === 0 && !haveAll(members) ? 0 : requiredCopies;
    const mayResume = this.#hasEligibleReplicas && members.length >= copies;
    if (isSame && !mayResume && (this.#announcedCopies ?? copies) === copies) return;
    assert(haveAll(added), 'new members with all promised messages');
    assert(members.includes(ownId), 'a master in its own SyncStateSet');
    // The controllers may elect the new members at once.
    this.#waitFor([...this.#proposed, ...added]);
    this.#isProposing = true;
    void this.#propose(members, copies)
      .catch((error: unknown) => this.#onFailure(requireExpected(error)))
      .finally(() => (this.#isProposing = false));
  }

  async #propose(syncStateSet: readonly number[], requiredCopies: number): Promise<void> {
    const { config, ownId, runtime } = this.#replication;
    const masterEpoch = this.#masterEpoch;
    const own = { brokerName: config.brokerName, masterBrokerId: ownId, masterEpoch };
    const answer = await this.#owner.controllers.ask(ALTER, {
      header: { ...own, requiredCopies, invokeTime: runtime.clock.wallMs() },
      body: setBody.encode({ syncStateSet, syncStateSetEpoch: this.epoch }),
    });
    if (masterEpoch !== this.#masterEpoch) return;
    this.#unsureUntilMs = undefined;
    this.follow({ ...answer.header, ...setBody.decode(answer.body), masterEpoch });
  }

  #onFailure(error: Error): void {
    const nowMs = this.#replication.runtime.clock.monotonicMs();
    this.#nextProposalMs = nowMs + RETRY_MS;
    if (error instanceof NetworkError) this.#unsureUntilMs = nowMs + UNSURE_MS;
    // A former leader may have replicated the proposal: only the next leader knows.
    else if (isRefusal(error, 'CONTROLLER_NOT_LEADER')) {
      this.#unsureUntilMs = Math.max(this.#unsureUntilMs ?? 0, nowMs);
    } else if (this.#unsureUntilMs === undefined) this.#waitFor([]);
    this.#owner.onRefused();
  }
}
