/** Runs `OrderedLoad.java` in the cluster's network, and follows its history. */
import { writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { check, describeViolations } from '../../history/checker.ts';
import type { Event, EventOf } from '../../history/events.ts';
import { longestPauseMs } from '../../history/figures.ts';
import { HistoryFile } from '../../history/history-file.ts';
import type { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import type { RealNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { SLOW_MS } from './namespace.ts';

const CACHE = process.env['GANTRY_PEER_CACHE'] ?? join(homedir(), '.cache/gantry-peer');

export class OrderedLoad implements AsyncDisposable {
  readonly #scratch = new Scratch();
  readonly #process: Running;
  readonly #file = new HistoryFile(join(this.#scratch.path, 'history'));

  constructor(
    nodes: RealNodes,
    servers: readonly [nameServers: string, proxy: string],
    secret: Readonly<Record<string, string>>,
  ) {
    const { path } = this.#scratch;
    for (const [key, text] of Object.entries(secret)) writeFileSync(join(path, key), text);
    // Both libraries have the generated gRPC classes, and those of the gRPC client must win.
    const flags = `-Xmx384m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Duser.home=${path}
      -Drocketmq.namesrv.domain=127.0.0.1:1 -Dtls.enable=true -Dtls.test.mode.enable=false
      -Dtls.client.authServer=true -Dtls.client.trustCertPath=${path}/ca.crt
      -cp ${CACHE}/grpc/java/*:${CACHE}/clients/*`.split(/\s+/);
    const source = join(import.meta.dirname, 'OrderedLoad.java');
    this.#process = nodes.inside(['/usr/bin/env', 'java', ...flags, source, ...servers, path]);
  }

  get events(): readonly Event[] {
    return this.#file.read();
  }

  /** Resolves when each sequence has sent a message from now on, and its consumer has got it. */
  async flows(): Promise<void> {
    await this.#process.seen(/^started$/m, SLOW_MS);
    const { length } = this.events;
    const stuck = (): string[] => {
      const recent = this.events.slice(length);
      const sent = new Set(recent.flatMap((it) => (it.type === 'send' ? it.id : [])));
      const through = recent.flatMap((it) =>
        isThrough(it) && sent.has(it.id) ? sequenceOf(it) : [],
      );
      const all = new Set(this.events.filter((it) => it.type === 'send').map(sequenceOf));
      return [...all.difference(new Set(through))];
    };
    await until(
      () =>
        stuck().length === 0 && this.events.some((it) => isThrough(it) && it.id.startsWith('grpc')),
      () => `Stuck: ${stuck().join(', ')}\n${this.#process.tail()}`,
      SLOW_MS,
      500,
    );
  }

  /** The longest pause since then in any sequence of the topic. */
  pauseMs(type: 'acknowledged' | 'delivered', topic: string, sinceMs: number): number {
    const all = this.events.filter(
      (it): it is EventOf<typeof type> => it.type === type && it.id.startsWith(topic),
    );
    const sequences = Map.groupBy(all, sequenceOf).values();
    return Math.max(0, ...sequences.map((events) => longestPauseMs(events, sinceMs)));
  }

  /** The violations so far, while it goes on. Messages that are sent after this call may still come. */
  async judge(...disturbances: readonly EventOf<'disturbed'>[]): Promise<string[]> {
    const askedMs = Date.now();
    await this.flows();
    const violations = check([...this.events, ...disturbances]).filter(
      ({ rule, messages }) => rule !== 'lost' || messages.some(({ send }) => send.atMs < askedMs),
    );
    return describeViolations(violations);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.stop('SIGKILL');
    this.#scratch[Symbol.dispose]();
  }
}

function sequenceOf({ id }: { readonly id: string }): string {
  return id.slice(0, id.lastIndexOf('.'));
}

/** The topic `probe` has no consumer. */
function isThrough(event: Event): event is EventOf<'acknowledged' | 'delivered'> {
  return (
    event.type === 'delivered' || (event.type === 'acknowledged' && event.id.startsWith('probe'))
  );
}
