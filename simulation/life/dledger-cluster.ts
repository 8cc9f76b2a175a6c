/** A DLedger group of three or five brokers, which checks Raft's rules after every event. */
import type { Broker } from '../../broker/mod.ts';
import type { Host } from '../host.ts';
import { Cluster, Violation } from './cluster.ts';

export class DledgerCluster extends Cluster {
  /** How the brokers that start from now on find their master. */
  mode: (host: Host) => readonly string[] = (host) => this.dledgerSettingsOf(host);
  readonly #members: number;
  /** The log that any broker has confirmed: its end, and the term of its last byte. */
  #confirmed = { end: 0, term: 0 };

  #stranger: Host | undefined;

  constructor(seed: number, members = seed % 3 === 0 ? 5 : 3) {
    super(seed, undefined, []);
    this.#members = members;
    this.simulation.watch(() => this.#check());
  }

  /** Of several, the one with the newest term. */
  override get master(): Host {
    const masters = this.brokers.filter((host) => this.brokerOn(host)?.role.isMaster);
    const [master] = masters.toSorted((one, other) => this.termOf(other) - this.termOf(one));
    if (master === undefined) throw new Violation('there is no master');
    return master;
  }

  termOf(host: Host): number {
    return this.replicationOf(host)?.epochs.last?.epoch ?? -1;
  }

  replicationOf(host: Host): Broker['replication'] | undefined {
    const { replication } = this.brokerOn(host) ?? {};
    return replication?.elections.term !== undefined ? replication : undefined;
  }

  dledgerSettingsOf(host: Host): string[] {
    const peers = this.machines
      .slice(0, this.#members)
      .map(({ name }, at) => `n${at}-${name}:40911`);
    return [
      'enableDLegerCommitLog=true',
      `dLegerPeers=${peers.join(';')}`,
      `dLegerSelfId=n${this.machines.indexOf(host)}`,
    ];
  }

  override async begin(): Promise<void> {
    this.grow(this.#members);
    await this.heal();
  }

  /** After the loss of most disks, the group begins another log. `stranger` still has the former. */
  forgetConfirmed(stranger?: Host): void {
    this.#confirmed = { end: 0, term: 0 };
    this.#stranger = stranger;
  }

  protected override modeOf(host: Host): readonly string[] {
    return this.mode(host);
  }

  protected override get areAllMembers(): boolean {
    const ends = this.replicationOf(this.master)?.replicas.ends();
    return this.replicas().every((host) => {
      const isComplete = this.replicationOf(host)?.logState === 'complete';
      const isOfTerm = this.termOf(host) === this.termOf(this.master);
      return isComplete && isOfTerm && ends?.has(this.idOf(host));
    });
  }

  /** A master of a later term has all that was confirmed, and so has whoever confirms it later. */
  #check(): void {
    for (const host of this.brokers) {
      const [broker, replication] = [this.brokerOn(host), this.replicationOf(host)];
      if (broker === undefined || replication === undefined || host === this.#stranger) continue;
      const { confirmOffset, minOffset, writtenEnd } = broker.store;
      const { end, term } = this.#confirmed;
      const termAt = (offset: number): number => replication.epochs.at(offset - 1)?.epoch ?? 0;
      const mustHaveIt = broker.role.isMaster ? this.termOf(host) >= term : confirmOffset >= end;
      if (mustHaveIt && end > minOffset && (writtenEnd < end || termAt(end) !== term)) {
        throw new Violation(`${host.name} lacks the confirmed log up to ${end}, of term ${term}`);
      }
      if (confirmOffset > Math.max(end, minOffset)) {
        this.#confirmed = { end: confirmOffset, term: termAt(confirmOffset) };
      }
    }
  }
}
