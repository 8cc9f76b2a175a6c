/** Runs `OrderedLoad.java` in the cluster's network, and keeps the account of its sequences. */
import { writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import type { RealNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { SLOW_MS } from './namespace.ts';

const CACHE = process.env['GANTRY_PEER_CACHE'] ?? join(homedir(), '.cache/gantry-peer');

interface Line {
  readonly number: number;
  readonly atMs: number;
}

export class OrderedLoad implements AsyncDisposable {
  readonly #scratch = new Scratch();
  readonly #process: Running;
  /** By verb and sequence, such as `sent grpc-0`. */
  readonly #lines = new Map<string, Line[]>();
  #readLength = 0;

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

  /** Resolves when each sequence has sent a message from now on, and its consumer has got it. */
  async flows(): Promise<void> {
    await this.#process.seen(/^started$/m, SLOW_MS);
    const sinceMs = Date.now();
    const stuck = () =>
      this.#all('sent').flatMap(([key, sent]) => {
        const got = key.includes('probe') ? sent : this.#gotOf(key);
        const first = sent.find(({ atMs }) => atMs > sinceMs)?.number ?? Infinity;
        return (got.at(-1)?.number ?? -1) > first ? [] : key;
      });
    await until(
      () => stuck().length === 0 && this.#all('got grpc').length > 0,
      () => `Stuck: ${stuck().join(', ')}\n${this.#process.tail()}`,
      SLOW_MS,
      500,
    );
  }

  /** The longest time since then without a line, in any sequence whose key begins with `start`. */
  pauseMs(start: string, sinceMs: number): number {
    const gaps = this.#all(start).flatMap(([, lines]) =>
      lines.map(({ atMs }, at) => atMs - Math.max(sinceMs, lines[at - 1]?.atMs ?? atMs)),
    );
    return gaps.reduce((most, ms) => Math.max(most, ms), 0);
  }

  /** `passedOver`: when each message was acknowledged that had not arrived before a later one. */
  get account() {
    const account = { delivered: 0, repeats: 0, passedOver: [] as number[] };
    for (const [key, sent] of this.#all('sent')) {
      let next = 0;
      for (const { number } of this.#gotOf(key)) {
        account[number < next ? 'repeats' : 'delivered']++;
        for (const { atMs } of sent.slice(next, number)) account.passedOver.push(atMs);
        next = Math.max(next, number + 1);
      }
    }
    return account;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.stop('SIGKILL');
    this.#scratch[Symbol.dispose]();
  }

  #gotOf(key: string): Line[] {
    return this.#lines.get(key.replace('sent', 'got')) ?? [];
  }

  #all(start: string): [string, Line[]][] {
    const { output } = this.#process;
    const fresh = output.slice(this.#readLength, output.lastIndexOf('\n') + 1);
    this.#readLength += fresh.length;
    for (const [, key = '', number, atMs] of fresh.matchAll(/^((?:sent|got) \S+) (\d+) (\d+)$/gm)) {
      const lines = this.#lines.get(key) ?? [];
      this.#lines.set(key, lines);
      lines.push({ number: Number(number), atMs: Number(atMs) });
    }
    return [...this.#lines].filter(([key]) => key.startsWith(start));
  }
}
