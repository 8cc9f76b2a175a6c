/** Changes what a user signs in with: its passwords, and the subjects of tokens and certificates. */
import { isUsablePassword, isWithheld, makeUnusablePassword } from '../../../network/access/mod.ts';
import type { StoredUser, UserInfo } from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import type { Random } from '../../../runtime/mod.ts';

const PASSWORD_LENGTH_MAX = 256;
const SUBJECT_LENGTH_MAX = 512;
/** Names refused as attributes: OpenSSL's prefixes `subject` and `issuer`, and lower-case forms. */
const NO_ATTRIBUTE = '[Ss]ubject|[Ii]ssuer|cn|ou?|c|l|st|dc';
/** One attribute of a name, as in RFC 2253, which escapes commas and outer spaces. */
const ATTRIBUTE = String.raw`(?!(?:${NO_ATTRIBUTE})=)[\w.]+=(?! )(?: *(?:\\.|[^\\, ]))*`;
const ALTERNATIVE_NAME = String.raw`(?:DNS|URI|email):\S+`;
const SUBJECTS = {
  tokenSubject: {
    pattern: /^[a-z\d-]{1,63}:\P{Cc}+$/u,
    expected: 'the name of an issuer, a colon and the claim "sub", such as corp:shop',
  },
  certificateSubject: {
    pattern: new RegExp(
      `^(?=\\P{Cc}+$)(?:${ALTERNATIVE_NAME}|${ATTRIBUTE}(?:,${ATTRIBUTE})*)$`,
      'u',
    ),
    expected:
      'a text such as CN=shop,O=acme without "subject=" and without a space around a comma or "=", DNS:…, URI:… or email:…',
  },
};

/** An empty value removes a subject or the `otherPassword`. */
export function changedCredentials(user: StoredUser, changes: UserInfo, random: Random) {
  const subjectOf = (kind: keyof typeof SUBJECTS): string | undefined => {
    const subject = changes[kind] ?? user[kind];
    if (!subject || subject === user[kind]) return subject || undefined;
    const { pattern, expected } = SUBJECTS[kind];
    if (subject.length <= SUBJECT_LENGTH_MAX && pattern.test(subject)) return subject;
    const reason = `expected ${expected}, with at most ${SUBJECT_LENGTH_MAX} characters`;
    throw new Failure('InvalidParameter', `Cannot use the ${kind}: ${reason}`);
  };
  return {
    ...(changes.hasPassword === false
      ? withoutPasswords(user, changes, random)
      : changedPasswords(user, changes)),
    certificateSubject: subjectOf('certificateSubject'),
    tokenSubject: subjectOf('tokenSubject'),
  };
}

export function shownCredentials({ certificateSubject, password, tokenSubject }: StoredUser) {
  return { certificateSubject, hasPassword: isUsablePassword(password) && undefined, tokenSubject };
}

function withoutPasswords({ password }: StoredUser, changes: UserInfo, random: Random) {
  if (isUsablePassword(changes.password ?? '') || changes.otherPassword) {
    refuse('expected none for a user without a password');
  }
  const stays = password !== '' && !isUsablePassword(password);
  return { otherPassword: undefined, password: stays ? password : makeUnusablePassword(random) };
}

function changedPasswords(user: StoredUser, changes: UserInfo) {
  const password = changes.password?.trim() ? changes.password : user.password;
  const otherPassword = (changes.otherPassword ?? user.otherPassword) || undefined;
  if (password === '' || [password, otherPassword ?? ''].some(isTooLong)) {
    refuse(`expected 1 to ${PASSWORD_LENGTH_MAX} characters`);
  }
  if ([changes.password, changes.otherPassword].some(isWithheld)) {
    refuse('it only stands for a missing one, expected the real one');
  }
  if (changes.otherPassword && !isUsablePassword(password)) {
    refuse('a second one needs a first one, and this user has none');
  }
  return { otherPassword, password };
}

function isTooLong(password: string): boolean {
  return password.length > PASSWORD_LENGTH_MAX;
}

function refuse(reason: string): never {
  throw new Failure('NoPermission', `Cannot use the password: ${reason}`);
}
