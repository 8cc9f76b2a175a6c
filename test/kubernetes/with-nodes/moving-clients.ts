/** Java producers and consumers that come and go during a move, and one account of them all. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Running } from '../../processes/running.ts';
import { until } from '../until.ts';
import type { JavaMachine } from './java-machine.ts';
import { print, SLOW_MS } from './namespace.ts';

export const TOPIC = 'Ledger';

const KINDS = ['plain', 'delayed', 'transaction'];
const PERIOD_MS = 1000;

export interface Client {
  /** A producer sends no more, but still answers brokers that ask about its transactions. */
  stopSending(): Promise<void>;
  end(): Promise<void>;
}

export class MovingClients {
  readonly #machine: JavaMachine;
  readonly #lives: Running[] = [];

  constructor(machine: JavaMachine) {
    this.#machine = machine;
  }

  /** With the Secret of a User it uses keys and TLS. A producer has sent when this resolves. */
  async start(
    role: 'producer' | 'consumer',
    nameServers: string,
    secret?: Readonly<Record<string, string>>,
  ): Promise<Client> {
    const folder = join(this.#machine.folder, `${role}${this.#lives.length}`);
    mkdirSync(folder);
    for (const [key, text] of Object.entries(secret ?? {})) writeFileSync(join(folder, key), text);
    const trust = `-Dtls.client.authServer=true -Dtls.client.trustCertPath=${folder}/ca.crt`;
    const tls = secret ? `-Dtls.enable=true -Dtls.test.mode.enable=false ${trust}` : '';
    const words = ['client', 'MovingClient', role, nameServers, TOPIC, folder];
    const life = this.#machine.peer(words, tls);
    this.#lives.push(life);
    await life.seen(role === 'producer' ? /^sent /m : /^started$/m, SLOW_MS);
    return {
      stopSending: async () => {
        writeFileSync(join(folder, 'stop'), '');
        await life.seen(/^stopped$/m, SLOW_MS);
      },
      end: async () => void (await life.stop()),
    };
  }

  /** Waits until each group has acknowledged each kind of message from now on, and delivered one. */
  async flowThrough(...groups: readonly string[]): Promise<void> {
    const fromMs = Date.now();
    const isUsed = (group: string): boolean => {
      const sent = this.#lines('sent').filter((one) => one.group === group && one.atMs > fromMs);
      const hasAllKinds = KINDS.every((kind) => sent.some(({ id }) => id.includes(kind)));
      return hasAllKinds && this.#missingOf(sent).length < sent.length;
    };
    const explain = (): string => {
      const tails = this.#lives.filter(({ exit }) => !exit).map((life) => life.tail());
      return `No messages flow through ${groups.join(' and ')}: ${tails.join('')}`;
    };
    await until(() => groups.every(isUsed), explain, SLOW_MS, PERIOD_MS);
  }

  /** What the group has acknowledged, and no consumer has got yet. */
  missingFrom(group: string): string[] {
    return this.#missingOf(this.#lines('sent').filter((one) => one.group === group));
  }

  /** Waits for the last messages, prints the figures, and returns those that never came. */
  async settle(what: string): Promise<string[]> {
    const sent = this.#lines('sent');
    const isComplete = () => this.#missingOf(sent).length === 0;
    // If the time ends first, the result names what is missing.
    await until(isComplete, () => what, SLOW_MS, PERIOD_MS).catch(() => undefined);
    const [missing, got] = [this.#missingOf(sent), this.#lines('got')];
    const repeats = got.length - new Set(got.map(({ id }) => id)).size;
    // The other kinds wait on purpose.
    const gotAtOnce = got.filter(({ id }) => id.includes('plain'));
    print(
      `${what}: ${sent.length} acknowledged, ${this.#lines('failed').length} refused, ` +
        `${missing.length} missing, ${repeats} repeats; longest pause of sends ` +
        `${longestPauseMs(sent)} ms, of deliveries ${longestPauseMs(gotAtOnce)} ms`,
    );
    const reasons = this.#lives.flatMap(({ output }) => output.match(/^because .*/gm) ?? []);
    for (const reason of new Set(reasons.map((one) => one.replaceAll(/\d+/g, '#')))) {
      print(`  refused ${reason}`);
    }
    return missing;
  }

  #missingOf(sent: readonly { readonly id: string }[]): string[] {
    const got = new Set(this.#lines('got').map(({ id }) => id));
    return sent.map(({ id }) => id).filter((id) => !got.has(id));
  }

  #lines(verb: 'sent' | 'failed' | 'got') {
    const line = new RegExp(`^${verb} (\\S+) (\\d+) (\\S+)\\n`, 'gm');
    return this.#lives
      .flatMap(({ output }) => [...output.matchAll(line)])
      .map(([, id = '', atMs, group]) => ({ id, atMs: Number(atMs), group }));
  }
}

function longestPauseMs(lines: readonly { readonly atMs: number }[]): number {
  const times = lines.map(({ atMs }) => atMs).toSorted((one, other) => one - other);
  return times.reduce((most, ms, at) => Math.max(most, ms - (times[at - 1] ?? ms)), 0);
}
