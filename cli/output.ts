/** The output of commands: text for people, JSON for programs, progress for a waiting user. */
import type { PodLogLine } from '../runtime/command/mod.ts';
import { showText } from '../runtime/mod.ts';

export type OutputForm = 'table' | 'json';

export function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

export function printJson(value: unknown): void {
  print(JSON.stringify(value, undefined, 2));
}

export function printLog(lines: readonly PodLogLine[], withPods: boolean): void {
  for (const { pod, line } of lines) print(withPods ? `${pod} | ${line}` : line);
}

/** Escapes a text of several lines, parts of which may come from a server or its clients. */
export function showLines(text: string): string {
  return text.split('\n').map(showText).join('\n');
}

const SPINNER = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏'];
const SPIN_MS = 80;

/**
 * Shows progress on standard error. A terminal gets one animated line that is overwritten. Other
 * outputs get plain lines. `end` stops the animation.
 */
export class Progress {
  readonly #isTerminal = process.stderr.isTTY;
  #turning: NodeJS.Timeout | undefined;
  #frame = 0;

  /** Shows what the command is waiting for. Prints nothing if standard error is not a terminal. */
  wait(text: string): void {
    if (!this.#isTerminal) return;
    this.end();
    const draw = (): void => {
      const frame = SPINNER[this.#frame++ % SPINNER.length] ?? '';
      process.stderr.write(`\r\u001b[K${frame} ${text}`);
    };
    draw();
    this.#turning = setInterval(draw, SPIN_MS);
  }

  line(text: string): void {
    this.end();
    process.stderr.write(`${showLines(text)}\n`);
  }

  end(): void {
    if (this.#turning === undefined) return;
    clearInterval(this.#turning);
    this.#turning = undefined;
    process.stderr.write('\r\u001b[K');
  }
}
