/**
 * Removes possible secrets from a report: values whose names suggest a secret, environment
 * variables, and annotations in which tools keep whole manifests. When in doubt, it removes the
 * value. Pure.
 */
import { shownValue } from '../../../runtime/config/mod.ts';

export const LEFT_OUT = '(left out)';

const SECRET =
  'password|passwd|passphrase|pwd|secret|token|credential|authorization|(?:access|api|private|signing|encryption)[-_.]?key';

const secretName = new RegExp(SECRET, 'i');

/** Matches a flag such as `--password`, whose value is the next argument. */
const secretFlag = new RegExp(`^--?[\\w-]*(?:${SECRET})[\\w-]*$`, 'i');

/** Patterns for secrets. Name lengths are bounded, or a long word in a log would take quadratic time. */
const SECRET_TEXTS: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?(?:-----END [A-Z ]*PRIVATE KEY-----|$)/g, LEFT_OUT],
  // https://user:password@host
  [/:\/\/[^/\s:@]{0,256}:[^/\s@]{1,256}@/g, `://${LEFT_OUT}@`],
  [/\b(Bearer|Basic) [\w.~+/=-]+/gi, `$1 ${LEFT_OUT}`],
  // A line of a properties file, whose value may have spaces.
  [new RegExp(`^([\\w.-]{0,128}?(?:${SECRET})[\\w.-]{0,64}[ \\t]*=).*$`, 'gim'), `$1${LEFT_OUT}`],
  // "password": "…", password=…, also in JSON that is quoted in JSON.
  [
    new RegExp(
      `((?:${SECRET})[\\w.-]{0,64}(?:\\\\?["'])?\\s*[=:]\\s*)(?!\\(left)(?:\\\\"(?:(?!\\\\").)*\\\\"|"(?:[^"\\\\]|\\\\.)*"|'[^']*'|[^\\s,;&}\\]"'\\\\]+)`,
      'gi',
    ),
    `$1${LEFT_OUT}`,
  ],
];

export function redactText(text: string): string {
  return SECRET_TEXTS.reduce((so, [pattern, shown]) => so.replaceAll(pattern, shown), text);
}

/** Longer annotations are removed, because they may hold whole objects with environment variables. */
const ANNOTATION_CHARACTERS_MAX = 256;

/** A copy of a Kubernetes object, or of a part of one, without secrets. */
export function redact(value: unknown): unknown {
  if (typeof value === 'string') {
    const document = findDocumentIn(value);
    return document === undefined ? redactText(value) : JSON.stringify(redact(document));
  }
  if (Array.isArray(value)) {
    return value.map((one, index) => {
      const before: unknown = value[index - 1];
      const isSecret = typeof before === 'string' && secretFlag.test(before);
      return isSecret ? LEFT_OUT : redact(one);
    });
  }
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => name !== 'managedFields')
      .map(([name, one]) => [name, redactField(name, one)]),
  );
}

/** A text can hold a whole object, as a status holds the spec that was last accepted. */
function findDocumentIn(text: string): unknown {
  if (!/^\s*[{[]/.test(text)) return undefined;
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function redactField(name: string, value: unknown): unknown {
  if (name === 'env') return onlyNames(value);
  if (name === 'annotations') return redact(withoutManifests(value));
  if (secretName.test(name) && !isHarmless(value)) return LEFT_OUT;
  if (name === 'config' && typeof value === 'object' && value !== null) {
    const settings = Object.entries(value);
    return Object.fromEntries(settings.map(([key, one]) => [key, shownSetting(key, one)]));
  }
  if (typeof value !== 'string' || !/\.(?:conf|properties)$|proxy\.json$/.test(name)) {
    return redact(value);
  }
  return redactText(value).replace(
    SETTING_LINE,
    (_line, start: string, key: string, text: string) => start + String(shownSetting(key, text)),
  );
}

/** A setting in the file of a server, as a property or as JSON. */
const SETTING_LINE = /^( *"?([\w.-]+)(?:=|": "))(.*?)(?=(?:",?)?$)/gm;

function shownSetting(key: string, value: unknown): unknown {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return shownValue(key, text) === text ? value : LEFT_OUT;
}

/** Whether a value may be kept although its name suggests a secret, such as an empty list. */
function isHarmless(value: unknown): boolean {
  return typeof value === 'boolean' || (Array.isArray(value) && value.length === 0);
}

function onlyNames(variables: unknown): unknown {
  if (!Array.isArray(variables)) return LEFT_OUT;
  return variables.map((variable: unknown) => {
    const { name } = (variable ?? {}) as { readonly name?: unknown };
    return { name, value: LEFT_OUT };
  });
}

function withoutManifests(annotations: unknown): unknown {
  if (typeof annotations !== 'object' || annotations === null) return annotations;
  return Object.fromEntries(
    Object.entries(annotations).map(([name, value]: [string, unknown]) => {
      const isLong = typeof value === 'string' && value.length > ANNOTATION_CHARACTERS_MAX;
      return [name, isLong || name.endsWith('/last-applied-configuration') ? LEFT_OUT : value];
    }),
  );
}
