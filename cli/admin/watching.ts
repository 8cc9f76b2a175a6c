/**
 * `--watch`: repeats a command until Ctrl-C. On a terminal, each result replaces the previous one. In
 * a pipe or as JSON, the results are printed one after another.
 */
import { AssertionError, sleep } from '../../runtime/mod.ts';
import type { Invocation } from './invocation.ts';
import { showTime } from './times.ts';

export const PERIOD_MS = 2000;

export interface Screen {
  /** The height in lines; undefined if the cursor cannot be moved. */
  readonly rows: number | undefined;
  write(text: string): void;
}

export interface WatchOptions {
  readonly periodMs: number;
  readonly screen: Screen;
  readonly explain: (error: unknown) => Promise<string>;
}

type Body = (invocation: Invocation) => Promise<void>;

/** Resolves at Ctrl-C. Rejects if the first run fails, because the command is probably wrong. */
export async function watch(
  invocation: Invocation,
  body: Body,
  { explain, periodMs, screen }: WatchOptions,
): Promise<void> {
  const { clock } = invocation.runtime;
  const signal = invocation.interruption();
  const interrupted = new Promise<'interrupted'>((resolve) => {
    signal.addEventListener('abort', () => resolve('interrupted'), { once: true });
  });
  const isDrawn = invocation.form === 'table' && screen.rows !== undefined;
  let drawn = 0;
  for (let round = 0; !signal.aborted; round++) {
    const lines: string[] = [];
    const answer = body(collecting(invocation, lines, round === 0)).catch(
      async (error: unknown) => {
        if (round === 0 || error instanceof AssertionError) throw error;
        // Show the error and continue, because the user may be watching a restart.
        lines.splice(0, lines.length, ...(await explain(error)).split('\n'));
      },
    );
    if ((await Promise.race([answer, interrupted])) === 'interrupted') break;
    invocation.stopWaiting();
    const time = showTime(clock.wallMs());
    if (isDrawn) {
      const shown = fitting(
        [`${time}, every ${periodMs / 1000} s until Ctrl-C`, '', ...lines],
        screen,
      );
      screen.write(redrawn(shown, drawn));
      drawn = shown.length;
    } else {
      const heading = invocation.form === 'json' ? [] : [time];
      invocation.print([...heading, ...lines, ''].join('\n'));
    }
    await sleep(clock, periodMs, signal).catch(() => undefined);
  }
  // Start a new line, because the terminal has written ^C where the next prompt would begin.
  if (drawn > 0) screen.write('\n');
}

/** Collects the command's output in `lines`. Only the first run shows what it is waiting for. */
function collecting(invocation: Invocation, lines: string[], isFirst: boolean): Invocation {
  const collect = (text: string): void => {
    lines.push(...text.split('\n'));
  };
  return {
    runtime: invocation.runtime,
    nameServers: invocation.nameServers,
    form: invocation.form,
    gantry: invocation.gantry,
    print: collect,
    note: invocation.form === 'json' ? (text) => invocation.note(text) : collect,
    wait: (text) => {
      if (isFirst) invocation.wait(text);
    },
    stopWaiting: () => invocation.stopWaiting(),
    interruption: () => invocation.interruption(),
  };
}

function fitting(lines: readonly string[], { rows = 0 }: Screen): string[] {
  const most = Math.max(3, rows - 1);
  if (lines.length <= most) return [...lines];
  const missing = lines.length - most + 1;
  return [...lines.slice(0, most - 1), `… and ${missing} lines that do not fit here`];
}

/**
 * Overwrites the previous output, which is `before` lines high. The terminal cuts long lines instead of
 * wrapping them.
 */
function redrawn(lines: readonly string[], before: number): string {
  const up = before === 0 ? '' : `\u001b[${before}A`;
  const text = lines.map((line) => `${line}\u001b[K\n`).join('');
  return `\u001b[?7l${up}\r${text}\u001b[J\u001b[?7h`;
}
