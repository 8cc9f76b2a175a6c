/** Sends shapes to one server of a small cluster, and checks the cluster after each. */
import { setTimeout as sleep } from 'node:timers/promises';
import { firstSeed, isSearch } from '../levels/level.ts';
import { Prng } from '../simulation/mod.ts';
import type { Shape } from './json-shapes.ts';
import { type Role, SmallCluster } from './small-cluster.ts';

/** A connection breaks a little before the end of its server is known. */
const EXIT_MS = 1000;

export class Trial implements AsyncDisposable {
  readonly cluster: SmallCluster;
  readonly requests = new Set<string>();
  readonly #role: Role;
  readonly #random = new Prng(firstSeed);
  #shapeCount = 0;

  private constructor(cluster: SmallCluster, role: Role) {
    this.cluster = cluster;
    this.#role = role;
  }

  static async start(role: Role, isSecured = false): Promise<Trial> {
    return new Trial(await SmallCluster.start(role, isSecured), role);
  }

  /** All shapes in the search, otherwise `count` of them. */
  sample<T>(shapes: Iterable<Shape<T>>, count: number): Shape<T>[] {
    const all = [...shapes];
    if (isSearch) return all;
    while (all.length > count) all.splice(all.indexOf(this.#random.pick(all)), 1);
    return all;
  }

  /** Throws if a server ends, if `sendOne` throws, or if a bystander is not served afterwards. */
  async send<T>(
    request: string,
    shapes: Iterable<Shape<T>>,
    sendOne: (made: T) => Promise<unknown>,
    atOnce = isSearch ? 4 : 1,
  ): Promise<void> {
    for (const [name, make] of shapes) {
      const made = make();
      this.requests.add(request);
      this.#shapeCount++;
      try {
        await Promise.all(Array.from({ length: atOnce }, () => sendOne(made)));
        await this.#requireService();
      } catch (error) {
        await sleep(EXIT_MS);
        this.cluster.requireRunning(`${request}, ${name}`);
        throw new Error(`${request}, ${name}: ${String(error)}`, { cause: error });
      }
      this.cluster.requireRunning(`${request}, ${name}`);
    }
  }

  get figures(): string {
    const peak = this.cluster.peakMiBOf(this.#role);
    return `${this.requests.size} requests, ${this.#shapeCount} shapes, at most ${peak} MiB`;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }

  async #requireService(): Promise<void> {
    const role = this.#role === 'dashboard' ? 'broker' : this.#role;
    const { code, remark } = await this.cluster.askAsBystander(role);
    if (code !== 0) throw new Error(`A bystander got ${code}: ${remark}`);
  }
}
