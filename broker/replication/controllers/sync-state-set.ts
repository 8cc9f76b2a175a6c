/**
 * The master's view of the SyncStateSet: the brokers of a group that keep up with its log. Controllers
 * elect the master only from this set. A `Rule` lists brokers, and says how many of them must have a
 * record to confirm it. `../sync-state-policy.ts` chooses the rule, and this class proposes
 * it to the controllers. The proposal includes `laggingMax`: how many members may lack a confirmed
 * record. That number is 0 unless the master waits only for a majority.
 *
 * Invariant: a confirmed record meets every rule that the controllers might use in an election. So
 * while a proposal is in flight, or its answer was lost, senders wait for both the old and the new
 * rule. While brokers outside the set can be elected (`controller/safety.ts`), no sender is answered.
 */
import { syncStateSet as setBody } from '../../../protocol/bodies/mod.ts';
import { controllerRequests } from '../../../protocol/mod.ts';
import { assert, NetworkError } from '../../../runtime/mod.ts';
import { inSyncMinOf } from '../../storing/implied-copies.ts';
import type { ElectionParts } from '../driver.ts';
import { requireExpected } from '../other-members.ts';
import { type Quorum, type Rule, reachedBy } from '../quorum.ts';
import type { GroupState } from './controller-registration.ts';
import { type Controllers, isRefusal, UNSURE_MS } from './controllers.ts';

const RETRY_MS = 100;
const ALTER = controllerRequests.CONTROLLER_ALTER_SYNC_STATE_SET;

interface Owner {
  readonly controllers: Controllers;
  /** Called if the controllers refuse a proposal. They may have elected another master. */
  readonly onRefused: () => void;
  readonly onChanged: () => void;
}

export class SyncStateSet implements Quorum {
  /** The members of the set, as the controllers last reported them. */
  electable: readonly number[] = [];
  /** Increases with each change of the members. */
  epoch = -1;
  /** The wanted rule, and all rules that were proposed since the last change. */
  next: readonly Rule[] = [];
  readonly #parts: ElectionParts;
  readonly #owner: Owner;
  #proposed: readonly Rule[] = [];
  #wanted: Rule = { voters: [], votes: 0 };
  #hasEligibleReplicas = false;
  /** The values that the controllers last reported. Older controllers leave them undefined. */
  #announced: Pick<GroupState, 'isBlank' | 'laggingMax' | 'requiredCopies'> = {};
  /** How many members may lag. It is never higher than the value that the controllers have. */
  #laggingMax = 0;
  #masterEpoch = 0;
  #isProposing = false;
  #nextProposalMs = 0;
  // Set while the result of a proposal is unknown. After this time the proposal can no longer take
  // effect, so the state at the controllers shows whether they accepted it.
  #unsureUntilMs: number | undefined;

  constructor(parts: ElectionParts, owner: Owner) {
    this.#parts = parts;
    this.#owner = owner;
  }

  get voters(): readonly number[] {
    return this.electable;
  }

  /** How many members must have a record to confirm it. May exceed the size of the set. */
  get votes(): number {
    const { length } = this.electable;
    if (!this.#parts.config.allAckInSyncStateSet) return 0;
    return Math.max(
      this.inSyncMin,
      this.awaitedCount,
      this.#hasEligibleReplicas ? length + 1 : length - this.#laggingMax,
    );
  }

  get wantsMajority(): boolean {
    const { allAckInSyncStateSet, enableMajorityAck } = this.#parts.config;
    return allAckInSyncStateSet && enableMajorityAck && this.inSyncMin > 1;
  }

  get toleratesLag(): boolean {
    const { ownId, replicas } = this.#parts.driver;
    const { voters, votes } = this.#ruleFor([ownId, ...replicas.ends().keys()]);
    return votes < voters.length;
  }

  get copies(): number {
    const { allAckInSyncStateSet, inSyncReplicas } = this.#parts.config;
    return allAckInSyncStateSet ? 1 : inSyncReplicas;
  }

  get inSyncMin(): number {
    const { config, state } = this.#parts;
    return inSyncMinOf(config, Math.max(config.totalReplicas, state.saved.groupSize ?? 0));
  }

  get awaitedCount(): number {
    return this.#announced.isBlank === true ? this.#parts.config.totalReplicas : 0;
  }

  /** Call it when this broker has been elected. */
  begin(known: GroupState): void {
    this.#masterEpoch = known.masterEpoch;
    this.#wanted = allOf(known.syncStateSet);
    this.#take(known);
  }

  /** Applies a state that a controller reports while this broker stays master. Ignores an old state. */
  follow(known: GroupState): void {
    const { log } = this.#parts.runtime;
    if (known.syncStateSetEpoch > this.epoch) {
      log.info('Other replicas are in sync', { members: known.syncStateSet });
      this.#owner.onChanged();
      this.#take(known);
    } else if (known.syncStateSetEpoch === this.epoch) {
      // Within an epoch, a broker can stop being eligible, but cannot become eligible.
      this.#hasEligibleReplicas &&= known.hasEligibleReplicas === true;
      this.#announced = known;
      // Keep the lower value, because this answer may be older than the last proposal.
      this.#laggingMax = Math.min(this.#laggingMax, known.laggingMax ?? 0);
    }
    this.#parts.driver.step({ kind: 'quorumChanged' });
  }

  /**
   * Finds out whether the controllers accepted a proposal whose answer was lost. An unchanged
   * `syncStateSetEpoch` means that they did not. `askedMs` is the time at which we asked for that
   * epoch.
   */
  settle(askedMs: number, syncStateSetEpoch: number): void {
    // Ignore an answer that was requested while a proposal could still take effect.
    if (this.#isProposing || askedMs < (this.#unsureUntilMs ?? Number.POSITIVE_INFINITY)) return;
    if (syncStateSetEpoch === this.epoch) this.#waitFor([]);
    this.#unsureUntilMs = undefined;
  }

  /** Call it right after each tick of a master. */
  update(): void {
    const { config, core, runtime, store } = this.#parts;
    const { inheritedEnd } = this.#parts.driver;
    const { joining, members } = core.caughtUp;
    const wanted = this.#ruleFor([...members, ...joining]);
    if (!isSame(wanted, this.#wanted)) this.#waitFor(this.#proposed, wanted);
    if (this.#isProposing || runtime.clock.monotonicMs() < this.#nextProposalMs) return;
    // Propose nothing until this new master has synced the log that it copied as a replica. Replicas do
    // not wait for syncs. Until the first proposal, the former master can still be elected.
    if (config.flushDiskType === 'SYNC_FLUSH' && store.flushedEnd < inheritedEnd) return;
    const ready = [wanted, this.#ruleFor(members)].find((rule) => this.#isMet(rule));
    if (ready !== undefined && this.#isNew(ready)) this.#begin(ready);
  }

  #take(known: GroupState): void {
    this.#parts.state.noteGroupSize(known);
    this.electable = known.syncStateSet;
    this.epoch = known.syncStateSetEpoch;
    this.#hasEligibleReplicas = known.hasEligibleReplicas === true;
    this.#announced = known;
    this.#laggingMax = this.#hasEligibleReplicas ? 0 : (known.laggingMax ?? 0);
    this.#unsureUntilMs = undefined;
    this.#waitFor([]);
  }

  #waitFor(proposed: readonly Rule[], wanted = this.#wanted): void {
    this.#proposed = proposed;
    this.#wanted = wanted;
    this.next = [...proposed, wanted];
    this.#parts.schedule();
  }

  #ruleFor(ids: readonly number[]): Rule {
    const { ownId, replicas } = this.#parts.driver;
    const { inSyncMin } = this;
    const all = allOf(ids);
    const isMajority = inSyncMin < all.votes && all.votes < 2 * inSyncMin;
    if (!isMajority || !this.wantsMajority || this.#announced.laggingMax === undefined) return all;
    const canBeFenced = ids.every((id) => id === ownId || replicas.canBeFenced(id));
    return canBeFenced && this.#owner.controllers.canAllFence ? { ...all, votes: inSyncMin } : all;
  }

  #isMet({ voters, votes }: Rule): boolean {
    const { ownId, promisedEnd, replicas } = this.#parts.driver;
    return reachedBy(votes, voters, ownId, replicas) >= promisedEnd;
  }

  #isNew({ voters, votes }: Rule): boolean {
    const { requiredCopies } = this.#parts.driver;
    if (!isSame(allOf(voters), allOf(this.electable))) return true;
    if ((this.#announced.requiredCopies ?? requiredCopies) !== requiredCopies) return true;
    // Only an accepted proposal tells the controllers that the group is complete.
    const isComplete = voters.length >= Math.max(requiredCopies, this.awaitedCount);
    if (this.awaitedCount > 0 && isComplete) return true;
    if (this.#hasEligibleReplicas) return voters.length >= requiredCopies;
    const lagging = voters.length - votes;
    return lagging !== this.#laggingMax || lagging !== (this.#announced.laggingMax ?? 0);
  }

  #begin(rule: Rule): void {
    assert(rule.voters.includes(this.#parts.driver.ownId), 'a master in its own SyncStateSet');
    const before = this.#proposed;
    // If the new set is too small, senders wait for both the old and the new members, because in an
    // election the controllers will compare the logs of all of them.
    const isTooSmall = rule.voters.length < this.inSyncMin;
    const awaited = isTooSmall ? allOf([...this.electable, ...rule.voters]) : rule;
    if (!before.some((it) => isSame(it, awaited))) this.#waitFor([...before, awaited]);
    this.#isProposing = true;
    void this.#propose(rule)
      .catch((error: unknown) => this.#onFailure(requireExpected(error)))
      .finally(() => {
        this.#isProposing = false;
        if (this.#unsureUntilMs === undefined) this.#waitFor([]);
      });
  }

  async #propose({ voters: syncStateSet, votes }: Rule): Promise<void> {
    const { config, runtime } = this.#parts;
    const { ownId, requiredCopies } = this.#parts.driver;
    const masterEpoch = this.#masterEpoch;
    const laggingMax = syncStateSet.length - votes;
    const own = { brokerName: config.brokerName, masterBrokerId: ownId, masterEpoch };
    const copies = { requiredCopies, laggingMax, declaredSize: config.totalReplicas };
    const answer = await this.#owner.controllers.ask(ALTER, {
      header: { ...own, ...copies, invokeTime: runtime.clock.wallMs() },
      body: setBody.encode({ syncStateSet, syncStateSetEpoch: this.epoch }),
    });
    if (masterEpoch !== this.#masterEpoch) return;
    this.#laggingMax = laggingMax;
    this.follow({ ...answer.header, ...setBody.decode(answer.body), masterEpoch });
  }

  #onFailure(error: Error): void {
    const nowMs = this.#parts.runtime.clock.monotonicMs();
    this.#nextProposalMs = nowMs + RETRY_MS;
    const mayHaveArrived = error instanceof NetworkError && error.code !== 'Refused';
    if (mayHaveArrived) this.#unsureUntilMs = nowMs + UNSURE_MS;
    // The controller may have replicated the proposal while it led. Only the next leader can tell.
    else if (isRefusal(error, 'CONTROLLER_NOT_LEADER')) {
      this.#unsureUntilMs = Math.max(this.#unsureUntilMs ?? 0, nowMs);
    }
    this.#owner.onRefused();
  }
}

function allOf(ids: readonly number[]): Rule {
  const voters = [...new Set(ids)].sort((one, other) => one - other);
  return { voters, votes: voters.length };
}

function isSame(one: Rule, other: Rule): boolean {
  return one.votes === other.votes && one.voters.join() === other.voters.join();
}
