/**
 * Keeps the users of all broker groups of a cluster the same (ADR 38). A broker with authentication
 * fetches the changes of other groups: before it listens, when its role changes, before it changes a
 * user, and every two seconds. A slave leaves that to its master, if it has one.
 *
 * In a large cluster a group asks only its neighbours, which pass on what they have fetched (ADR 77).
 */
import { RemoteRefusal } from '../../../network/remoting/mod.ts';
import {
  type StoredUser,
  type UserChanges,
  type UserState,
  userChanges,
} from '../../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  Failure,
  MASTER_ID,
  NEAREST_NEIGHBOURS,
  type RequestHeader,
} from '../../../protocol/mod.ts';
import { DiskError, NetworkError, type Runtime, type Timer } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { SavedTables } from '../../tables/files/metadata.ts';
import { NO_KEY } from '../keys/key.ts';
import {
  type ClusterGroupParts,
  type ClusterGroups,
  visitClusterGroups,
} from './cluster-groups.ts';
import { decrypt, encrypt, keyOf } from './encryption.ts';
import { KnownGroups } from './known-groups.ts';
import type { Users } from './users.ts';
import { isOlder, isSameUser, merge } from './versions.ts';

const PERIOD_MS = 2000;
const ANSWER_MS = 3000;
/** How long an unresponsive server may delay a start or a change. The operator's timeout is 2 s. */
const WAIT_MS = { start: 3000, change: 400 };
const NONCE_BYTES = 16;
const NAMES_SHOWN_MAX = 20;
const EXPECTED_ERRORS = [RemoteRefusal, Failure, NetworkError, DiskError];

export interface SharingParts extends ClusterGroupParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly users: Users;
  readonly metadata: SavedTables;
  readonly role: ClusterGroupParts['role'] & {
    readonly isMaster: boolean;
    onChange(run: () => void): void;
  };
  readonly hasEmptyLog: boolean;
}

/** How far this broker has read the changes of another group. */
interface Source {
  last?: Pick<UserChanges, 'process' | 'position' | 'groupsVersion' | 'hasMore' | 'isNew'>;
  hasFailed: boolean;
  /** Whether the group answered the last request, but refused to give its users. */
  isRefusing?: boolean;
  /** While this group is new: the users of the other group that have parts without versions. */
  readonly older: Map<string, UserState>;
}

export class UserSharing {
  readonly groups: KnownGroups;
  readonly #parts: SharingParts;
  readonly #sources = new Map<string, Source>();
  /** A random id of this process. Positions in the list of changes are valid only in one process. */
  #process: string | undefined;
  #timer: Timer | undefined;
  #isStopped = false;
  /** Whether fetched passwords were dropped because there is no key file. */
  #hasDroppedPasswords = false;
  readonly #isOn: boolean;

  constructor(parts: SharingParts) {
    const { config, users } = parts;
    this.#parts = parts;
    this.groups = new KnownGroups(config, users.tables.brokerGroups);
    const isEmpty = Object.values(users.tables).every(({ entries }) => entries.size === 0);
    this.#isOn = config.authenticationEnabled && users.hasServerUser;
    if (!this.#isOn) this.groups.isNew = false;
    else if (parts.hasEmptyLog && isEmpty) this.groups.isNew = true;
    // Fetch everything again, because the journal may have undone what this slave had fetched.
    users.journalListeners.push(() => this.#sources.clear());
  }

  /** The ids of the keys that encrypt passwords, in this group and in other groups. */
  get keyIds(): string[] {
    return [...this.#parts.users.keyIds, ...this.groups.keyIds].filter((id) => id !== NO_KEY);
  }

  /** Why this broker must not store a password; undefined if it may. */
  findKeyRefusal(): string | undefined {
    return this.#parts.users.passwords.keys.findRefusal(this.keyIds, this.groups.encrypting);
  }

  start(): void {
    const { role, runtime } = this.#parts;
    if (!this.#isOn) return;
    this.#timer = runtime.clock.every(PERIOD_MS, () => void this.#fetchAll());
    role.onChange(() => void this.#fetchAll());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Resolves when this broker has the changes of the asked groups that answer in time. */
  async catchUp(before: keyof typeof WAIT_MS): Promise<void> {
    const { runtime } = this.#parts;
    if (!this.#isOn) return;
    let timer: Timer | undefined;
    const late = new Promise<void>((resolve) => {
      timer = runtime.clock.after(WAIT_MS[before], resolve);
    });
    await Promise.race([this.#fetchAll(before === 'start'), late]);
    timer?.cancel();
    if (before === 'start') this.#endRound();
  }

  answer(asked: RequestHeader<typeof brokerRequests, 'COPY_USERS'>): Buffer {
    const { config, runtime, users } = this.#parts;
    const [key] = this.#keys(asked.nonce);
    if (!config.authenticationEnabled || key === undefined) {
      throw new Failure('NoPermission', 'Cannot share users: authentication is off');
    }
    if (asked.clusterName === config.brokerClusterName) this.groups.note(asked.askedBy, 'present');
    const process = (this.#process ??= this.#randomText());
    const { current, path } = users.passwords.keys;
    const { entries, version: groupsVersion } = users.tables.brokerGroups;
    const knowsGroups = asked.process === process && asked.groupsVersion === groupsVersion;
    const changes = {
      ...users.changesAfter(asked.process === process ? asked.position : 0),
      brokerGroups: knowsGroups ? new Map() : entries,
      groupsVersion,
      isNew: this.groups.isNew,
      keyId: path === '' ? users.keyIds.find((id) => id !== NO_KEY) : current?.id,
      process,
    };
    return encrypt(key, userChanges.encode(changes, 'standard'), runtime.random);
  }

  async #fetchAll(isStart = false): Promise<void> {
    /** The names of the groups, by address. */
    const asked = new Map<string, string>();
    const visit = async (groups: ClusterGroups): Promise<void> => {
      const further = this.#chooseSources(groups).filter(({ address }) => !asked.has(address));
      for (const { address, name } of further) asked.set(address, name);
      await Promise.all(further.map(({ name, address }) => this.#fetch(name, address)));
    };
    const isStopped = (): boolean => this.#isStopped;
    const { brokerName } = this.#parts.config;
    const visitor = { isStopped, visit, onError: this.#passOver };
    if (!isStart) await visitClusterGroups(this.#parts, { ...visitor, neighboursOf: brokerName });
    const neighbours = [...asked.values()].flatMap((name) => this.#sources.get(name) ?? []);
    if (isStart || areInsufficient(neighbours)) await visitClusterGroups(this.#parts, visitor);
    this.#endRound();
  }

  #endRound(): void {
    const { metadata, users } = this.#parts;
    if (this.#isStopped) return;
    if (this.#hasDroppedPasswords && this.keyIds.length === 0) {
      this.#hasDroppedPasswords = false;
      this.#sources.clear();
    }
    try {
      if (this.groups.isNew) this.#takeOlderUsers();
    } catch (error) {
      this.#passOver(error);
    }
    // Ignore a failure here: a failed save is logged and repeated.
    if (users.isUnsaved) void metadata.saved().catch(this.#passOver);
  }

  /** The groups to ask, each with its master, or else a slave. */
  #chooseSources(all: ClusterGroups): { name: string; address: string }[] {
    const { config, role } = this.#parts;
    const isSlave = this.#timer !== undefined && !role.isMaster;
    const hasMaster = role.isStandby || all.get(config.brokerName)?.has(MASTER_ID);
    if (isSlave && hasMaster) return [];
    return [...all].flatMap(([name, addresses]) => {
      const address = addresses.get(MASTER_ID) ?? [...addresses.values()][0];
      return name !== config.brokerName && address !== undefined ? { name, address } : [];
    });
  }

  async #fetch(group: string, address: string): Promise<void> {
    const { metadata, runtime, users } = this.#parts;
    const source: Source = this.#sources.get(group) ?? { hasFailed: false, older: new Map() };
    this.#sources.set(group, source);
    this.groups.note(group, 'present');
    try {
      do {
        const changes = await this.#ask(address, source);
        if (this.#isStopped) return;
        this.#take(group, source, changes);
      } while (source.last?.hasMore === true);
      source.hasFailed = source.isRefusing = false;
    } catch (error) {
      this.#passOver(error);
      if (this.#isStopped) return;
      const facts = { group, reason: (error as Error).message };
      if (!source.hasFailed) runtime.log.warn('Cannot fetch the users of a broker group', facts);
      source.hasFailed = true;
      source.isRefusing = error instanceof RemoteRefusal || error instanceof Failure;
    }
    // Ignore a failure here: a failed save is logged and repeated.
    if (users.isUnsaved) void metadata.saved().catch(this.#passOver);
  }

  async #ask(address: string, { last }: Source): Promise<UserChanges> {
    const { config, otherBrokers } = this.#parts;
    const header = {
      askedBy: config.brokerName,
      clusterName: config.brokerClusterName,
      groupsVersion: last?.groupsVersion,
      knowsKeys: true,
      nonce: this.#randomText(),
      position: last?.position ?? 0,
      process: last?.process,
    };
    const request = { header, timeoutMs: ANSWER_MS };
    const { body } = await otherBrokers.client.request(address, brokerRequests.COPY_USERS, request);
    for (const key of this.#keys(header.nonce)) {
      const plain = decrypt(key, body);
      if (plain !== undefined) return userChanges.decode(plain);
    }
    const same = 'password of the servers, accessLogOnly and authorizationEnabled';
    throw new Failure('NoPermission', `Cannot decrypt its answer: expected the same ${same}`);
  }

  #take(group: string, source: Source, changes: UserChanges): void {
    const { brokerGroups, states: _states, tenants, ...last } = changes;
    const { runtime, users } = this.#parts;
    const differing: string[] = [];
    for (const [name, known] of brokerGroups) this.groups.merge(name, known);
    this.groups.noteKey(group, changes.keyId);
    if (tenants) users.tenants.merge(tenants);
    for (const [name, theirs] of this.#storable(group, changes)) {
      const merged = merge(users.stateOf(name), theirs);
      users.set(name, merged);
      source.older.delete(name);
      if (theirs.user === undefined || merged.deleted > 0 || !isOlder(theirs.user)) continue;
      if (this.groups.isNew) source.older.set(name, theirs);
      else if (!isSameUser(merged.user, merge(theirs, merged).user)) differing.push(name);
    }
    source.last = last;
    if (differing.length === 0) return;
    runtime.log.warn('Another broker group has older users that differ here, and are not copied', {
      group,
      users: differing.slice(0, NAMES_SHOWN_MAX),
      remedy: 'Delete them, and create again those that you need',
    });
  }

  #storable(group: string, { states }: UserChanges): [string, UserState][] {
    const { runtime, users } = this.#parts;
    const reason = this.findKeyRefusal();
    if (reason === undefined || states.size === 0) return [...states];
    runtime.log.error('Takes the users of a broker group without their passwords', {
      group,
      reason,
    });
    this.#hasDroppedPasswords = true;
    return Array.from(states, ([name, state]) => [name, users.passwords.withholdAll(state)]);
  }

  #takeOlderUsers(): void {
    const offers = [...this.#sources.values()]
      .filter(({ last }) => last?.isNew === false && !last.hasMore)
      .map(({ older }) => older);
    takeOlderUsers(this.#parts.users, offers);
    if (offers.length === 0 || offers.some(({ size }) => size > 0)) return;
    this.groups.isNew = false;
    this.#sources.clear();
  }

  /** The first key encrypts. There is a second key while the servers' password is being changed. */
  #keys(nonce: string): Buffer[] {
    const { config, users } = this.#parts;
    return users.brokerPasswords().map((password) => keyOf(password, config, nonce));
  }

  /** Ignores errors, as the next round retries. Bugs are only logged, or every group would crash. */
  readonly #passOver = (error: unknown): undefined => {
    if (EXPECTED_ERRORS.some((kind) => error instanceof kind)) return;
    this.#parts.runtime.internalErrors.contain('fetch users', error);
  };

  #randomText(): string {
    return this.#parts.runtime.random.bytes(NONCE_BYTES).toString('hex');
  }
}

/** Whether a broker must ask all groups, because it cannot rely on these neighbours alone. */
function areInsufficient(neighbours: readonly Source[]): boolean {
  // Users without versions must be compared across all groups.
  if (neighbours.some(({ older }) => older.size > 0)) return true;
  if (neighbours.length > 0 && neighbours.every(({ hasFailed }) => hasFailed)) return true;
  return neighbours.filter(({ isRefusing }) => isRefusing).length >= NEAREST_NEIGHBOURS;
}

/**
 * Copies users without versions into a new group. A user is copied only if it is the same in all groups
 * that have answered, because a user that is missing anywhere may have been deleted. The initial user
 * is always copied. Otherwise its initial password would be valid in the new group.
 *
 * If another group withholds a password, the user is stored without passwords, and the copy is retried
 * later. The retry is needed because no other code copies a password without a version.
 *
 * `offers` has the users of each other group. Users that need no retry are removed from it.
 */
function takeOlderUsers(users: Users, offers: readonly Map<string, UserState>[]): void {
  const { passwords } = users;
  for (const name of new Set(offers.flatMap((offer) => [...offer.keys()]))) {
    const found = offers.flatMap((offer) => offer.get(name) ?? []);
    const isWhole = !found.some(({ user }) => user && passwords.isUnreadable(user));
    if (isWhole) for (const offer of offers) offer.delete(name);
    else if (users.stored.has(name)) continue;
    const newest = [...found, users.stateOf(name)].reduce((one, other) => merge(one, other));
    const compared = ({ user }: UserState) => (isWhole ? user : withoutPasswords(user));
    // A group that only lacks a recent change counts as having the same user.
    const same = found.filter((one) => isSameUser(compared(merge(one, newest)), compared(newest)));
    if (same.length < offers.length && !users.findInitial(name)) continue;
    users.set(name, isWhole ? newest : passwords.withholdAll(newest));
  }
}

function withoutPasswords(user: StoredUser | undefined): StoredUser | undefined {
  return user && { ...user, password: '', otherPassword: undefined };
}
