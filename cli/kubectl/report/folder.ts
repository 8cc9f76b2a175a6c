/** The folder of a report. Every text goes through the redaction before it is written. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CommandError } from '../../../runtime/command/mod.ts';
import { formatYaml } from '../../../runtime/config/yaml/mod.ts';
import { redact, redactText } from './redaction.ts';

export class ReportFolder {
  readonly path: string;
  /** What was written, and what could not be collected. */
  readonly contents: string[] = [];

  constructor(path: string) {
    this.path = path;
    try {
      // Other users of this machine must not read the logs.
      mkdirSync(path, { recursive: true, mode: 0o700 });
      if (readdirSync(path).length === 0) return;
    } catch (cause) {
      const { message } = cause as Error;
      throw new CommandError('Failed', `Cannot write to ${path}: ${message}`, { cause });
    }
    throw new CommandError('Usage', `${path} is not empty: name a new folder with --folder`);
  }

  writeObjects(file: string, what: string, objects: readonly unknown[]): void {
    const text = objects
      .map((object) => formatYaml(redact(object), { lineWidth: 0 }))
      .join('---\n');
    this.#write(file, `${what}: ${objects.length}`, text);
  }

  writeText(file: string, what: string, text: string): void {
    const lines = text === '' ? 0 : text.trimEnd().split('\n').length;
    this.#write(file, `${what}: ${lines} lines`, redactText(text));
  }

  /** Runs one step of the collection. A failure is only noted, because a partial report still helps. */
  async collect(what: string, step: () => Promise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (!(error instanceof CommandError) || error.exit === 'Unavailable') throw error;
      const [why = ''] = error.message.split('\n', 1);
      this.contents.push(`NOT COLLECTED: ${what}: ${redactText(why)}`);
    }
  }

  finish(): void {
    writeFileSync(join(this.path, 'contents.txt'), `${this.contents.join('\n')}\n`, FILE);
  }

  #write(file: string, what: string, text: string): void {
    const path = join(this.path, file);
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(path, text, FILE);
    this.contents.push(`${file}  ${what}`);
  }
}

const FILE = { mode: 0o600, flag: 'wx' } as const;
