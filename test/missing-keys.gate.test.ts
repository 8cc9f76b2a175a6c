/**
 * The groups of an encrypting cluster have, lack and get keys in any order, while groups are added and
 * passwords change. One group has two brokers, and two begin with users that have no versions.
 */

import { expect, test } from 'vitest';
import type { Broker } from '../broker/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { makeDurableFolder, replaceFile } from '../runtime/mod.ts';
import { WITH_USERS } from './cluster/layout.ts';
import { ADMIN, SERVERS } from './cluster/spec.ts';
import type { ClosedCluster } from './fakes/closed-cluster.ts';
import { withClosedCluster } from './fakes/closed-cluster.ts';
import { metricsPageOf } from './fakes/metrics-page.ts';
import { BACKED_UP } from './s3/backup-world.ts';
import { MemoryBucket } from './s3/memory-bucket.ts';
import { brokerProgram, SMALL_FILES, STORE } from './simulation/clusters/servers.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';
import { type Host, Prng } from './simulation/mod.ts';
import { seeds } from './simulation/seeds.ts';
import { ENCRYPTING, filesWith, idOf, KEY_PATH, keyLine } from './stores/keys.ts';

const STEPS = 8;
const OLDER_USERS = ['admin', 'changed', 'unchanged'];
const KEYS = [1, 2, 3].map(keyLine);
const ALL_KEYS = KEYS.join('\n');
const NO_FILE = '';
/** A proxy follows a change within ten seconds, after its broker has. */
const FOLLOW_MS = 13_000;

class Run {
  readonly it: ClosedCluster;
  readonly random: Prng;
  readonly files: Map<Host, string>;
  /** Groups of one broker, each with a bucket of its own. */
  readonly groups = new Map<Host, MemoryBucket>();
  /** Of each user; the valid one is first. */
  readonly passwords = new Map(OLDER_USERS.map((name) => [name, [`older-secret-${name}`]]));
  readonly #brokers = new Map<Host, Broker>();
  #changes = 0;

  constructor(it: ClosedCluster, files: Map<Host, string>, seed: number) {
    [this.it, this.files, this.random] = [it, files, new Prng(seed)];
    this.passwords.get('admin')?.push(ADMIN.secretKey);
  }

  get hosts(): Host[] {
    return [...this.it.brokerHosts, ...this.groups.keys()];
  }

  get masters(): Host[] {
    return [this.it.masterHost, ...this.groups.keys()];
  }

  addGroup(): Host {
    const host = this.it.simulation.host(`group${this.groups.size}`);
    this.groups.set(host, new MemoryBucket());
    return host;
  }

  addOlderGroup(): Host {
    const host = this.addGroup();
    const common = { userType: 'Super', userStatus: 'enable', policies: [] };
    const users = OLDER_USERS.map((name) => [
      name,
      { ...common, password: `older-secret-${name}` },
    ]);
    const { disk } = host.boot();
    makeDurableFolder(disk, `${STORE}/config`);
    replaceFile(
      disk,
      `${STORE}/config/gantry-users.json`,
      JSON.stringify({ users: Object.fromEntries(users) }),
    );
    return host;
  }

  /** Each start asks for a backup. */
  async restart(hosts: readonly Host[], file?: string, nameServer = NAME_SERVER): Promise<void> {
    const { it, random } = this;
    for (const host of hosts) host.kill();
    await it.sleep(500);
    const backups = [
      ...BACKED_UP,
      `backupRequestedAt=${new Date(it.plain.clock.wallMs()).toISOString()}`,
    ];
    for (const host of hosts) {
      const bucket = this.groups.get(host);
      this.files.set(host, file ?? (bucket && random.chance(1, 2) ? NO_FILE : random.pick(KEYS)));
      const settings = [...WITH_USERS, ...SMALL_FILES, ...backups, `namesrvAddr=${nameServer}`];
      if (this.files.get(host) !== NO_FILE) settings.push(ENCRYPTING);
      if (bucket === undefined) host.restart();
      else host.start(brokerProgram(host, settings, (one) => this.#brokers.set(host, one), bucket));
    }
    await it.sleep(8000);
  }

  async setPassword(host = this.random.pick(this.masters)): Promise<void> {
    const username = this.random.pick(['changed', 'later']);
    const [password, former] = [`newer-secret-${this.#changes++}`, this.passwords.get(username)];
    const { code } = brokerRequests[former ? 'AUTH_UPDATE_USER' : 'AUTH_CREATE_USER'];
    const body = Buffer.from(JSON.stringify({ password, userType: 'Super' }));
    const answer = await this.it.call(
      SERVERS,
      { code, fields: { username }, body },
      `${host.name}:10911`,
    );
    if (answer.code === 0) this.passwords.set(username, [password, ...(former ?? [])]);
    else if (!answer.remark?.includes('no key file is named')) throw new Error(answer.remark);
  }

  /** The passwords that each master and the proxy accept. */
  accepted(): Promise<string[][]> {
    const request = {
      code: brokerRequests.GET_MAX_OFFSET.code,
      fields: { topic: 'TBW102', queueId: '0', bname: 'group' },
    };
    const all = [...this.passwords].flatMap(([accessKey, own]) =>
      own.map((secretKey) => ({ accessKey, secretKey })),
    );
    const acceptedAt = async (address: string): Promise<string[]> => {
      const answers = await Promise.all(all.map((who) => this.it.call(who, request, address)));
      return all.filter((_, at) => answers[at]?.code === 0).map(({ secretKey }) => secretKey);
    };
    return Promise.all(
      ['proxy0:8080', ...this.masters.map(({ name }) => `${name}:10911`)].map(acceptedAt),
    );
  }

  get valid(): string[] {
    return Array.from(this.passwords.values(), ([first = '']) => first);
  }

  get withoutFile(): Host[] {
    return this.hosts.filter((host) => this.files.get(host) === NO_FILE);
  }

  showsMissingKey(host: Host): boolean {
    const { registry } = (this.#brokers.get(host) ?? this.it.brokerOn(host)) as Broker;
    return /^gantry_encryption_key_missing.* 1$/m.test(metricsPageOf(registry));
  }
}

const steps: Record<string, (run: Run) => Promise<unknown>> = {
  'a new group': (run) => run.restart([run.addGroup()]),
  'a restart': (run) => run.restart([run.random.pick(run.hosts)]),
  'a restart of all': (run) => run.restart(run.hosts),
  'a new password': (run) => run.setPassword(),
  'the keys arrive': async ({ files, hosts, random, withoutFile }) =>
    files.set(random.pick(hosts.filter((one) => !withoutFile.includes(one))), ALL_KEYS),
  'a new password that nobody can read': async (run) => {
    const key = run.random.pick(KEYS);
    await run.restart(run.hosts, key);
    await run.setPassword();
    await run.it.sleep(3000);
    await run.restart(
      run.hosts,
      KEYS.find((other) => other !== key),
    );
  },
  'a new password in a group that is cut off': async (run) => {
    const host = run.random.pick([...run.groups.keys()]);
    await run.restart([host], undefined, 'names0:1');
    if (run.passwords.has('later') || run.withoutFile.includes(host)) await run.setPassword(host);
    await run.restart([host]);
  },
};

test.each(seeds({ quick: 1, gate: 3, search: 200 }))(
  'nothing plain is written, a replaced password ends, and the keys bring all users back: seed %i',
  (seed) => {
    const files = new Map<Host, string>();
    const mounted = { [KEY_PATH]: (host: Host) => files.get(host) ?? keyLine(1) };
    return withClosedCluster({ brokers: [ENCRYPTING], mounted }, async (it) => {
      const run = new Run(it, files, seed);
      const older = [run.addOlderGroup(), run.addOlderGroup()];
      await run.restart(older);
      await run.accepted();
      const done: string[] = [];
      while (done.length < STEPS) {
        const [name, step] = run.random.pick(Object.entries(steps));
        done.push(name);
        await step(run);
        await it.sleep(FOLLOW_MS);
        const objects = [...run.groups.values()].flatMap((bucket) => bucket.keys());
        const wrong = [
          ...(await run.accepted()).flat().filter((one) => !run.valid.includes(one)),
          ...run.hosts.flatMap((host) =>
            filesWith(older.includes(host) ? 'newer-secret' : '-secret-', host),
          ),
          ...objects.filter((path) => !KEYS.some((key) => path.includes(idOf(key)))),
          ...run.withoutFile.filter((host) => !run.showsMissingKey(host)).map((host) => host.name),
        ];
        expect(wrong, done.join(', ')).toEqual([]);
      }
      await run.restart(run.withoutFile, ALL_KEYS);
      for (const host of run.hosts) files.set(host, ALL_KEYS);
      await it.sleep(FOLLOW_MS);
      for (const accepted of await run.accepted()) {
        expect(accepted, done.join(', ')).toEqual(run.valid);
      }
      expect(run.hosts.some((host) => run.showsMissingKey(host))).toBe(false);
      for (const bucket of run.groups.values()) expect(bucket.keys()).not.toEqual([]);
    });
  },
);
