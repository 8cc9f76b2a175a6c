/**
 * Interprets a key and its value for a role, both for a file at start and for a change while the
 * process runs. Only this module distinguishes options from RocketMQ's other keys.
 */
import { findNearest } from '../mod.ts';
import type { Option, Options } from './options.ts';
import { bareValue, riskOfWords } from './risky-words.ts';
import type { Missing, Schema } from './schema.ts';
import { HIDDEN, shownValue, withoutPasswords } from './shown-values.ts';

export type SettingReading =
  /** `remark` says why the value differs from the written one. */
  | { readonly kind: 'value'; readonly value: unknown; readonly remark?: string | undefined }
  /** A RocketMQ key without effect. `remark` says why; it is absent for `elsewhere.ignored` keys. */
  | { readonly kind: 'no effect'; readonly remark?: string }
  /** The key is set to RocketMQ's default, which is how Gantry behaves anyway. */
  | { readonly kind: 'as it is' }
  | { readonly kind: 'wrong'; readonly message: string };

const COMMENT = /\s#/;
const OWN_LINE = 'a comment needs a line of its own';

export function readSetting(
  { role, options, elsewhere }: Pick<Schema<Options>, 'role' | 'options' | 'elsewhere'>,
  key: string,
  raw: string,
  mayBeNote = false,
): SettingReading {
  const option = ownMember(options, key);
  const stated = statement(key, shownValue(key, raw, option));
  if (option !== undefined) return readOption(option, stated, raw);
  const refused = ownMember(elsewhere.refused, key);
  if (refused !== undefined) {
    if (isDefault(refused, raw)) return { kind: 'as it is' };
    const { fallback, reason } = refused;
    const right = fallback === undefined ? 'leave it out' : `leave it at "${fallback}"`;
    return { kind: 'wrong', message: `${stated}: ${reason}; ${right}` };
  }
  const unsupported = ownMember(elsewhere.unsupported ?? {}, key);
  if (unsupported !== undefined) {
    if (isDefault(unsupported, raw)) return { kind: 'as it is' };
    return { kind: 'no effect', remark: `${stated}: ${unsupported.reason}` };
  }
  if (elsewhere.ignored.includes(key)) return { kind: 'no effect' };
  return {
    kind: 'wrong',
    message: describeUnknown({ role, options, elsewhere }, key, raw, mayBeNote),
  };
}

function describeUnknown(
  schema: Pick<Schema<Options>, 'role' | 'options' | 'elsewhere'>,
  key: string,
  raw: string,
  mayBeNote: boolean,
): string {
  // For a risky key, suggest only real options, not RocketMQ's keys that have no effect here.
  const nearest =
    riskOfWords(key, raw) === undefined
      ? findMeantKey(schema, key)
      : findNearest(key, Object.keys(schema.options));
  const hint = nearest === undefined ? '' : `: did you mean "${nearest}"?`;
  // Hide the key if base64 padding, a comment or prose follows it: the "key" may be a password.
  const isSetting =
    nearest !== undefined || !(mayBeNote || /^=*$|^[;(]|^[^{[]\S*\s/.test(bareValue(raw)));
  // Also hide a key with unusual characters. With a mistyped separator, the key includes the value.
  const name = isSetting && /^[\w.-]+$/.test(key) ? key : HIDDEN;
  return `"${name}" is no option of the ${schema.role}${hint}`;
}

/** Whether `key` is an option or another key of RocketMQ. */
export function isKnown(
  { options, elsewhere }: Pick<Schema<Options>, 'options' | 'elsewhere'>,
  key: string,
): boolean {
  const { refused, unsupported = {}, ignored } = elsewhere;
  return (
    [options, refused, unsupported].some((table) => Object.hasOwn(table, key)) ||
    ignored.includes(key)
  );
}

export function findMeantKey(
  { options, elsewhere }: Pick<Schema<Options>, 'options' | 'elsewhere'>,
  key: string,
): string | undefined {
  return findNearest(key, namesOf(options, elsewhere));
}

export function ownMember<V>(table: Readonly<Record<string, V>>, name: string): V | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined;
}

function statement(key: string, shown: string): string {
  return shown === HIDDEN ? `${key} is set` : `${key} is "${shown}"`;
}

function readOption(option: Option<unknown>, stated: string, raw: string): SettingReading {
  const reading = option.read(raw);
  if ('value' in reading) {
    const hasComment = option.type !== 'secret' && COMMENT.test(raw);
    const { value, instead = hasComment ? `the value includes the #; ${OWN_LINE}` : undefined } =
      reading;
    return { kind: 'value', value, remark: instead && `${stated}: ${instead}` };
  }
  if ('ignored' in reading) {
    return { kind: 'no effect', remark: `${stated}: ${reading.ignored}` };
  }
  const { because, expected } = reading;
  const why = because === undefined ? ', ' : `: ${withoutPasswords(because)}; `;
  const hint = COMMENT.test(raw) ? `; ${OWN_LINE}` : '';
  return { kind: 'wrong', message: `${stated}${why}expected ${expected}${hint}` };
}

function isDefault({ fallback = '' }: Missing, raw: string): boolean {
  return raw.toLowerCase() === fallback.toLowerCase();
}

/** The keys to suggest for a misspelt key. Options come first, so they are preferred in a tie. */
function namesOf(
  options: Options,
  { refused, unsupported, ignored }: Schema<Options>['elsewhere'],
) {
  return [options, refused, unsupported ?? {}].flatMap(Object.keys).concat(ignored);
}
