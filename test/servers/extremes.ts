/** Puts extreme values into well-formed requests: long, deep, many, negative and empty ones. */

import type { Outgoing } from '../../network/remoting/mod.ts';
import {
  formatProperty,
  HALF_TOPIC,
  METADATA_JOURNAL_TOPIC,
  PROPERTY,
  type RequestRow,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
} from '../../protocol/mod.ts';
import type { MessageCodec } from '../../proxy/mod.ts';
import type { Prng } from '../simulation/mod.ts';
import { OF_GROUPS, OF_TOPICS } from '../teams/places.ts';

/** `long-lists.gate.test.ts` has more. */
const MANY = 2000;

const many = (item: (index: number) => string, between: string, count = MANY): string =>
  Array.from({ length: count }, (_, index) => item(index)).join(between);

export const NUMBERS = [
  ...[
    0,
    1,
    -1,
    -2,
    2,
    4,
    8,
    33,
    255,
    999,
    1025,
    65_536,
    2 ** 31 - 1,
    -(2 ** 31),
    2 ** 31,
    2 ** 32,
  ].map(String),
  '9007199254740991',
  '9223372036854775807',
  '-9223372036854775808',
];

const FILTERS = [
  many((index) => `id = ${index}`, ' OR ', 10_000),
  `id IN (${many((index) => `'${index}'`, ',')})`,
  `${'('.repeat(20_000)}id = 1${')'.repeat(20_000)}`,
  `${'NOT '.repeat(20_000)}id = 1`,
];

const SHORT_TEXTS = [
  ...'| |true|NaN|Infinity|1.5|1e30|__proto__|constructor|../..|\0|a@b|a\nb|"\\|\x01\x02'.split(
    '|',
  ),
  ...'% %RETRY% %DLQ% %LMQ% %LMQ%$a$ [::1]:0 a:99999'.split(' '),
  HALF_TOPIC,
  METADATA_JOURNAL_TOPIC,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
  ...[120, 127, 128, 255, 256].map((length) => 'x'.repeat(length)),
  '😀'.repeat(100),
];

export const TEXTS = [
  ...SHORT_TEXTS,
  // Around the limits of properties, and of lengths with 16 bits.
  ...[32_400, 32_600, 70_000].map((length) => 'x'.repeat(length)),
  ...[' ', ',', ';', '||'].flatMap((between) => [
    many(String, between),
    many(String, between, 150_000),
  ]),
];

/** A JSON list with `count` copies of its items. The first text of each copy gets a number. */
export function repeatItems(list: string, count: number): string {
  const copy = (index: number) => list.slice(1, -1).replace(/(?<=[a-z])"(?=[,}]|$)/, `${index}"`);
  return `[${many(copy, ',', Math.min(count, Math.floor(12e6 / list.length)))}]`;
}

export class Extremes {
  readonly #prng: Prng;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** The request with one change. */
  inRemoting({ request: { rows } }: RequestRow, request: Outgoing): Outgoing {
    const prng = this.#prng;
    const { body = Buffer.alloc(0), fields = {} } = request;
    if (rows.length === 0 || prng.chance(body[0] === 0x7b ? 16 : 1, 20)) {
      return { ...request, body: Buffer.from(this.#inBody(body.toString())) };
    }
    const rich = rows.find(({ name }) => /^(?:properties|attributes|extraInfo)$/.test(name));
    const { field, key, name } = rich !== undefined && prng.chance(1, 2) ? rich : prng.pick(rows);
    if (/^(?:subscription|exp)$/.test(name) && prng.chance(1, 2)) {
      const filter = { [key]: prng.pick(FILTERS), expressionType: 'SQL92', expType: 'SQL92' };
      return { ...request, fields: { ...fields, ...filter } };
    }
    const value = field.expected.includes('number')
      ? prng.pick(NUMBERS)
      : this.#inField(name, fields[key] ?? '');
    return { ...request, fields: { ...fields, [key]: value } };
  }

  /** The value of a protobuf field with one change. */
  inProtobuf(
    { isRepeated, type }: Pick<MessageCodec<unknown>, 'isRepeated' | 'type'>,
    value: unknown,
  ): unknown {
    const prng = this.#prng;
    if (isRepeated) {
      const [first] = (value ?? []) as unknown[];
      if (first !== undefined && JSON.stringify(first).length < 400 && prng.chance(1, 5)) {
        return Array<unknown>(prng.pick([0, 33, MANY])).fill(first);
      }
      return [this.inProtobuf({ isRepeated: false, type }, first)];
    }
    if (typeof type === 'string') return this.#scalar(type, value);
    const members = (value ?? {}) as Record<string, unknown>;
    const [name, [, kind]] = prng.pick(Object.entries(type));
    return {
      ...members,
      [name]: prng.chance(1, 10) ? undefined : this.inProtobuf(kind, members[name]),
    };
  }

  #scalar(type: string, value: unknown): unknown {
    if (type === 'string') return this.#inText(typeof value === 'string' ? value : '');
    if (type === 'bytes') return Buffer.from(this.#any());
    if (type === 'bool') return value !== true;
    const number = Number(this.#prng.pick(NUMBERS));
    return type === 'packed int32' ? [number] : number;
  }

  #inField(name: string, text: string): string {
    const prng = this.#prng;
    if (name === 'attributes') return `${prng.pick(Object.keys(OF_TOPICS))}=${this.#any()}`;
    if (name !== 'properties') return this.#inText(text);
    return text + formatProperty(prng.pick(Object.values(PROPERTY)), this.#any());
  }

  /** Handles and ids have numbers in them. */
  #inText(text: string): string {
    const prng = this.#prng;
    if (prng.chance(1, 5)) return prng.pick(['true', text + this.#any()]);
    if (!/\d[ :@]/.test(text) || prng.chance(1, 5)) return this.#any();
    return this.#replaceOne(text, /\d+/g, () => prng.pick(NUMBERS));
  }

  #inBody(text: string): string {
    const prng = this.#prng;
    if (text.length > 10_000) return text;
    if (!/^[[{]/.test(text)) return this.#any();
    const quoted = () => JSON.stringify(this.#any());
    const repeat = (list: string) => repeatItems(list, prng.pick([0, MANY]));
    const changes: [RegExp, (found: string) => string][] = [
      [/(?<=[:,[{])-?\d+/g, () => prng.pick(NUMBERS)],
      [/(?<=[:[])"[^"]*"/g, quoted],
      [/true|false/g, (found) => String(found !== 'true')],
      [/\[[^[\]]+\]/g, repeat],
      [
        /\[\]/g,
        () =>
          prng.pick([`[${many(String, ',')}]`, '['.repeat(20_000) + ']'.repeat(20_000), '[null]']),
      ],
      [
        /"attributes":\{\}/g,
        () =>
          `"attributes":{"${prng.pick(Object.keys({ ...OF_GROUPS, ...OF_TOPICS }))}":${quoted()}}`,
      ],
      [/"TAG","subString":"\*"/g, () => `"SQL92","subString":"${prng.pick(FILTERS)}"`],
    ];
    const fitting = changes.filter(([pattern]) => text.search(pattern) >= 0);
    return fitting.length === 0 ? '' : this.#replaceOne(text, ...prng.pick(fitting));
  }

  #replaceOne(text: string, pattern: RegExp, change: (found: string) => string): string {
    const { 0: found, index } = this.#prng.pick([...text.matchAll(pattern)]);
    return text.slice(0, index) + change(found) + text.slice(index + found.length);
  }

  #any(): string {
    return this.#prng.pick(this.#prng.chance(1, 3) ? NUMBERS : TEXTS);
  }
}
