import { expect, test } from 'vitest';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { FakeInvocation } from '../../test/fakes/invocation.ts';
import { simulated } from '../../test/simulation/mod.ts';
import type { OutputForm } from '../output.ts';
import type { Invocation } from './invocation.ts';
import { type Screen, watch } from './watching.ts';

/** A terminal that knows as much of its language as is written to it. */
class FakeScreen implements Screen {
  readonly rows: number | undefined;
  lines: string[] = ['$ command'];
  #row = 1;

  constructor(rows: number | undefined) {
    this.rows = rows;
  }

  write(text: string): void {
    for (const part of text.split('\u001b[')) {
      const [, count, letter, rest = ''] = /^\??(\d*)([AhJKl])(.*)$/s.exec(part) ?? [
        '',
        '',
        '',
        part,
      ];
      if (letter === 'A') this.#row -= Number(count);
      if (letter === 'J') this.lines.length = this.#row;
      for (const line of rest.replace('\r', '').split(/(?<=\n)/)) this.#put(line);
    }
  }

  #put(part: string): void {
    if (part === '') return;
    if (part !== '\n') this.lines[this.#row] = part.replace('\n', '');
    if (part.endsWith('\n')) this.#row++;
  }
}

const PERIOD_MS = 1000;

/** Watches a command for three rounds and a half. */
async function watched(
  runtime: Runtime,
  body: (invocation: Invocation, round: number) => Promise<void>,
  { form, rows }: { readonly form: OutputForm; readonly rows?: number },
) {
  const invocation = new FakeInvocation(runtime, 'n:1', form);
  const screen = new FakeScreen(rows);
  let rounds = 0;
  const explain = (error: unknown): Promise<string> => Promise.resolve(`because ${String(error)}`);
  const watching = watch(invocation, (to) => body(to, rounds++), {
    periodMs: PERIOD_MS,
    screen,
    explain,
  });
  await Promise.race([watching, sleep(runtime.clock, 2.5 * PERIOD_MS)]);
  invocation.interrupt();
  await watching;
  return { invocation, screen, rounds };
}

test('a terminal shows the newest answer in the place of the one before', () =>
  simulated(1, async (runtime) => {
    const answers = ['one\ntwo\nthree', 'one', 'four\nfive'];
    const { screen, rounds } = await watched(
      runtime,
      (to, round) => Promise.resolve(to.print(answers[round] ?? '')),
      { form: 'table', rows: 20 },
    );
    expect(rounds).toBe(3);
    const [command, heading, , ...answer] = screen.lines;
    expect(command).toBe('$ command');
    expect(heading).toContain('every 1 s until Ctrl-C');
    expect(answer).toEqual(['four', 'five']);
  }));

test('an answer that is higher than the terminal is cut, and said to be', () =>
  simulated(2, async (runtime) => {
    const long = Array.from({ length: 30 }, (_, line) => `line ${line}`).join('\n');
    const { screen } = await watched(runtime, (to) => Promise.resolve(to.print(long)), {
      form: 'table',
      rows: 10,
    });
    expect(screen.lines).toHaveLength(10);
    expect(screen.lines.at(-1)).toBe('… and 24 lines that do not fit here');
  }));

test('elsewhere, and as JSON, each answer is printed after the one before', () =>
  simulated(3, async (runtime) => {
    const print = (to: Invocation, round: number) =>
      Promise.resolve(to.print(`{"round":${round}}`));
    const piped = await watched(runtime, print, { form: 'table' });
    expect(piped.invocation.printed.filter((line) => line.startsWith('{'))).toHaveLength(3);
    const json = await watched(runtime, print, { form: 'json', rows: 20 });
    const documents = json.invocation.printed
      .filter((line) => line !== '')
      .map((line) => JSON.parse(line) as unknown);
    expect(documents).toEqual([{ round: 0 }, { round: 1 }, { round: 2 }]);
  }));

test('trouble is shown and watched on, unless it is there from the start', () =>
  simulated(4, async (runtime) => {
    const fail = (at: number) => (to: Invocation, round: number) =>
      round === at ? Promise.reject(new Error('gone')) : Promise.resolve(to.print('here'));
    const { screen } = await watched(runtime, fail(2), { form: 'table', rows: 20 });
    expect(screen.lines.at(-1)).toBe('because Error: gone');
    await expect(watched(runtime, fail(0), { form: 'table', rows: 20 })).rejects.toThrow('gone');
  }));

test('Ctrl-C ends it at once, also while a broker does not answer', () =>
  simulated(5, async (runtime) => {
    const never = (): Promise<void> => new Promise(() => undefined);
    const { rounds } = await watched(runtime, never, { form: 'table', rows: 20 });
    expect(rounds).toBe(1);
  }));
