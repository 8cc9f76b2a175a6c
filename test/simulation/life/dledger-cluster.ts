/** A DLedger group for the tests of single cases. It checks Raft's rule after every event. */
import type { Host } from '../host.ts';
import { Cluster } from './cluster.ts';
import { ConfirmedLog } from './confirmed-log.ts';
import { modes } from './modes.ts';

export class DledgerCluster extends Cluster {
  /** How the brokers that start from now on find their master. */
  mode: (host: Host) => readonly string[] = (host) => this.dledgerSettingsOf(host);
  #confirmed = new ConfirmedLog();
  #stranger: Host | undefined;
  /** Those that were last started as members. */
  readonly #checked = new Set<Host>();

  constructor(seed: number, members = 3) {
    super(seed, undefined, []);
    this.modeName = 'dledger';
    this.members = members;
    this.simulation.watch(() => {
      for (const host of this.#checked) {
        if (host !== this.#stranger) this.#confirmed.check(this, host);
      }
    });
  }

  dledgerSettingsOf(host: Host): string[] {
    return modes.dledger.settingsOf(this, host);
  }

  /** After the loss of most disks, the group begins another log. `stranger` still has the former. */
  forgetConfirmed(stranger?: Host): void {
    this.#confirmed = new ConfirmedLog();
    this.#stranger = stranger;
  }

  protected override modeOf(host: Host): readonly string[] {
    const settings = this.mode(host);
    if (settings.includes('enableDLegerCommitLog=true')) this.#checked.add(host);
    else this.#checked.delete(host);
    return settings;
  }
}
