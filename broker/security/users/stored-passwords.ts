/**
 * Converts users between plain text and their form in the journal and in `gantry-users.json`. This is a
 * storage format (ADR 61). An encrypted password is `~~~encrypted:KEY:BASE64`, and its user's status
 * has a `!` in front. A `~` follows if the key is for passwords only. Such a password counts as plain
 * text for `keyIdOfForm`, because it needs no key of `encryptionKeyPath`.
 *
 * This format keeps an older broker from accepting the encrypted text as the password. That broker
 * admits only users with the status `enable`, and changes no user whose password exceeds 256
 * characters. When it merges equal versions, the text that sorts first wins. So the `!` stays, and a
 * real password replaces the encrypted text.
 */
import { isWithheld, makeWithheldPassword } from '../../../network/access/mod.ts';
import type { StoredUser, UserState } from '../../../protocol/bodies/mod.ts';
import { type Runtime, SampledWarning } from '../../../runtime/mod.ts';
import {
  KEY_ID,
  type Key,
  NO_KEY,
  PASSWORD_KEY_MARK,
  PASSWORD_PREFIX,
  withoutPauses,
} from '../keys/key.ts';
import type { KeyFile } from '../keys/key-file.ts';
import type { PasswordKeys } from '../keys/password-keys.ts';

const FIELDS = ['password', 'otherPassword'] as const;
type Field = (typeof FIELDS)[number];

/** Matches an encrypted password, which is longer than any password that a request can set. */
const ENCRYPTED = new RegExp(`^${PASSWORD_PREFIX}(${KEY_ID}):.{256}`);
/** Passwords are padded to this length. That hides their length, and makes them match `ENCRYPTED`. */
const PADDED_LENGTH = 160;
const STATUS_MARK = '!';

export const OWN_KEY_REMEDY =
  "but neither the servers' password nor the file passwordKeys gives it. Add the former password of the servers as otherSecretKey or otherPassword, add the key, or set the passwords again";

export class StoredPasswords {
  readonly keys: KeyFile;
  readonly ownKeys: PasswordKeys;
  readonly #runtime: Pick<Runtime, 'random'>;
  readonly #warning: SampledWarning;
  #decrypted = new WeakMap<StoredUser, StoredUser>();
  /** Placeholder for a password that cannot be decrypted. It is random, and never leaves the broker. */
  #unreadable: string | undefined;

  constructor(
    runtime: Pick<Runtime, 'clock' | 'log' | 'random'>,
    keys: KeyFile,
    ownKeys: PasswordKeys,
  ) {
    this.keys = keys;
    this.ownKeys = ownKeys;
    this.#runtime = runtime;
    this.#warning = new SampledWarning(runtime, 'Cannot decrypt a password, which is refused');
  }

  onKeysChanged(): void {
    this.#decrypted = new WeakMap();
  }

  /** Returns the same object until the user or the keys change. */
  decrypt(name: string, stored: StoredUser): StoredUser {
    if (!isEncrypted(stored)) return stored;
    let user = this.#decrypted.get(stored);
    if (user !== undefined) return user;
    user = converted(stored, (field, text) => this.#decryptText(name, field, text));
    this.#decrypted.set(stored, user);
    return user;
  }

  /** An unchanged password keeps its encrypted text from `before`, even if it is unreadable here. */
  encrypt(name: string, user: StoredUser, before: StoredUser | undefined): StoredUser {
    const old = before && this.decrypt(name, before);
    return converted(user, (field, plain) => {
      const kept = old?.[field] === plain ? before?.[field] : undefined;
      return kept ?? this.#encryptText(name, field, plain);
    });
  }

  /** Encrypts the passwords with the current key, as far as they can be read. */
  encryptAgain(name: string, stored: StoredUser): StoredUser {
    if (this.isCurrent(stored)) return stored;
    return converted(this.decrypt(name, stored), (field, plain) => {
      const text = stored[field] ?? '';
      const stays = plain === this.#unreadable || this.#isSettled(text);
      return stays ? text : this.#encryptText(name, field, plain);
    });
  }

  /** Whether the passwords are stored as new ones would be, or must keep an overwritten key. */
  isCurrent(stored: StoredUser): boolean {
    return textsOf(stored).every((text) => this.#isSettled(text));
  }

  /** Whether a password needs a former password of the servers, which a restart would forget. */
  needsOverwrittenKey(stored: StoredUser): boolean {
    return textsOf(stored).some((text) => this.#hasOverwrittenKey(text));
  }

  /** The id of a key for passwords only that this user needs, and that the broker lacks. */
  findLostKeyId(stored: StoredUser): string | undefined {
    const ids = textsOf(stored).filter(hasOwnKey).map(idOf);
    return ids.find((id) => this.#findKey(id) === undefined);
  }

  /** Whether a result of `decrypt` has a password that is withheld or could not be decrypted. */
  isUnreadable(user: StoredUser): boolean {
    return FIELDS.some((one) => isWithheld(user[one]) || (user[one] ?? '') === this.#unreadable);
  }

  /**
   * Marks the unreadable passwords in a result of `decrypt` as withheld. Their versions are kept, so
   * older passwords become invalid in other groups too.
   */
  withhold(user: StoredUser): StoredUser {
    return converted(user, (_, plain) =>
      plain === this.#unreadable ? makeWithheldPassword(this.#runtime.random) : plain,
    );
  }

  /** Like `withhold`, but for readable passwords too. */
  withholdAll({ deleted, user }: UserState): UserState {
    return {
      deleted,
      user: user && converted(user, () => makeWithheldPassword(this.#runtime.random)),
    };
  }

  explain(stored: StoredUser): string {
    const lacksKey = (text: string) => idOf(text) !== NO_KEY && !this.#findKeyOf(text);
    return this.#explain(textsOf(stored).find(lacksKey));
  }

  #explain(withoutKey: string | undefined): string {
    if (withoutKey === undefined) {
      return 'it is damaged, was encrypted for another user, or has not come from another group. Set it again';
    }
    const remedy = hasOwnKey(withoutKey) ? OWN_KEY_REMEDY : this.keys.remedy;
    return `it is encrypted with the key ${idOf(withoutKey)}, ${remedy}`;
  }

  #isSettled(text: string): boolean {
    return formOf(text) === this.#currentForm || this.#hasOverwrittenKey(text);
  }

  #hasOverwrittenKey(text: string): boolean {
    return !this.keys.current && hasOwnKey(text) && this.ownKeys.isOverwritten(idOf(text));
  }

  get #currentForm(): string {
    const own = this.ownKeys.current;
    return this.keys.current?.id ?? (own === undefined ? NO_KEY : own.id + PASSWORD_KEY_MARK);
  }

  #findKeyOf(text: string): Key | undefined {
    return hasOwnKey(text) ? this.#findKey(idOf(text)) : this.keys.find(idOf(text));
  }

  #findKey(id: string): Key | undefined {
    return this.ownKeys.find(id) ?? this.keys.find(id);
  }

  #encryptText(name: string, field: Field, plain: string): string {
    const key = this.keys.current ?? this.ownKeys.current;
    if (key === undefined) return plain;
    const padded = Buffer.from(JSON.stringify(plain).padEnd(PADDED_LENGTH));
    const bytes = withoutPauses(key.encrypt(`${field} ${name}`, padded, this.#runtime.random));
    const mark = key === this.keys.current ? '' : PASSWORD_KEY_MARK;
    return `${PASSWORD_PREFIX}${key.id}:${bytes.toString('base64')}${mark}`;
  }

  #decryptText(name: string, field: Field, text: string): string {
    const id = idOf(text);
    if (id === NO_KEY) return text;
    const key = this.#findKeyOf(text);
    const bytes = Buffer.from(text.slice(`${PASSWORD_PREFIX}${id}:`.length), 'base64');
    const padded = key && withoutPauses(key.decrypt(`${field} ${name}`, bytes));
    if (padded !== undefined) return JSON.parse(padded.toString()) as string;
    this.#warning.raise({ user: name, reason: this.#explain(key ? undefined : text) });
    // The placeholder sorts after real passwords, so a real password of the same version wins a merge.
    return (this.#unreadable ??= `\uffff${this.#runtime.random.bytes(32).toString('hex')}`);
  }
}

/** The versions of the passwords. If authentication is on, equal versions mean equal passwords. */
export function passwordVersionsOf({ versions }: StoredUser): Map<string, number> {
  return new Map(FIELDS.map((field) => [field, versions?.get(field) ?? 0]));
}

/** One text for each password. It is equal for passwords that have the same key, from the same file. */
export function formsOf(stored: StoredUser): string[] {
  return textsOf(stored).map(formOf);
}

/** The key of `encryptionKeyPath` that passwords of this form need. */
export function keyIdOfForm(form: string): string {
  return form.endsWith(PASSWORD_KEY_MARK) ? NO_KEY : form;
}

/** Checks the status and the passwords, because an older broker may have replaced only some of them. */
export function isEncrypted(user: StoredUser): boolean {
  return user.userStatus[0] === STATUS_MARK || hasEncryptedText(user);
}

function hasEncryptedText({ otherPassword = '', password }: StoredUser): boolean {
  return idOf(password) !== NO_KEY || idOf(otherPassword) !== NO_KEY;
}

function textsOf(stored: StoredUser): string[] {
  return FIELDS.flatMap((field) => stored[field] ?? []);
}

function formOf(text: string): string {
  return hasOwnKey(text) ? idOf(text) + PASSWORD_KEY_MARK : idOf(text);
}

function hasOwnKey(text: string): boolean {
  return text.endsWith(PASSWORD_KEY_MARK) && idOf(text) !== NO_KEY;
}

function idOf(text: string): string {
  return (text.length > PADDED_LENGTH ? ENCRYPTED.exec(text)?.[1] : undefined) ?? NO_KEY;
}

function converted(user: StoredUser, convert: (field: Field, text: string) => string): StoredUser {
  const result = { ...user };
  for (const field of FIELDS) {
    const text = user[field];
    if (text !== undefined) result[field] = convert(field, text);
  }
  const mark = hasEncryptedText(result) ? STATUS_MARK : '';
  return { ...result, userStatus: mark + user.userStatus.replace(STATUS_MARK, '') };
}
