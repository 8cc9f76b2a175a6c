/**
 * A group whose canary is started, killed, restarted, and then given up or promoted, again and again.
 * Every acknowledged message is consumed, in an ordered group in its order. While both versions run,
 * each gets only its own messages.
 */
import { formatProperty } from '../../../../protocol/mod.ts';
import { NetworkError, sleep } from '../../../../runtime/mod.ts';
import type { GroupClient } from '../group-client.ts';
import { type Process, popping, pulling, type Release } from './canary-consumers.ts';
import { type Complain, type Connect, type Model, repeat } from './model.ts';

const TIMEOUT_MS = 1000;
const RULE = {
  'canary.messages': "version = 'next'",
  'canary.consumers': 'canary',
  'canary.timeout.seconds': String(TIMEOUT_MS / 1000),
};
const NO_RULE = Object.fromEntries(Object.keys(RULE).map((name) => [`-${name}`, '']));

type Version = 'stable' | 'canary';

interface Sent {
  readonly version: Version;
  /** The rule that was acknowledged before the send began, if any. */
  readonly rule: object | undefined;
}

export class CanaryModel implements Model {
  isSending = true;
  /** What has happened, so that a test can demand that it did. */
  readonly counts = { split: 0, handedBack: 0, restarted: 0, promoted: 0, repeats: 0 };
  readonly #complain: Complain;
  readonly #kind: 'pull' | 'pop';
  readonly #connectConsumer: Connect | undefined;
  readonly #sent = new Map<string, Sent>();
  /** The acknowledged messages that are not consumed, in the order of the queue. */
  readonly #open = new Set<string>();
  readonly #consumed = new Set<string>();
  readonly #running: Partial<Record<Version, { isKilled: boolean }>> = {};
  #release: Release;
  /** Set from the acknowledgement of a rule until its removal begins. */
  #rule: object | undefined;
  /** The last request of the canary that got its answer. */
  #canarySeen = { askedMs: Number.NEGATIVE_INFINITY, answeredMs: 0, broker: '' };
  #isIdle = true;
  #processes = 0;

  constructor(complain: Complain, kind: 'pull' | 'pop', connectConsumer?: Connect) {
    this.#connectConsumer = connectConsumer;
    this.#complain = complain;
    this.#kind = kind;
    this.#release = { topic: `${kind}-releases`, group: `${kind}-service`, isOrdered: false };
  }

  get worked(): number {
    return this.#consumed.size;
  }

  get isDrained(): boolean {
    return this.#isIdle && this.#open.size === 0;
  }

  async start(connect: Connect): Promise<void> {
    const [producer, operator] = [connect(), connect()];
    this.#release = { ...this.#release, isOrdered: producer.runtime.random.below(2) === 0 };
    await producer.createTopic(this.#release.topic);
    await this.#setGroup(operator, {});
    const connectConsumer = this.#connectConsumer ?? connect;
    const clients = { stable: connectConsumer(), canary: connectConsumer() };
    this.#startProcess('stable', clients.stable);
    let count = 0;
    void repeat(producer, 150, () => this.#send(producer, `message ${count++}`));
    void repeat(operator, 300, () => this.#tryRelease(operator, clients));
  }

  async #send(client: GroupClient, name: string): Promise<void> {
    if (!this.isSending) return;
    const version = client.runtime.random.below(3) === 0 ? 'canary' : 'stable';
    this.#sent.set(name, { version, rule: this.#rule });
    const properties = formatProperty('version', version === 'canary' ? 'next' : 'present');
    const offset = await client.send(this.#release.topic, name, properties);
    if (offset !== undefined && !this.#consumed.has(name)) this.#open.add(name);
  }

  async #tryRelease(operator: GroupClient, clients: Record<Version, GroupClient>): Promise<void> {
    if (!this.isSending) return;
    const { clock, random } = operator.runtime;
    const wait = (mostMs: number) => sleep(clock, this.isSending ? random.below(mostMs) : 0);
    this.#isIdle = false;
    await this.#setGroup(operator, RULE);
    // A change without an answer may arrive late, and undo a later one.
    if (operator.unanswered === 0) this.#rule = {};
    for (let starts = 1 + random.below(2); starts > 0; starts--) {
      this.#startProcess('canary', clients.canary);
      await wait(2000);
      if (starts === 1 && random.below(2) === 0) break;
      this.#kill('canary');
      await wait(4 * TIMEOUT_MS);
      if (starts > 1) this.counts.restarted++;
    }
    this.#rule = undefined;
    await this.#setGroup(operator, NO_RULE);
    if (this.#running.canary !== undefined && random.below(2) === 0) {
      this.#kill('stable');
      await wait(1000);
      this.counts.promoted++;
      this.#startProcess('stable', clients.stable);
    }
    this.#kill('canary');
    this.#isIdle = true;
  }

  #setGroup(client: GroupClient, attributes: object): Promise<void> {
    const { group, isOrdered } = this.#release;
    return client.createGroup(group, { consumeMessageOrderly: isOrdered, attributes });
  }

  #kill(version: Version): void {
    const process = this.#running[version];
    if (process !== undefined) process.isKilled = true;
    delete this.#running[version];
  }

  #startProcess(version: Version, client: GroupClient): void {
    const process: Process & { isKilled: boolean } = {
      clientId: `${version}-${this.#processes++}`,
      isKilled: false,
      onAnswer: (askedMs, broker, names) => {
        const answer = { askedMs, broker, answeredMs: client.runtime.clock.monotonicMs() };
        // Behind a load balancer, a client does not know which broker has answered.
        if (version === 'canary' && client.path.dials === undefined) this.#canarySeen = answer;
        for (const name of names) this.#checkVersion(version, name, answer);
      },
      onConsumed: (name) => this.#consume(name),
    };
    this.#running[version] = process;
    const step = (this.#kind === 'pull' ? pulling : popping)(client, this.#release, process);
    const run = async (): Promise<void> => {
      while (!process.isKilled) {
        await step().catch((error: unknown) => {
          if (!(error instanceof NetworkError)) throw error;
        });
        await client.pause(30);
      }
    };
    void run();
  }

  /** A broker that has a message also has the rule that was acknowledged before its send. */
  #checkVersion(consumer: Version, name: string, answer: Answer): void {
    const { rule, version } = this.#sent.get(name) ?? {};
    if (rule === undefined || rule !== this.#rule) return;
    const seen = this.#canarySeen;
    const isCanaryRunning =
      seen.broker === answer.broker &&
      seen.answeredMs < answer.askedMs &&
      answer.answeredMs - seen.askedMs < TIMEOUT_MS;
    if (consumer === version) this.counts.split += Number(version === 'canary');
    else if (consumer === 'stable' && !isCanaryRunning) this.counts.handedBack++;
    else this.#complain(`${this.#release.group}: the ${consumer} consumer has got ${name}`);
  }

  #consume(name: string): void {
    const [first] = this.#open;
    if (this.#release.isOrdered && this.#open.has(name) && name !== first) {
      this.#complain(`${this.#release.group}: ${name} is consumed before ${first}`);
    }
    if (this.#consumed.has(name)) this.counts.repeats++;
    this.#consumed.add(name);
    this.#open.delete(name);
  }
}

interface Answer {
  readonly askedMs: number;
  readonly answeredMs: number;
  readonly broker: string;
}
