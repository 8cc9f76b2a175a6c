/**
 * The access check of the fast paths. It reads a request directly from the input buffer. It accepts
 * only requests that `RemotingGuard` would allow without logging, and leaves all others to that guard.
 */
import type { StoredUser } from '../../protocol/bodies/mod.ts';
import {
  ACCESS_KEY,
  CLIENT_ADDRESS,
  CLIENT_USER,
  type Command,
  type HeaderScan,
  isRetryTopic,
  PERSON,
  type RequestRow,
  ScannedSignature,
  SECURITY_TOKEN,
  SigningKey,
  TextCache,
  TOOLS_GROUP,
  ViewCache,
} from '../../protocol/mod.ts';
import { assert, parseAddress } from '../../runtime/mod.ts';
import type { Guard } from './guard.ts';
import { type NeedContext, needsOf, resourceKeysOf } from './needs.ts';
import type { FindUser } from './remoting-guard.ts';
import { passwordsOf } from './sign-in/passwords.ts';
import { type SignIn } from './sign-in/sign-in.ts';

export interface FastCheckParts {
  readonly guard: Guard;
  readonly context: NeedContext;
  readonly findUser: FindUser;
}

/** Indexes of the header fields that the check reads. The topic and group fields come after these. */
const SIGNER = 0;
const CLIENT = 1;
const ADDRESS = 2;
const USER_KEYS = [ACCESS_KEY, CLIENT_USER, CLIENT_ADDRESS];

const keysOfUsers = new WeakMap<StoredUser, readonly SigningKey[]>();
/** One scanner for all checks. Sharing is safe, because each check ends before the next begins. */
let signature: ScannedSignature | undefined;

export class FastCheck {
  readonly #parts: FastCheckParts;
  readonly #name: string;
  readonly #row: RequestRow;
  readonly #keys: readonly string[];
  readonly #signature = (signature ??= new ScannedSignature());
  readonly #texts = new TextCache();
  readonly #views = new ViewCache();
  /** The field index of each key. Valid only for `#scan` and `#layout`. */
  readonly #indexes: number[];
  #scan: HeaderScan | undefined;
  #layout = 0;
  #namesPerson = false;
  #tokenIndex = -1;
  // The cached last decision, which is valid while the next four fields stay the same. Comparing users
  // by identity is enough, because a change to a user creates a new object.
  #isPermitted = false;
  readonly #values: (string | undefined)[];
  #signer: StoredUser | undefined;
  #client: StoredUser | undefined;
  #host = '';
  #key: SigningKey | undefined;

  constructor(parts: FastCheckParts, name: string, row: RequestRow) {
    const resourceKeys = resourceKeysOf(name, row);
    assert(resourceKeys !== undefined, `a header that names all that ${name} needs`);
    this.#parts = parts;
    this.#name = name;
    this.#row = row;
    this.#keys = [...USER_KEYS, ...resourceKeys];
    this.#indexes = this.#keys.map(() => -1);
    this.#values = this.#keys.map(() => undefined);
  }

  /** `verifiedKey` is a key that is known to have signed the frame. It may belong to another user. */
  allows(scan: HeaderScan, buffer: Buffer, signIn: SignIn, verifiedKey?: SigningKey): boolean {
    if (!this.#readValues(scan, buffer)) return false;
    const { findUser } = this.#parts;
    const clientName = this.#values[CLIENT];
    const signer = findUser(this.signerName);
    const client = clientName === undefined ? undefined : findUser(clientName);
    if (signer === undefined) return false;
    if (this.#isStillProved(signer, signIn, scan, buffer)) this.#key = undefined;
    else {
      if (!this.#mayTrySignature(signer, signIn)) return false;
      this.#key = this.#findKey(signer, scan, buffer, verifiedKey);
      if (this.#key === undefined) return false;
      signIn.userName = this.signerName;
    }
    const { host } = signIn.peer.remote;
    if (signer !== this.#signer || client !== this.#client || host !== this.#host) {
      this.#isPermitted = this.#decide(signer, client, host);
      this.#signer = signer;
      this.#client = client;
      this.#host = host;
    }
    return this.#isPermitted;
  }

  /** The key that signed the last allowed request. The other getters describe that request too. */
  get signingKey(): SigningKey | undefined {
    return this.#key;
  }

  get signerName(): string {
    return this.#values[SIGNER] ?? '';
  }

  /** The client's user name if a proxy has forwarded the request. Otherwise the signer's name. */
  get userName(): string {
    return this.#values[CLIENT] ?? this.signerName;
  }

  /** Whether a quota may apply: the signer or the user has one, or the user belongs to a tenant. */
  get hasQuota(): boolean {
    const user = this.#client ?? this.#signer;
    return (this.#signer?.quota ?? user?.quota ?? user?.tenant) !== undefined;
  }

  /** Reads the header values. False if one needs `RemotingGuard`, such as a value with escapes. */
  #readValues(scan: HeaderScan, buffer: Buffer): boolean {
    const indexes = this.#indexes;
    if (scan !== this.#scan || scan.layout !== this.#layout) {
      for (let place = 0; place < indexes.length; place++) {
        indexes[place] = scan.find(buffer, this.#keys[place] as string);
      }
      this.#namesPerson = scan.find(buffer, PERSON) >= 0;
      this.#tokenIndex = scan.find(buffer, SECURITY_TOKEN);
      this.#scan = scan;
      this.#layout = scan.layout;
    }
    if (this.#namesPerson) return false;
    const view = this.#views.of(buffer);
    for (let place = 0; place < indexes.length; place++) {
      const index = indexes[place] as number;
      if (index >= 0 && scan.escaped[index] === 1) return false;
      const value =
        index < 0
          ? undefined
          : this.#texts.read(place, buffer, view, scan.valueStart(index), scan.valueEnd(index));
      if (value !== undefined && !isUsual(value)) return false;
      if (value !== this.#values[place]) this.#signer = undefined;
      this.#values[place] = value;
    }
    return true;
  }

  #isStillProved(user: StoredUser, signIn: SignIn, scan: HeaderScan, buffer: Buffer): boolean {
    const index = this.#tokenIndex;
    if (index < 0) return signIn.isStillProved(user, buffer, 0, 0);
    return signIn.isStillProved(user, buffer, scan.valueStart(index), scan.valueEnd(index));
  }

  /**
   * Returns false if the user sends a token, or must wait after failed sign-ins. `RemotingGuard`
   * handles both cases. Checking the signature here would let an attacker try a password, and then
   * disconnect before the failure is counted.
   */
  #mayTrySignature({ tokenSubject }: StoredUser, signIn: SignIn): boolean {
    if (signIn.userName === this.signerName) return true;
    if (tokenSubject !== undefined && this.#tokenIndex >= 0) return false;
    return !signIn.isSlowed(this.signerName);
  }

  #findKey(
    user: StoredUser,
    scan: HeaderScan,
    buffer: Buffer,
    verifiedKey: SigningKey | undefined,
  ): SigningKey | undefined {
    const keys = signingKeysOf(user);
    if (verifiedKey !== undefined && keys.includes(verifiedKey)) return verifiedKey;
    if (!this.#signature.read(scan, buffer)) return undefined;
    for (const key of keys) if (this.#signature.isSignedWith(key)) return key;
    return undefined;
  }

  #decide(signer: StoredUser, client: StoredUser | undefined, host: string): boolean {
    const { guard, context } = this.#parts;
    const values = this.#values;
    const fields: Record<string, string | undefined> = {};
    for (let place = USER_KEYS.length; place < values.length; place++) {
      fields[this.#keys[place] as string] = values[place];
    }
    // Reads by tools must be audited, so the full guard handles them.
    if (fields['consumerGroup'] === TOOLS_GROUP) return false;
    const needs = needsOf(this.#name, this.#row, { fields } as Command, context);
    if (!guard.permits(signer, needs, host)) return false;
    if (values[CLIENT] === undefined) return true;
    if (client === undefined || signer.userType !== 'Super') return false;
    return guard.permits(client, needs, parseAddress(values[ADDRESS] ?? '')?.host ?? host);
  }
}

/**
 * False for values that the full guard must handle. The decoder may treat an empty value as missing,
 * and the rights for a retry topic depend on options that may change.
 */
function isUsual(value: string): boolean {
  return value !== '' && !isRetryTopic(value);
}

export function signingKeysOf(user: StoredUser): readonly SigningKey[] {
  return keysOfUsers.get(user) ?? prepareKeys(user);
}

function prepareKeys(user: StoredUser): readonly SigningKey[] {
  const keys = passwordsOf(user).map((password) => new SigningKey(password));
  keysOfUsers.set(user, keys);
  return keys;
}
