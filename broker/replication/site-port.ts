/** What the feature of a second site may read and do in a group with controllers. */
import { type Address, assert, type Connection, type ConnectionEvents } from '../../runtime/mod.ts';
import type { Prepared } from './comparison/log-fit.ts';
import type { ControllerElections } from './controllers/elections.ts';
import type { Replica } from './driver.ts';
import { adoptMissed, hasTwoSites } from './site-state.ts';
import type { Saved } from './state/state-file.ts';
import { type SitePath, SiteUpstream } from './upstream.ts';

export class SitePort {
  readonly #replica: Replica<ControllerElections>;

  constructor(replica: Replica<ControllerElections>) {
    this.#replica = replica;
  }

  // What this broker remembers

  get hasTwoSites(): boolean {
    return hasTwoSites(this.#replica.config, this.#replica.state);
  }

  get saved(): Pick<Saved, 'generation' | 'missed' | 'otherSiteName' | 'siteName'> {
    return this.#replica.state.saved;
  }

  /** The saved generation never falls. */
  noteGeneration(generation: number): void {
    if (generation > (this.saved.generation ?? -1)) this.#replica.state.note({ generation });
  }

  noteOtherSite(otherSiteName: string): void {
    if (otherSiteName !== this.saved.otherSiteName) this.#replica.state.note({ otherSiteName });
  }

  adoptMissed(answer: Prepared): void {
    adoptMissed(this.#replica.state, answer);
  }

  // Its role

  /** The newest epoch in which this process has had a role; -1 before the first. */
  get epoch(): number {
    return this.#replica.core.epoch;
  }

  /** Whether this is the elected broker of a site that may not write. */
  get isStandingBy(): boolean {
    return this.#replica.core.isStandingBy;
  }

  /** Whether this broker is elected to serve, but first looks for a replica with a whole store. */
  get isFeedingToServe(): boolean {
    const { core } = this.#replica;
    return core.isFeeding && !core.isAtStandby;
  }

  get isHandingOver(): boolean {
    return this.#replica.core.isHandingOver;
  }

  get hasQuorum(): boolean {
    const { core, elections } = this.#replica;
    return core.countInSync(elections.quorum) >= elections.quorum.inSyncMin;
  }

  /** Call it before the takeover: consumers may have read messages that this log lacks. */
  notePromotion(): void {
    this.#replica.driver.distrustTail();
  }

  /** Makes a master a slave at once, without an election. */
  stepDown(): void {
    this.#replica.driver.step({ kind: 'lost' });
  }

  // Its controllers

  get reachesControllers(): boolean {
    return this.#replica.elections.contact === 'electors';
  }

  /** If this broker is still elected, the answer leads to `SiteHooks.onStillElected`. */
  askControllers(): void {
    this.#replica.elections.refresh();
  }

  /** The highest generation among the other groups at this site. */
  askForGeneration(): Promise<number> {
    return this.#replica.elections.askForGeneration();
  }

  // Its log

  get lastLogEpoch(): number | undefined {
    return this.#replica.epochs.last?.epoch;
  }

  findLogEpoch(offset: number): number | undefined {
    return this.#replica.epochs.at(offset)?.epoch;
  }

  get lacksTables(): boolean {
    return this.#replica.follower.lacksTables;
  }

  /** The broker from which this one copies the log, or wants to. */
  get upstream(): Address | undefined {
    return this.#replica.follower.master;
  }

  get isUpstreamStandby(): boolean {
    return this.#replica.follower.answer.isStandby === true;
  }

  get isCopying(): boolean {
    return this.#replica.follower.link !== undefined;
  }

  /** Why the last attempt to copy failed; not set for network errors. */
  get refusal(): string | undefined {
    return this.#replica.follower.refusal;
  }

  /** Copies the log of the other site's broker at `address`. Without an address, copies nothing. */
  copyFrom(address: Address | undefined, path: SitePath): void {
    const { core, driver, follower, state } = this.#replica;
    assert(core.isStandingBy, 'that only the elected broker of a standby copies the other site');
    const upstream = address && new SiteUpstream(this.#replica, state, path);
    follower.followElected(
      address && { address, log: address },
      core.epoch,
      driver.ownId,
      upstream,
    );
  }

  reconnect(reason: string): void {
    this.#replica.follower.reconnect(reason);
  }

  /** Sends the confirmed log to the other site. */
  sendLog(stream: Connection): ConnectionEvents {
    return this.#replica.driver.replicas.addOtherSite(stream);
  }

  /** True if the standby has reached `end` and was sent the whole log, or if none is connected. */
  isAtOtherSite(end: number): boolean {
    return this.#replica.driver.replicas.isAtOtherSite(end);
  }

  // Its process

  readonly isStopped = (): boolean => this.#replica.lifetime.isStopped;

  /** `end` runs when the elections stop, or now if they have stopped. */
  atStop(end: () => Promise<void>): void {
    this.#replica.lifetime.atStop(end);
  }
}
