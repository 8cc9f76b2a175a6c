/**
 * Writes the log: with pino as one JSON line per event, or as text for a terminal. An `error` fact keeps
 * its stack and cause.
 */
import { inspect } from 'node:util';
import { type Logger, pino, stdSerializers, stdTimeFunctions } from 'pino';
import { showJson, showText } from '../escaping.ts';
import type { Facts, Log } from '../log.ts';

const NO_FACTS: Facts = {};

/** `lines.write` must have written the line when it returns. */
export function jsonLog(lines: { write(line: string): void }): Log {
  const options = {
    base: null,
    errorKey: 'error',
    formatters: { level: (level: string) => ({ level }) },
    hooks: { streamWrite: showJson },
    serializers: { error: stdSerializers.errWithCause },
    timestamp: stdTimeFunctions.isoTime,
  };
  return new JsonLog(pino(options, lines));
}

class JsonLog implements Log {
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  info(sentence: string, facts = NO_FACTS): void {
    this.#logger.info(facts, sentence);
  }

  warn(sentence: string, facts = NO_FACTS): void {
    this.#logger.warn(facts, sentence);
  }

  error(sentence: string, facts = NO_FACTS): void {
    this.#logger.error(facts, sentence);
  }

  with(facts: Facts): Log {
    return new JsonLog(this.#logger.child(facts));
  }
}

/** Limits how long a pipe with a slow reader may block the process for each line. */
const WAITS_MAX = 100;
const pause = new Int32Array(new SharedArrayBuffer(4));

/**
 * Writes log lines synchronously, so that the last lines before a crash are not lost. A log that cannot
 * be written (reader gone, disk full) never stops the process: the line is dropped, and the next
 * written line reports how many were dropped.
 */
export class LineWriter {
  readonly #write: (bytes: Buffer, from: number) => number;
  #dropped = 0;

  /** `write` gets `bytes` and a start index. It returns how many bytes it wrote, or throws. */
  constructor(write: (bytes: Buffer, from: number) => number) {
    this.#write = write;
  }

  /** `line` includes its line end. */
  write(line: string): void {
    const notice =
      this.#dropped === 0
        ? ''
        : `{"level":"warn","dropped":${this.#dropped},"msg":"Dropped log lines"}\n`;
    if (this.#writeAll(Buffer.from(notice + line))) this.#dropped = 0;
    else this.#dropped++;
  }

  #writeAll(bytes: Buffer): boolean {
    let written = 0;
    let waits = 0;
    while (written < bytes.length) {
      try {
        written += this.#write(bytes, written);
      } catch (error) {
        const isBusy = error instanceof Error && 'code' in error && error.code === 'EAGAIN';
        if (!isBusy || waits++ === WAITS_MAX) return false;
        Atomics.wait(pause, 0, 0, 1);
      }
    }
    return true;
  }
}

const LEVELS = {
  info: '\u001b[32mINFO \u001b[0m',
  warn: '\u001b[33mWARN \u001b[0m',
  error: '\u001b[31mERROR\u001b[0m',
} as const;

export interface TerminalLogOptions {
  /** Gets a line with its line end, and must write it synchronously. */
  readonly write: (line: string) => void;
  readonly wallMs: () => number;
}

/** The log as text for a person: `12:01:28.123 WARN  Sentence  fact=value`, errors with stacks. */
export class TerminalLog implements Log {
  readonly #options: TerminalLogOptions;
  readonly #facts: Facts;

  constructor(options: TerminalLogOptions, facts: Facts = {}) {
    this.#options = options;
    this.#facts = facts;
  }

  info(sentence: string, facts?: Facts): void {
    this.#line('info', sentence, facts);
  }

  warn(sentence: string, facts?: Facts): void {
    this.#line('warn', sentence, facts);
  }

  error(sentence: string, facts?: Facts): void {
    this.#line('error', sentence, facts);
  }

  with(facts: Facts): Log {
    return new TerminalLog(this.#options, { ...this.#facts, ...facts });
  }

  #line(level: keyof typeof LEVELS, sentence: string, facts?: Facts): void {
    const { error, ...others } = { ...this.#facts, ...facts };
    const time = new Date(this.#options.wallMs()).toISOString().slice(11, 23);
    const shown = Object.entries(others).map(
      ([name, value]) => ` \u001b[2m${name}=\u001b[0m${textOf(value)}`,
    );
    const cause = error === undefined ? '' : `\n${inspect(error).replace(/[^\n]+/g, showText)}`;
    this.#options.write(
      `\u001b[2m${time}\u001b[0m ${LEVELS[level]} ${sentence} ${shown.join('')}${cause}\n`,
    );
  }
}

function textOf(value: unknown): string {
  const isText = typeof value === 'string';
  return showText(isText ? value : inspect(value, { breakLength: Infinity, depth: 4 }));
}
