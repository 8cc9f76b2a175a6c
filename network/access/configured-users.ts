/**
 * The two users that are defined by a server's options: the administrator, and the servers' own user,
 * with which servers call each other. Each server role has an identity derived from the servers' user.
 * If a user is defined in files, the server rereads these files while it runs.
 */
import {
  type Credentials,
  Failure,
  roleCredentials,
  SERVER_ROLES,
  type ServerRole,
} from '../../protocol/mod.ts';
import {
  DiskError,
  type Runtime,
  readTypedText,
  SampledWarning,
  typedValueOf,
} from '../../runtime/mod.ts';
import type { KnownUser } from './roles.ts';
import type { AccessSettings } from './settings.ts';

type Machine = Pick<Runtime, 'clock' | 'disk' | 'log'>;
/** The user name, the password and a second password, in this order. Each may be empty. */
type Account = readonly string[];

const RELOAD_MS = 5000;
const FILES = ['username', 'password', 'otherPassword'];

export class ConfiguredUsers {
  readonly #machine: Machine;
  readonly #settings: AccessSettings;
  readonly #unreadable: SampledWarning;
  #nextReloadMs: number;
  #users = new Map<string, KnownUser>();
  #own: Credentials | undefined;

  /** Throws a `Failure` or a `DiskError` that says which file is wrong. */
  constructor(machine: Machine, settings: AccessSettings) {
    this.#machine = machine;
    this.#settings = settings;
    this.#unreadable = new SampledWarning(machine, 'Goes on with the old passwords');
    const hasFiles = settings.adminUserPath !== '' || settings.serverUserPath !== '';
    this.#nextReloadMs = hasFiles ? machine.clock.monotonicMs() + RELOAD_MS : Infinity;
    this.#load();
  }

  /** The servers' own user, with its current password; undefined if there is none. */
  get own(): Credentials | undefined {
    this.#reloadIfDue();
    return this.#own;
  }

  /** Whether the options define the servers' user. A proxy's identity (local mode) is not enough. */
  get hasServerUser(): boolean {
    return this.find(this.own?.accessKey ?? '')?.role === 'any';
  }

  /** The passwords of the servers' user, the current one first. */
  get serverPasswords(): string[] {
    const user = this.hasServerUser ? this.find(this.own?.accessKey ?? '') : undefined;
    return [user?.password, user?.otherPassword].filter((one) => one !== undefined);
  }

  find(name: string): KnownUser | undefined {
    this.#reloadIfDue();
    return this.#users.get(name);
  }

  /** The user names. The identities that are derived for server roles are left out. */
  names(): string[] {
    this.#reloadIfDue();
    return [...this.#users].flatMap(([name, { role = 'any' }]) => (role === 'any' ? name : []));
  }

  #reloadIfDue(): void {
    if (this.#nextReloadMs === Infinity) return;
    const nowMs = this.#machine.clock.monotonicMs();
    if (nowMs < this.#nextReloadMs) return;
    this.#nextReloadMs = nowMs + RELOAD_MS;
    try {
      this.#load();
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof Failure)) throw error;
      this.#unreadable.raise({ reason: error.message });
    }
  }

  #load(): void {
    const settings = this.#settings;
    const admin =
      this.#read(settings.adminUserPath) ?? parse(settings.initAuthenticationUser, FILES);
    const own =
      this.#read(settings.serverUserPath) ??
      parse(settings.innerClientAuthenticationCredentials, [
        'accessKey',
        'secretKey',
        'otherSecretKey',
      ]);
    this.#users = new Map();
    // Requests must not change a user that is defined in files. The change would store a copy of the
    // user, and that copy would keep the old password valid after the files have changed.
    this.#add(admin, settings.adminUserPath === '' ? {} : { fixedBy: 'adminUserPath' });
    const fixedBy = settings.serverUserPath
      ? 'serverUserPath'
      : 'innerClientAuthenticationCredentials';
    this.#add(own, { role: 'any', fixedBy });
    const [accessKey, secretKey, otherKey] = own;
    this.#own = accessKey && secretKey ? { accessKey, secretKey } : undefined;
    if (this.#own === undefined) return;
    for (const role of SERVER_ROLES) {
      const first = roleCredentials(this.#own, role);
      const other =
        otherKey && roleCredentials({ ...this.#own, secretKey: otherKey }, role).secretKey;
      this.#add([first.accessKey, first.secretKey, other ?? ''], { role, fixedBy });
    }
  }

  #add([name, password, otherPassword]: Account, more: Partial<KnownUser>): void {
    if (!name || !password) return;
    const kind = { userType: 'Super', userStatus: 'enable', policies: [], ...more };
    this.#users.set(name, { password, otherPassword: otherPassword || undefined, ...kind });
  }

  #read(folder: string): Account | undefined {
    if (folder === '') return undefined;
    const { disk } = this.#machine;
    const readAll = (): Account =>
      FILES.map((name) => `${folder}/${name}`).map((path) =>
        typedValueOf(readTypedText(disk, path)),
      );
    // The files may be replaced during a read, which would mix old and new values. So read them twice,
    // and a third time if the two results differ.
    const first = readAll();
    const second = readAll();
    const account = first.every((text, at) => text === second[at]) ? second : readAll();
    if (account[0] && account[1]) return account;
    const expected = 'the files "username" and "password", neither empty';
    throw new Failure(
      'InvalidParameter',
      `Cannot read a user from ${folder}: expected ${expected}`,
    );
  }
}

/** The credentials with which a server signs its calls to other servers; undefined if it has none. */
export function ownCredentialsOf(
  machine: Machine,
  settings: AccessSettings,
  role: ServerRole,
): Credentials | undefined {
  const users = new ConfiguredUsers(machine, settings);
  let shared = users.own;
  if (shared === undefined) return undefined;
  const signingWith = (one: Credentials) =>
    settings.signAsRole ? roleCredentials(one, role) : one;
  let signing = signingWith(shared);
  const current = (): Credentials => {
    const { own } = users;
    if (own !== undefined && own !== shared) signing = signingWith((shared = own));
    return signing;
  };
  return {
    get accessKey() {
      return current().accessKey;
    },
    get secretKey() {
      return current().secretKey;
    },
  };
}

/** Returns an empty list for invalid JSON. The option may be invalid while authentication is off. */
function parse(json: string, members: readonly string[]): Account {
  try {
    const value = JSON.parse(json) as Readonly<Record<string, unknown>>;
    return members.map((name) => value[name]).map((one) => (typeof one === 'string' ? one : ''));
  } catch {
    return [];
  }
}
