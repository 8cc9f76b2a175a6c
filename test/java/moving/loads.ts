/** RocketMQ's clients, which send and consume during a whole move. */
import { check, describeViolations } from '../../history/checker.ts';
import { figuresOf, longestPauseMs } from '../../history/figures.ts';
import { JavaClient, type JavaOptions } from '../../history/java-client.ts';
import { PATIENCE_MS, type Site, until } from './servers.ts';

export const TOPIC = 'Orders';

export class Load implements AsyncDisposable {
  readonly #client: JavaClient;

  constructor({ folder, nameServer }: Site, options: Partial<JavaOptions> = {}) {
    const all = { nameServers: nameServer, topic: TOPIC, ...options };
    this.#client = new JavaClient(`${folder}/clients`, all);
  }

  /** Waits until the producers get on, and each of these groups has acknowledged and delivered some. */
  async resumed(...groups: string[]): Promise<void> {
    const fromMs = Date.now();
    await this.#client.resumed(PATIENCE_MS);
    const countOf = (type: 'acknowledged' | 'delivered', group: string): number =>
      this.#client.events.filter(
        (it) => it.type === type && it.atMs > fromMs && it.place?.brokerGroup === group,
      ).length;
    const isBusy = (group: string): boolean =>
      countOf('acknowledged', group) >= 8 && countOf('delivered', group) >= 8;
    await until(`messages at ${groups.join(', ')}`, () => groups.every(isBusy));
  }

  /** Waits until all that the group has acknowledged is delivered. */
  drained(group: string): Promise<void> {
    const isDrained = (): boolean => this.#client.missingFrom(group).length === 0;
    return until(`the last message of ${group}`, isDrained);
  }

  /** Ends the load, and returns what the checker finds. */
  async finish(name: string): Promise<string[]> {
    await this.resumed();
    const history = await this.#client.finish();
    const defaultPauseMs = longestPauseMs(this.#client.acknowledgements('default'));
    const promptPauseMs = longestPauseMs(this.#client.acknowledgements('prompt'));
    console.log(name, JSON.stringify({ ...figuresOf(history), defaultPauseMs, promptPauseMs }));
    return describeViolations(check(history));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#client[Symbol.asyncDispose]();
  }
}
