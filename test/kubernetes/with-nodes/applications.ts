/** Java applications inside and outside of the cluster's network, and one history of them all. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { check, describeViolations, findOpenDebts } from '../../history/checker.ts';
import type { Event } from '../../history/events.ts';
import { figuresOf, longestPauseMs } from '../../history/figures.ts';
import { History } from '../../history/history.ts';
import { eventsOf, JavaClient, type JavaOptions } from '../../history/java-client.ts';
import type { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import type { RealNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { print, SLOW_MS } from './namespace.ts';

export const PEER = fileURLToPath(new URL('../../java/peer', import.meta.url));
/** Messages a second. Up to four applications each read all of them, on two cores. */
const RATE = 20;
const PRODUCERS = ['default', 'patient'] as const;
const LOOK_MS = 1000;

/** The Secret of a User. */
export type Secret = Readonly<Record<string, string>>;

export interface Life {
  /** Also its consumer group, which reads the whole topic. */
  readonly name: string;
  readonly place: 'inside' | 'outside';
  readonly nameServers: string;
  /** Without one it uses neither keys nor TLS. */
  readonly secret?: Secret;
  readonly onlyReads?: boolean;
}

export interface Application {
  /** Resolves when both producers have sent a message from now on, and the consumer has got them. */
  works(): Promise<void>;
  /** Ends it when its group has all that was acknowledged so far. Throws if the history breaks a rule. */
  end(): Promise<void>;
  /**
   * The longest time since then without an acknowledgement for the default producer, and the longest
   * from an acknowledgement to its delivery. That shows a pause in a single queue too.
   */
  pausesMs(sinceMs: number): { readonly producer: number; readonly consumer: number };
}

export class Applications implements AsyncDisposable {
  readonly #nodes: RealNodes;
  readonly #scratch = new Scratch();
  readonly #clients = new Map<string, JavaClient>();

  constructor(nodes: RealNodes) {
    this.#nodes = nodes;
  }

  /** The topic may have messages of other clients, too. They are left out. */
  get history(): History {
    const events = eventsOf(this.#clients.values());
    const names = [...this.#clients.keys()];
    const isOwn = (it: Event) =>
      it.type !== 'delivered' || names.some((name) => it.id.startsWith(name));
    return new History(events.filter(isOwn));
  }

  /** The first sends of patient producers that have failed, once their JVM was warm. */
  get refused(): Event[] {
    const refusals = [...this.#clients.values()].flatMap((client) => {
      const warmMs = client.acknowledgements('patient')[0]?.atMs ?? Infinity;
      return client.events.filter(
        (it) => it.type === 'refused' && it.id.includes('patient-') && it.atMs >= warmMs,
      );
    });
    return refusals.slice(0, 10);
  }

  async start({ name, place, nameServers, secret, onlyReads }: Life): Promise<Application> {
    const folder = join(this.#scratch.path, name);
    const options: JavaOptions = {
      nameServers,
      topic: 'ledger',
      group: name,
      prefix: `${name}.`,
      producers: onlyReads ? [] : PRODUCERS,
      senders: 2,
      rate: RATE,
      consumer: 'concurrent',
    };
    const client = startJavaClient(folder, options, secret, (words, flags) => {
      const settings = [`PEER_RUN=${folder}`, `PEER_JAVA=-Xmx256m ${flags}`];
      return this.#nodes[place](['/usr/bin/env', ...settings, PEER, ...words]);
    });
    this.#clients.set(name, client);
    await client.process.seen(/^started$/m, SLOW_MS);
    if (!onlyReads) await untilWorking(client);
    return {
      works: () => untilWorking(client),
      end: () => this.#end(name, client),
      pausesMs: (sinceMs) => ({
        producer: longestPauseMs(client.acknowledgements('default'), sinceMs),
        consumer: figuresOf(historySince(client, sinceMs)).longestDeliveryMs,
      }),
    };
  }

  /** Prints what the applications saw during `step`. */
  async during(what: string, step: () => Promise<void>): Promise<void> {
    const sinceMs = Date.now();
    try {
      await step();
    } finally {
      print(`${what}: ${((Date.now() - sinceMs) / 1000).toFixed(0)} s`);
      this.show(sinceMs);
    }
  }

  show(sinceMs = 0): void {
    for (const [name, client] of this.#clients) {
      const history = historySince(client, sinceMs);
      if (history.messages.size > 0) showFigures(`  ${name}`, history);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients.values()) await client[Symbol.asyncDispose]();
    this.#scratch[Symbol.dispose]();
  }

  async #end(name: string, client: JavaClient): Promise<void> {
    await client.stopSending();
    const endMs = Date.now();
    const listMissing = (): string[] =>
      findOpenDebts(this.history)
        .filter(({ subscription }) => subscription.first.group === name)
        .flatMap(({ message }) => (message.acknowledged.atMs <= endMs ? message.send.id : []));
    await until(
      () => listMissing().length === 0,
      () => `${name} lacks ${listMissing().length}, such as ${listMissing().slice(0, 9).join(' ')}`,
      SLOW_MS,
      LOOK_MS,
    );
    await client[Symbol.asyncDispose]();
    // Others may still send. So each group is asked for its messages above, when it ends.
    const violations = check(this.history).filter(({ rule }) => rule !== 'lost');
    assert.deepEqual(describeViolations(violations), []);
  }
}

/** With a Secret, it uses keys and TLS. `run` starts `test/java/peer`, with more flags for the JVM. */
export function startJavaClient(
  folder: string,
  options: JavaOptions,
  secret: Secret | undefined,
  run: (words: readonly string[], javaFlags: string) => Running,
): JavaClient {
  if (secret === undefined) return new JavaClient(folder, options, (words) => run(words, ''));
  const { username = '', password = '', 'ca.crt': trusted = '' } = secret;
  mkdirSync(folder, { recursive: true });
  writeFileSync(`${folder}/ca.crt`, trusted);
  const trust = `-Dtls.client.authServer=true -Dtls.client.trustCertPath=${folder}/ca.crt`;
  const flags = `-Dtls.enable=true -Dtls.test.mode.enable=false ${trust}`;
  return new JavaClient(folder, { ...options, username, password }, (words) => run(words, flags));
}

/** Prints counts, pauses, and each reason of a refusal once. */
export function showFigures(what: string, history: History): void {
  const pauseMs = longestPauseMs(history.all('acknowledged'));
  print(`${what}: ${JSON.stringify({ ...figuresOf(history), longestPauseMs: pauseMs })}`);
  const reasons = history.all('refused').map(({ reason }) => reason?.replaceAll(/\d+/g, '#'));
  for (const reason of new Set(reasons)) print(`    refused: ${reason}`);
}

async function untilWorking(client: JavaClient): Promise<void> {
  await client.resumed(SLOW_MS);
  const newest = PRODUCERS.map((producer) => client.acknowledgements(producer).at(-1)?.id);
  await until(
    () => newest.every((id) => client.events.some((it) => it.type === 'delivered' && it.id === id)),
    () => `The consumer lacks one of ${newest.join(' and ')}: ${client.process.tail()}`,
    SLOW_MS,
    LOOK_MS,
  );
}

/** Of its own messages that were answered since then. */
function historySince({ events }: JavaClient, sinceMs: number): History {
  const answers = events.filter((it) => it.type === 'acknowledged' || it.type === 'refused');
  const ids = new Set(answers.flatMap(({ id, atMs }) => (atMs >= sinceMs ? id : [])));
  return new History(events.filter((it) => !('id' in it) || ids.has(it.id)));
}
