/** Guesses the risk of ignoring an unknown key, such as `enableAuth`, from its words and its value. */

export const OPEN = 'without this line the server could be open';
export const LOSS = 'without this line data could be lost';

const OFF = /^(?:\{"enabled?":"?)?(?:false|no|none|off|0|disabled?)(?:"?\})?$/i;
const EVERYWHERE = /^(?:0\.0\.0\.0|::|\*)$/;
const UP_TO_72 = /^(?:[1-6]?\d|7[0-2])$/;
const EMPTY = /^$/;
const KEEPING_VALUE = /^(?:sync(?:[_-]?(?:flush|master))?|slave)$/i;

/** Each rule has: words in a key, the values that are harmless, and the risk of any other value. */
const RULES: readonly (readonly [RegExp, RegExp, string])[] = [
  [/\b(?:acl|auth(?:[nz]|enti\w*|ori\w*)?|m?tls|tsl|ssl|secur\w+|encrypt\w*)\b/, OFF, OPEN],
  [/\b(?:bind|listen)(?:$| ?(?:addr|host|ip|interface))/, EVERYWHERE, OPEN],
  // This rule exempts the paths of the checkpoint, index and abort files, which hold no unique data.
  [
    /^(?!.*(?:check ?point|index|abort)).*\b(?:stor(?:e|age)|commit ?log|data).*(?:path|dir(?:ectory)?|folder|root)s?\b/,
    EMPTY,
    LOSS,
  ],
  [/\b(?:reserved?|retention|retain)\b.*\b(?:day|week|month)/, EMPTY, LOSS],
  [/\breserved? (?:time|hour)|\bretention\b/, UP_TO_72, LOSS],
  [/\bin ?sync\b|\bsync flush$|\bflush sync$/, /^(?:[01]|false)$/i, LOSS],
];

export function riskOfWords(key: string, raw: string): string | undefined {
  const value = bareValue(raw);
  const words = key
    .split(/[^a-zA-Z]|(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/, 32)
    .join(' ')
    .toLowerCase();
  const rule = RULES.find(([form, harmless]) => form.test(words) && !harmless.test(value));
  return rule?.[2] ?? (KEEPING_VALUE.test(value) ? LOSS : undefined);
}

/** The value without the syntax of other languages: a comment, quotes, or a final `;` or `,`. */
export function bareValue(raw: string): string {
  return raw
    .replace(/(?:#|(?:^|\s)\/\/)[^]*/, '')
    .trim()
    .replace(/^["']|["']?[;,]?$/g, '');
}
