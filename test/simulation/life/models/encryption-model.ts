/**
 * An administrator who creates users, rotates the key all the time, and drops each key as soon as no
 * broker needs it for passwords. Each change of the key file reaches each broker at another time. No
 * password is lost or readable, and no body is readable in the bucket.
 */
import { sleep } from '../../../../runtime/mod.ts';
import { metricsPageOf } from '../../../fakes/metrics-page.ts';
import { ENCRYPTING, idOf, KEY_PATH, keyLine } from '../../../stores/keys.ts';
import type { Host } from '../../host.ts';
import type { GroupClient } from '../group-client.ts';
import type { Stage } from '../stage.ts';
import { Accounts } from './accounts.ts';
import type { BackupModel } from './backup-model.ts';
import type { Connect, Model } from './model.ts';

const SERVERS = { accessKey: 'servers', secretKey: 'of-servers' };
export const WITH_SERVER_USER = `innerClientAuthenticationCredentials=${JSON.stringify(SERVERS)}`;
const BODY = 'orders-1';
/** Each new key begins a full backup, which holds the log while it copies compacted topics. */
const REST = { afterKeys: 5, ms: 60_000 };

export class EncryptionModel implements Model {
  isSending = true;
  isDrained = true;
  dropped = 0;
  readonly #stage: Stage;
  readonly #accounts: Accounts;
  /** Whether a key is used before all brokers have it. Users cannot sign in for a moment then. */
  readonly #isCareless: boolean;
  /** The newest first. */
  readonly #all = [keyLine(0)];
  #lines = [...this.#all];
  readonly #files = new Map<Host, readonly string[]>();

  constructor(stage: Stage, earlier: ReadonlyMap<string, Model>) {
    const { cluster } = stage;
    this.#stage = stage;
    this.#isCareless = !earlier.has('tenants') && cluster.simulation.prng.chance(1, 2);
    const backups = earlier.get('backups') as BackupModel | undefined;
    backups?.restoring.push(ENCRYPTING, WITH_SERVER_USER);
    this.#accounts = new Accounts(stage, 'account', backups);
    for (const host of cluster.allMachines) this.#files.set(host, this.#lines);
    cluster.simulation.mounted.set(KEY_PATH, (host) =>
      (this.#files.get(host) ?? this.#linesToRestore()).join('\n'),
    );
  }

  get worked(): number {
    return this.#accounts.created;
  }

  start(connect: Connect): void {
    void this.#accounts.create(connect(), () => this.isSending);
    void this.#rotate(connect());
  }

  async audit(): Promise<void> {
    const { cluster, complain } = this.#stage;
    await this.#accounts.audit();
    this.#accounts.search();
    for (const [name, { bytes }] of this.#accounts.wasRolledBack
      ? []
      : (cluster.bucket?.objects ?? [])) {
      if (bytes.includes(BODY)) complain(`the bucket has plain text in ${name}`);
    }
  }

  /** With backups, this reads from the restored broker. */
  finish(): Promise<void> {
    return this.#stage.complete('all passwords can be decrypted', this.audit());
  }

  /** It gives up all keys but those of the last backup and the next one. Tiered files need the present ones. */
  #linesToRestore(): string[] {
    if (this.#accounts.wasRolledBack) return [...this.#all, 'none'];
    const last = this.#stage.cluster.bucket?.keys('/backups/').at(-1) ?? '';
    const tierKeys = this.#stage.cluster.bucket?.keys('/tier/').length
      ? this.#lines
      : this.#lines.slice(0, 1);
    const isNeeded = (line: string) => tierKeys.includes(line) || last.includes(idOf(line));
    return this.#all.map((line) => (isNeeded(line) ? line : `lost ${idOf(line)}`));
  }

  async #rotate(client: GroupClient): Promise<never> {
    for (;;) {
      const line = keyLine(this.#all.length);
      this.#all.unshift(line);
      const kept = this.#findNeeded();
      this.dropped += this.#lines.length - kept.length;
      if (!this.#isCareless) await this.#deliver(client, [...kept, line]);
      await this.#deliver(client, [line, ...kept]);
      if (this.#all.length % REST.afterKeys === 0) await sleep(client.runtime.clock, REST.ms);
    }
  }

  /** Resolves when all brokers show that they have these keys. */
  async #deliver(client: GroupClient, lines: string[]): Promise<void> {
    const { cluster } = this.#stage;
    while (!this.isSending) await client.pause(500);
    [this.#lines, this.isDrained] = [lines, false];
    const deliveries = cluster.allMachines.map(async (host) => {
      await client.pause(800);
      this.#files.set(host, lines);
    });
    await Promise.all(deliveries);
    this.isDrained = true;
    const hasLines = (page: string): boolean =>
      lines.every((line, at) => shows(page, 'position', `key="${idOf(line)}"`, at + 1));
    do await client.pause(1000);
    while (!this.#pages().every(hasLines));
  }

  #findNeeded(): string[] {
    const pages = this.#pages();
    const isFree = (line: string): boolean =>
      pages.every(
        (page) =>
          shows(page, 'needed', `key="${idOf(line)}",data="passwords"`, 0) &&
          !shows(page, 'needed', `key="${idOf(line)}",data="tier"`, 1),
      );
    return this.#lines.filter((line, at) => at === 0 || !isFree(line));
  }

  #pages(): string[] {
    const { cluster } = this.#stage;
    const brokers = cluster.brokers.map((host) => cluster.brokerOn(host));
    return brokers.map((broker) => (broker ? metricsPageOf(broker.registry) : ''));
  }
}

function shows(page: string, metric: string, labels: string, value: number): boolean {
  return new RegExp(`^gantry_encryption_key_${metric}.*${labels}.* ${value}$`, 'm').test(page);
}
