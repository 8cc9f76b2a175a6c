/** RocketMQ's clients, which send and consume during a whole move and then count. */
import { writeFileSync } from 'node:fs';
import { Ledger } from '../../chaos/ledger.ts';
import { peer } from '../../processes/java.ts';
import type { Running } from '../../processes/running.ts';
import { PATIENCE_MS, type Site, until } from './servers.ts';

export const TOPIC = 'Ledger';
const RATE = 100;

/** For one group: each acknowledged message must come from the queue and offset of its answer. */
export class OrderedLoad implements AsyncDisposable {
  readonly #ledger: Ledger;
  #fromMs: number | undefined;

  constructor(site: Site) {
    this.#ledger = new Ledger({ nameServer: site.nameServer }, site.folder, RATE);
  }

  async resumed(): Promise<void> {
    await this.#ledger.resumed(PATIENCE_MS);
    this.#fromMs ??= Date.now();
  }

  /** Ends the load, and counts messages that are lost, skipped or out of order. */
  async countFaults(name: string): Promise<number> {
    await this.resumed();
    const balance = await this.#ledger.close();
    const [defaultPauseMs, promptPauseMs] = (['default', 'prompt'] as const).map((producer) =>
      this.#ledger.longestPauseMs(producer, this.#fromMs ?? 0, Date.now()),
    );
    console.log(name, JSON.stringify({ ...balance, defaultPauseMs, promptPauseMs }));
    return balance.lost + balance.disordered;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#ledger[Symbol.asyncDispose]();
  }
}

/** For several groups: plain, delayed, timed and transactional messages must all arrive. */
export class MixedLoad implements AsyncDisposable {
  readonly #client: Running;
  readonly #stop: string;

  constructor({ folder, nameServer }: Site) {
    this.#stop = `${folder}/stop`;
    this.#client = peer(['client', 'WaitingLedger', nameServer, TOPIC, this.#stop], { folder });
  }

  /** Waits until each of these groups has acknowledged messages, and delivered some, from now on. */
  async resumed(...groups: string[]): Promise<void> {
    const fromMs = Date.now();
    const isBusy = (group: string): boolean =>
      (['sent', 'got'] as const).every(
        (verb) =>
          this.#lines(verb).filter((one) => one.group === group && one.atMs > fromMs).length >= 8,
      );
    await until(`messages at ${groups.join(', ')}`, () => groups.every(isBusy)).catch((cause) => {
      throw new Error(`The client does not go on: ${this.#client.tail()}`, { cause });
    });
  }

  /** Waits until the group gets no more messages, and all that it has got are delivered. */
  async drained(group: string): Promise<void> {
    await until(`the last message of ${group}`, () => {
      const got = new Set(this.#lines('got').map(({ id }) => id));
      return this.#lines('sent').every((one) => one.group !== group || got.has(one.id));
    });
  }

  /** Ends the load, and counts acknowledged messages that never came. */
  async countFaults(name: string): Promise<number> {
    writeFileSync(this.#stop, '');
    const [, missing] = await this.#client.seen(/^missing (\d+)$/m, 300_000);
    const [sent, got] = [this.#lines('sent'), this.#lines('got')];
    const pausesMs = sent.map(({ atMs }, at) => atMs - (sent[at - 1]?.atMs ?? atMs));
    const duplicates = got.length - new Set(got.map(({ id }) => id)).size;
    const figures = { acknowledged: sent.length, missing, duplicates };
    console.log(name, JSON.stringify({ ...figures, defaultPauseMs: Math.max(...pausesMs) }));
    return Number(missing);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client.stop('SIGKILL');
  }

  #lines(verb: 'sent' | 'got') {
    const lines = this.#client.output.matchAll(new RegExp(`^${verb} (\\S+) (\\d+) (\\S+)$`, 'gm'));
    return Array.from(lines, ([, id, atMs, group]) => ({ id, atMs: Number(atMs), group }));
  }
}
