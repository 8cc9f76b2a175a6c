/**
 * An administrator who creates users, rotates the key all the time, and drops each key as soon as no
 * broker needs it for passwords. Each change of the key file reaches each broker at another time. No
 * password is lost or readable, and no body is readable in the bucket.
 */
import { userInfo } from '../../../protocol/bodies/mod.ts';
import { signing } from '../../../remoting/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { metricsPageOf } from '../../../test/fakes/metrics-page.ts';
import { ENCRYPTING, filesWith, idOf, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';
import type { Host } from '../../host.ts';
import { GroupClient } from '../group-client.ts';
import type { Stage } from '../stage.ts';
import type { BackupModel } from './backup-model.ts';
import type { Connect, Model } from './model.ts';

/** Brokers tell passwords to this user. */
const SERVERS = { accessKey: 'servers', secretKey: 'of-servers' };
export const WITH_SERVER_USER = `innerClientAuthenticationCredentials=${JSON.stringify(SERVERS)}`;
const PASSWORD = 'password-of-';
const BODY = 'orders-1';
const USERS_MAX = 12;
/** Each new key begins a full backup, which holds the log while it copies compacted topics. */
const REST = { afterKeys: 5, ms: 60_000 };

export class EncryptionModel implements Model {
  worked = 0;
  isSending = true;
  isDrained = true;
  dropped = 0;
  readonly #stage: Stage;
  readonly #backups: BackupModel | undefined;
  /** Whether a key is used before all brokers have it. Users cannot sign in for a moment then. */
  readonly #isCareless: boolean;
  readonly #reader: GroupClient;
  readonly #users: string[] = [];
  /** The newest first. */
  readonly #all = [keyLine(0)];
  #lines = [...this.#all];
  readonly #files = new Map<Host, readonly string[]>();
  #wasRolledBack = false;

  constructor(stage: Stage, earlier: ReadonlyMap<string, Model>) {
    const { cluster } = stage;
    this.#stage = stage;
    this.#isCareless = !earlier.has('tenants') && cluster.simulation.prng.chance(1, 2);
    this.#backups = earlier.get('backups') as BackupModel | undefined;
    this.#backups?.restoring.push(ENCRYPTING, WITH_SERVER_USER);
    this.#reader = new GroupClient(signing(cluster.addHost('passwords').boot(), SERVERS), () => {
      const restored = this.#backups?.restored;
      return (restored ? [restored] : cluster.brokers).map(({ name }) => `${name}:10911`);
    });
    for (const host of cluster.allMachines) this.#files.set(host, this.#lines);
    cluster.simulation.mounted.set(KEY_PATH, (host) =>
      (this.#files.get(host) ?? this.#linesToRestore()).join('\n'),
    );
  }

  start(connect: Connect): void {
    void this.#createUsers(connect());
    void this.#rotate(connect());
  }

  /** It does not end while the master cannot decrypt a password. */
  async audit(): Promise<void> {
    const reader = this.#reader;
    for (const username of this.#users.slice()) {
      const { body } = await reader.readFromMaster(() =>
        reader.attempt('AUTH_GET_USER', { username }),
      );
      const found = body.length === 0 ? undefined : userInfo.decode(body).password;
      if (found !== PASSWORD + username && this.#users.includes(username)) {
        this.#stage.complain(`${username} has the password ${found}`);
      }
    }
    this.#search();
  }

  /** With backups, this reads from the restored broker. */
  finish(): Promise<void> {
    return this.#stage.complete('all passwords can be decrypted', this.audit());
  }

  #search(): void {
    const { cluster, complain } = this.#stage;
    for (const host of cluster.allMachines.concat(this.#backups?.restored ?? [])) {
      for (const path of filesWith(PASSWORD, host)) {
        complain(`${host.name} has a password in ${path}`);
      }
    }
    for (const [name, { bytes }] of cluster.bucket?.objects ?? []) {
      const hasBody = !this.#wasRolledBack && bytes.includes(BODY);
      if (hasBody || bytes.includes(PASSWORD)) complain(`the bucket has plain text in ${name}`);
    }
  }

  /** It gives up all keys but those of the last backup and the next one. Tiered files need the present ones. */
  #linesToRestore(): string[] {
    if (this.#wasRolledBack) return [...this.#all, 'none'];
    const last = this.#stage.cluster.bucket?.keys('/backups/').at(-1) ?? '';
    const tierKeys = this.#stage.cluster.bucket?.keys('/tier/').length
      ? this.#lines
      : this.#lines.slice(0, 1);
    const isNeeded = (line: string) => tierKeys.includes(line) || last.includes(idOf(line));
    return this.#all.map((line) => (isNeeded(line) ? line : `lost ${idOf(line)}`));
  }

  async #createUsers(client: GroupClient): Promise<never> {
    const { cluster } = this.#stage;
    const { version } = cluster;
    for (let count = 0; ; count++) {
      await client.pause(700);
      this.#wasRolledBack ||= cluster.version !== version;
      if (!this.isSending) continue;
      const username = `account${count}`;
      const body = userInfo.encode({ password: PASSWORD + username });
      const answer = await client.attempt('AUTH_CREATE_USER', { username }, body);
      // A slave remarks that it has changed nothing.
      if (answer?.remark) await client.changeBroker();
      if (answer === undefined || answer.remark) continue;
      this.worked++;
      if (this.#users.push(username) <= USERS_MAX) continue;
      const [removed = ''] = this.#users.splice(USERS_MAX / 2, 1);
      await client.attempt('AUTH_DELETE_USER', { username: removed });
    }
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
