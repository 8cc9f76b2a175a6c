/**
 * An administrator who creates users, and changes the servers' password all the time, in the three steps
 * of the guide. That password gives the key of stored passwords. Each step reaches each broker at
 * another time. No password is lost or readable, also after a restore.
 */
import { sleep } from '../../../../runtime/mod.ts';
import type { Host } from '../../host.ts';
import type { GroupClient } from '../group-client.ts';
import { derivedKeyFile, SERVER_FOLDER, SERVER_PASSWORDS } from '../server-user.ts';
import type { Stage } from '../stage.ts';
import { TwoSites } from '../two-sites.ts';
import { Accounts } from './accounts.ts';
import type { BackupModel } from './backup-model.ts';
import type { Connect, Model } from './model.ts';

/** A server has read its files after this time, and a master has encrypted the passwords again. */
const STEP_MS = 6500;
const CHANGE_MS = 60_000;
const RESTORED_FOLDER = `${SERVER_FOLDER}-of-copy`;

export class PasswordKeyModel implements Model {
  isSending = true;
  /** How often a former password was removed. */
  dropped = 0;
  readonly #stage: Stage;
  readonly #accounts: Accounts;
  /** Lives are short, so the first step is done. */
  #usual: readonly string[] = SERVER_PASSWORDS.slice(0, 2);
  #isFinishing = false;
  readonly #early = new Map<Host, readonly string[]>();

  constructor(stage: Stage, earlier: ReadonlyMap<string, Model>) {
    const { serverUser, simulation } = stage.cluster;
    const backups = earlier.get('backups') as BackupModel | undefined;
    this.#stage = stage;
    this.#accounts = new Accounts(stage, 'member', backups);
    serverUser.passwordsOn = (host) => this.#early.get(host) ?? this.#usual;
    // The restored broker has the keys of all former passwords.
    backups?.restoring.push(`serverUserPath=${RESTORED_FOLDER}`);
    const files = {
      username: () => serverUser.accessKey,
      password: () => this.#usual[0] ?? '',
      otherPassword: () => this.#usual[1] ?? '',
      passwordKeys: () => derivedKeyFile().replace('none', ''),
    };
    for (const [name, read] of Object.entries(files)) {
      simulation.mounted.set(`${RESTORED_FOLDER}/${name}`, read);
    }
  }

  get worked(): number {
    return this.#accounts.created;
  }

  start(connect: Connect): void {
    void this.#accounts.create(connect(), () => this.isSending);
    void this.#changePassword(connect());
  }

  async audit(): Promise<void> {
    await this.#accounts.audit();
    // With the derived keys only in the second place of a key file, 0.3.0 stores plain passwords.
    if (!this.#accounts.wasRolledBack) this.#accounts.search();
  }

  /** Most lives are too short for a whole change. A running broker still knows the former password. */
  async finish(): Promise<void> {
    const { cluster } = this.#stage;
    this.#isFinishing = true;
    await cluster.require("the servers' password is changed", () => this.dropped > 0, CHANGE_MS);
    await cluster.restartInTurn();
    await this.#stage.complete('all passwords can be decrypted', this.audit());
  }

  async #changePassword(client: GroupClient): Promise<never> {
    const { serverUser } = this.#stage.cluster;
    const passwordAt = (at: number) => SERVER_PASSWORDS[at % SERVER_PASSWORDS.length] as string;
    for (let count = 0; ; count++) {
      const [old, next] = [passwordAt(count), passwordAt(count + 1)];
      if (count > 0) await this.#deliver(client, [old, next]);
      serverUser.secretKey = next;
      await this.#deliver(client, [next, old]);
      await this.#awaitCopies(client);
      await this.#deliver(client, [next]);
      this.dropped++;
    }
  }

  async #deliver(client: GroupClient, passwords: readonly string[]): Promise<void> {
    do await client.pause(1500);
    while (!this.isSending && !this.#isFinishing);
    const deliveries = this.#stage.cluster.allMachines.map(async (host) => {
      await client.pause(800);
      this.#early.set(host, passwords);
    });
    await Promise.all(deliveries);
    this.#usual = passwords;
    await sleep(client.runtime.clock, STEP_MS);
  }

  /** Until one master has run for a while, and all other brokers have the log that it had then. */
  async #awaitCopies(client: GroupClient): Promise<void> {
    const { cluster } = this.#stage;
    const findMaster = () =>
      cluster.brokers.map((host) => cluster.brokerOn(host)).find((one) => one?.role.isMaster);
    for (;;) {
      const master = findMaster();
      await sleep(client.runtime.clock, 1500);
      const end = master?.store.writtenEnd ?? Infinity;
      await sleep(client.runtime.clock, 2500);
      const all = cluster.brokers.concat(
        cluster instanceof TwoSites ? cluster.standby.brokers : [],
      );
      if (master === findMaster() && all.every((host) => cluster.endOf(host) >= end)) return;
    }
  }
}
