/** Users that are created all the time. No password is lost, or readable on a disk or in a bucket. */

import { signing } from '../../../../network/remoting/mod.ts';
import { userInfo } from '../../../../protocol/bodies/mod.ts';
import { filesWith } from '../../../stores/keys.ts';
import { GroupClient } from '../group-client.ts';
import type { Stage } from '../stage.ts';
import type { BackupModel } from './backup-model.ts';

const PASSWORD = 'password-of-';
const USERS_MAX = 12;

export class Accounts {
  created = 0;
  wasRolledBack = false;
  readonly #stage: Stage;
  readonly #prefix: string;
  readonly #backups: BackupModel | undefined;
  readonly #reader: GroupClient;
  readonly #users: string[] = [];

  constructor(stage: Stage, prefix: string, backups: BackupModel | undefined) {
    const { cluster } = stage;
    [this.#stage, this.#prefix, this.#backups] = [stage, prefix, backups];
    // Brokers tell passwords to the servers' user.
    const runtime = signing(cluster.addHost(`${prefix}s`).boot(), cluster.serverUser);
    this.#reader = new GroupClient(runtime, () => {
      const restored = backups?.restored;
      return (restored ? [restored] : cluster.brokers).map(({ name }) => `${name}:10911`);
    });
  }

  async create(client: GroupClient, isSending: () => boolean): Promise<never> {
    const { cluster } = this.#stage;
    const { version } = cluster;
    for (let count = 0; ; count++) {
      await client.pause(700);
      this.wasRolledBack ||= cluster.version !== version;
      if (!isSending()) continue;
      const username = `${this.#prefix}${count}`;
      const body = userInfo.encode({ password: PASSWORD + username });
      const answer = await client.attempt('AUTH_CREATE_USER', { username }, body);
      // A slave remarks that it has changed nothing.
      if (answer?.remark) await client.changeBroker();
      if (answer === undefined || answer.remark) continue;
      this.created++;
      if (this.#users.push(username) <= USERS_MAX) continue;
      const [removed = ''] = this.#users.splice(USERS_MAX / 2, 1);
      await client.attempt('AUTH_DELETE_USER', { username: removed });
    }
  }

  /** It does not end while the master, or at last the restored broker, cannot decrypt a password. */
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
  }

  search(): void {
    const { cluster, complain } = this.#stage;
    const text = PASSWORD + this.#prefix;
    for (const host of cluster.allMachines.concat(this.#backups?.restored ?? [])) {
      for (const path of filesWith(text, host)) complain(`${host.name} has a password in ${path}`);
    }
    for (const [name, { bytes }] of cluster.bucket?.objects ?? []) {
      if (bytes.includes(text)) complain(`the bucket has a password in ${name}`);
    }
  }
}
