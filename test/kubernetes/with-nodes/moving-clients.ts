/** Java producers and consumers that come and go during a move, and one history of them all. */
import { join } from 'node:path';
import { check, describeViolations, findOpenDebts } from '../../history/checker.ts';
import { History } from '../../history/history.ts';
import { eventsOf, type JavaClient, type JavaOptions } from '../../history/java-client.ts';
import { awaitDeliveries } from '../traffic.ts';
import { until } from '../until.ts';
import { type Secret, showFigures, startJavaClient } from './applications.ts';
import type { JavaMachine } from './java-machine.ts';
import { SLOW_MS } from './namespace.ts';

export const TOPIC = 'Ledger';

const KINDS = ['plain', 'delayed', 'transaction'] as const;
const PERIOD_MS = 1000;

/** Both have the default settings. */
const roles = {
  producer: { producers: ['default'], senders: 1, rate: 25, kinds: KINDS, consumer: 'none' },
  consumer: { producers: [], consumer: 'concurrent', group: 'billing', from: 'last' },
} as const satisfies Record<string, Partial<JavaOptions>>;

export interface Client {
  /** A producer sends no more, but still answers brokers that ask about its transactions. */
  stopSending(): Promise<void>;
  end(): Promise<void>;
}

export class MovingClients {
  readonly #machine: JavaMachine;
  readonly #lives: JavaClient[] = [];

  constructor(machine: JavaMachine) {
    this.#machine = machine;
  }

  /** A producer has sent when this resolves. */
  async start(role: keyof typeof roles, nameServers: string, secret?: Secret): Promise<Client> {
    const name = `${role}${this.#lives.length}`;
    const options = { ...roles[role], nameServers, topic: TOPIC, prefix: `${name}.` };
    const life = startJavaClient(
      join(this.#machine.folder, name),
      options,
      secret,
      (words, flags) => this.#machine.peer(words, flags),
    );
    this.#lives.push(life);
    await life.process.seen(/^started$/m, SLOW_MS);
    return {
      stopSending: () => life.stopSending(),
      end: async () => void (await life.process.stop()),
    };
  }

  /** Waits until each group has acknowledged each kind of message from now on, and delivered one. */
  async flowThrough(...groups: readonly string[]): Promise<void> {
    const fromMs = Date.now();
    const isUsed = (group: string): boolean => {
      const sent = [...this.#read().messages.values()].filter(
        ({ acknowledged }) =>
          acknowledged?.place?.brokerGroup === group && acknowledged.atMs > fromMs,
      );
      const hasAllKinds = KINDS.every((kind) => sent.some(({ send }) => send.id.includes(kind)));
      return hasAllKinds && sent.some(({ deliveries }) => deliveries.length > 0);
    };
    const explain = (): string => {
      const refusal = this.#read().all('refused').at(-1)?.reason;
      return `No messages flow through ${groups.join(' and ')}; the last refusal: ${refusal}`;
    };
    await until(() => groups.every(isUsed), explain, SLOW_MS, PERIOD_MS);
  }

  /** What the group has acknowledged, and no consumer has got yet. */
  missingFrom(group: string): string[] {
    return findOpenDebts(this.#read()).flatMap(({ message: { send, acknowledged } }) =>
      acknowledged.place?.brokerGroup === group ? send.id : [],
    );
  }

  /** Waits for the last messages, prints the figures, and returns the violations. */
  async settle(what: string): Promise<string[]> {
    const history = await awaitDeliveries(() => this.#read(), SLOW_MS);
    showFigures(what, history);
    return describeViolations(check(history));
  }

  #read(): History {
    return new History(eventsOf(this.#lives));
  }
}
