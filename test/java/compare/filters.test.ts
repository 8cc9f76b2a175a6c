/**
 * Generated filter expressions, right and wrong ones, mean the same to RocketMQ and to us.
 * GANTRY_LEVEL=search tries a million, and GANTRY_COMPARE_SEED=n selects other ones.
 */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FAILED, FilterSyntaxError, readExpression } from '../../../protocol/mod.ts';
import { firstSeed, isSearch } from '../../levels/level.ts';
import { peer } from '../../processes/java.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Prng } from '../../simulation/core/prng.ts';

const ROUNDS = isSearch ? 50 : 1;
const CASES = 20_000;
const seed = Number(process.env['GANTRY_COMPARE_SEED'] ?? firstSeed);
const DEPTH_MAX = 3;
const SHOWN_MAX = 10;

const names = ['a', 'b', 'c', 'Abc', '$x', 'missing'];
const numbers = ['5', '10', '0', '007', '5L', '3000000000', '9223372036854775807', '5.5', '5.'];
const oddNumbers = ['9223372036854775808', '.5', '1e3', '0.0', '1E400', '- 5', '+5', '-5'];
const texts = ["'x'", "'5'", "'true'", "''", "'it''s'", "'5.5'"];
const constants = ['TRUE', 'false', 'NULL', '--x\n5', '/* c */ 5'];
const values = ['x', '5', '5.5', 'true', 'TRUE', '', '-5', '+5', '1e3', "it's", ' 5 ', 'NaN', '5f'];
const endings = [' zzz', ' )', ' ;', ' 5', ' --c', ' --c\n', ' /* x', ' AND'];

class Expressions {
  readonly #prng: Prng;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Some are cut off or followed by something else. */
  next(): string {
    const whole = this.#condition(0);
    switch (this.#prng.below(20)) {
      case 0:
        return whole + this.#prng.pick(endings);
      case 1:
        return whole.slice(0, this.#prng.below(whole.length + 1));
      default:
        return whole;
    }
  }

  #condition(depth: number): string {
    const joining = this.#prng.pick(['', '', ' AND ', ' OR ']);
    const first = this.#test(depth);
    return joining === '' ? first : `${first}${joining}${this.#test(depth)}`;
  }

  #test(depth: number): string {
    const prng = this.#prng;
    const left = prng.chance(1, 6) ? this.#value(depth) : prng.pick(names);
    const not = prng.pick(['', 'NOT ', 'not ']);
    const value = (): string => this.#value(depth);
    const text = (): string => prng.pick([...texts, '5', 'a']);
    const forms: readonly (() => string)[] = [
      () => `${left} ${prng.pick(['=', '<>'])} ${value()}`,
      () => `${left} ${prng.pick(['<', '>', '<=', '>='])} ${value()}`,
      () => `${left} IS ${not}NULL`,
      () => `${left} ${not}between ${value()} and ${value()}`,
      () => `${left} ${not}IN (${prng.pick([text(), `${text()}, ${text()}`])})`,
      () => `${left} ${not}${prng.pick(['CONTAINS', 'StartsWith', 'ENDSWITH'])} ${text()}`,
      () => left,
      ...(depth < DEPTH_MAX ? [() => `${not}(${this.#condition(depth + 1)})`] : []),
    ];
    return prng.pick(forms)();
  }

  #value(depth: number): string {
    const prng = this.#prng;
    const simple = prng.pick(prng.pick([names, numbers, oddNumbers, texts, constants]));
    if (depth === DEPTH_MAX || prng.chance(5, 6)) return simple;
    return `${prng.pick(['', 'NOT ', '-'])}(${this.#condition(depth + 1)})`;
  }
}

interface Case {
  readonly expression: string;
  readonly properties: ReadonlyMap<string, string>;
}

function casesOf(prng: Prng): Case[] {
  const expressions = new Expressions(prng);
  return Array.from({ length: CASES }, () => {
    const present = names.filter((name) => name !== 'missing' && prng.chance(2, 3));
    const properties = new Map(present.map((name) => [name, prng.pick(values)]));
    return { expression: expressions.next(), properties };
  });
}

function ourAnswer({ expression, properties }: Case): string {
  try {
    const value = readExpression(expression)(properties);
    return value === FAILED ? 'failed' : JSON.stringify(value);
  } catch (error) {
    if (error instanceof FilterSyntaxError) return 'refused';
    throw error;
  }
}

async function theirAnswers(cases: readonly Case[], folder: string): Promise<string[]> {
  const lines = cases.map(({ expression, properties }) =>
    [expression.replaceAll('\n', '\u0003'), ...[...properties].flat()].join('\u0001'),
  );
  const file = `${folder}/expressions`;
  writeFileSync(file, `${lines.join('\n')}\n`);
  await using java = peer(['filters', file], { folder });
  return (await java.done()).trimEnd().split('\n');
}

test(`${ROUNDS * CASES} generated expressions have the same answers`, {
  timeout: 3_600_000,
}, async () => {
  using scratch = new Scratch();
  const answers = new Set<string>();
  for (let round = 0; round < ROUNDS; round++) {
    const cases = casesOf(new Prng(seed + round));
    const theirs = await theirAnswers(cases, scratch.path);
    const differences = cases.flatMap((each, index) => {
      const [ours, java] = [ourAnswer(each), theirs[index]];
      answers.add(ours);
      return ours === java ? [] : [{ ...each, ours, java }];
    });
    expect(differences.slice(0, SHOWN_MAX)).toEqual([]);
  }
  expect(answers).toEqual(new Set(['true', 'false', 'null', 'failed', 'refused']));
});
