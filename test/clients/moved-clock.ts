/** Moves the wall clock of Node processes, so that a test decides when something expires there. */
import { renameSync, writeFileSync } from 'node:fs';

export class MovedClock {
  /** For `NODE_OPTIONS` of these processes. */
  readonly nodeOption: string;
  readonly #path: string;
  #aheadMs = 0;

  constructor(folder: string) {
    this.#path = `${folder}/ahead`;
    this.nodeOption = `--require ${this.#path}.cjs`;
    this.advance(0);
    const program = [
      'const { now } = Date;',
      'let aheadMs = 0;',
      `const read = () => require('node:fs').readFileSync(${JSON.stringify(this.#path)}, 'utf8');`,
      'setInterval(() => (aheadMs = Number(read())), 50).unref();',
      'Date.now = () => now() + aheadMs;',
    ];
    writeFileSync(`${this.#path}.cjs`, program.join('\n'));
  }

  get nowMs(): number {
    return Date.now() + this.#aheadMs;
  }

  advance(byMs: number): void {
    this.#aheadMs += byMs;
    writeFileSync(`${this.#path}.new`, String(this.#aheadMs));
    renameSync(`${this.#path}.new`, this.#path);
  }
}
