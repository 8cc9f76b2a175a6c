/** A new topic, a consumer group of the same name, and the clients that one driver has for them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { vi } from 'vitest';
import { createTopic, pull } from '../java/pending.ts';
import { isSearch } from '../levels/level.ts';
import { Wire } from '../processes/wire.ts';
import type { Delivery, Driver } from './driver.ts';

const GET_ROUTE = 105;
const UPDATE_GROUP = 200;
/** The shortest invisible time that a proxy accepts by default. */
export const INVISIBLE_SECONDS = 10;
export const POLLING = { timeout: isSearch ? 400_000 : 150_000, interval: 100 };

export interface TopicPlan {
  readonly type: 'NORMAL' | 'FIFO' | 'DELAY' | 'TRANSACTION' | 'PRIORITY' | 'LITE';
  /** Settings of the consumer group, by RocketMQ's names. */
  readonly group?: object;
}

export interface Servers {
  readonly nameServer: string;
  readonly broker: string;
}

interface SendOptions {
  readonly tag?: string;
  readonly group?: string;
  /** Seconds since 1970: the libraries for Python and Rust are not more precise. */
  readonly due?: number;
}

let topicCount = 0;

export class Topic {
  readonly name: string;
  readonly got: readonly Delivery[];
  readonly checked: readonly Delivery[];
  readonly #driver: Driver;
  readonly #servers: Servers;

  private constructor(driver: Driver, servers: Servers, name: string) {
    this.name = name;
    this.got = driver.events('got', name);
    this.checked = driver.events('checked', name);
    this.#driver = driver;
    this.#servers = servers;
  }

  static async create(
    driver: Driver,
    servers: Servers,
    { type, group }: TopicPlan,
  ): Promise<Topic> {
    const name = `${driver.language}-${type}-${topicCount++}`;
    using broker = await Wire.connect(servers.broker);
    using names = await Wire.connect(servers.nameServer);
    await createTopic(broker, name, `+message.type=${type}`, 4);
    const settings = {
      groupName: name,
      consumeMessageOrderly: type === 'FIFO' || type === 'LITE',
      ...(type === 'LITE' && { attributes: { '+lite.bind.topic': name } }),
      ...group,
    };
    await broker.success({
      code: UPDATE_GROUP,
      fields: {},
      body: Buffer.from(JSON.stringify(settings)),
    });
    await vi.waitFor(() => names.success({ code: GET_ROUTE, fields: { topic: name } }), POLLING);
    return new Topic(driver, servers, name);
  }

  /** The bodies received so far, in the order of their first delivery. */
  get bodies(): string[] {
    return [...new Set(this.got.map(({ body }) => body))];
  }

  deliveries(body: string): Delivery[] {
    return this.got.filter((delivery) => delivery.body === body);
  }

  attempts(body: string): number[] {
    return this.deliveries(body).map(({ attempt }) => attempt);
  }

  run(command: string, ...words: (string | number)[]): Promise<string[]> {
    return this.#driver.run(command, this.name, ...words);
  }

  /** Starts a client. On a busy machine the first start can exceed the library's time limit. */
  async start(kind: string, ...words: (string | number)[]): Promise<void> {
    const start = () => this.run(kind, ...words);
    await start().catch(start).catch(start);
  }

  async send(body: string, { tag = 'red', group = '-', due }: SendOptions = {}) {
    const [id = '', recallHandle = ''] = await this.run('send', body, tag, group, due ?? '-');
    return { id, recallHandle };
  }

  /** One call of the simple consumer. It acknowledges nothing. */
  async receive(invisibleSeconds = INVISIBLE_SECONDS): Promise<Delivery[]> {
    const before = this.got.length;
    await this.run('receive', invisibleSeconds);
    return this.got.slice(before);
  }

  /** Receives and acknowledges until all these bodies have arrived. */
  consume(...bodies: string[]): Promise<void> {
    return this.until(
      () => this.has(...bodies),
      async () => {
        for (const { body } of await this.receive(30)) await this.run('ack', body);
      },
    );
  }

  has(...bodies: string[]): boolean {
    return this.missing(bodies).length === 0;
  }

  missing(bodies: readonly string[]): string[] {
    const arrived = new Set(this.bodies);
    return bodies.filter((body) => !arrived.has(body));
  }

  /** Repeats `step` until the condition holds. */
  async until(
    isDone: () => boolean | Promise<boolean>,
    step: () => Promise<unknown> = () => sleep(POLLING.interval),
  ): Promise<void> {
    for (const deadline = performance.now() + POLLING.timeout; !(await isDone()); await step()) {
      this.#driver.requireRunning();
      if (performance.now() < deadline) continue;
      const last = this.got
        .slice(-10)
        .map(({ body, attempt }) => `${body.slice(0, 20)}#${attempt}`);
      throw new Error(
        `${this.name} never reached ${String(isDone)}; last deliveries: ${last.join(' ')}`,
      );
    }
  }

  /** The bodies in the group's dead letter topic, read from the broker. */
  async deadLetters(): Promise<string[]> {
    using broker = await Wire.connect(this.#servers.broker);
    return (await pull(broker, `%DLQ%${this.name}`)).map(({ body }) =>
      Buffer.from(body).toString(),
    );
  }
}
