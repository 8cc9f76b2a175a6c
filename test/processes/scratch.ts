/** A test's own folder, deleted when its scope is left. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { endLater } from './leftovers.ts';

export class Scratch implements Disposable {
  readonly path: string;
  readonly #done = endLater(() => this.#remove());

  constructor(parent = tmpdir()) {
    this.path = mkdtempSync(join(parent, 'gantry-test-'));
  }

  [Symbol.dispose](): void {
    this.#done();
    this.#remove();
  }

  #remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}
