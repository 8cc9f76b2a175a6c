/** A tenant in a simulated cluster. Its name is its prefix, and the name of its user. */
import { clusterUseOf, type TenantLimit } from '../../protocol/bodies/mod.ts';
import { brokerRequests, type Command, type Credentials } from '../../protocol/mod.ts';
import type { ClosedCluster } from '../fakes/closed-cluster.ts';
import type { Decisions } from './places.ts';
import { encodeRemoting, ownRequest, remotingTemplate } from './requests.ts';
import { type Resources, resourcesOf } from './resources.ts';

export type Limits = Partial<Record<TenantLimit, number>>;

/** The names in a request, other values for members of its parts, and its server. */
export type Changes = Partial<Resources> &
  Partial<Record<'header' | 'body' | 'properties' | 'attributes', Decisions>> & { at?: string };

export class LimitedTenant {
  readonly name: string;
  user: Credentials;
  text = 'x'.repeat(1000);
  readonly #cluster: ClosedCluster;

  constructor(cluster: ClosedCluster, name = 'alpha') {
    this.#cluster = cluster;
    this.name = name;
    this.user = { accessKey: name, secretKey: `${name}-password` };
  }

  async create(limits: Limits = {}): Promise<this> {
    await this.limit(limits);
    await using users = this.#cluster.users;
    const settings = { password: `${this.name}-password`, tenant: this.name, isTenantAdmin: true };
    await users.createUser(this.#cluster.master, this.name, settings);
    return this;
  }

  async limit(limits: Limits): Promise<void> {
    await using users = this.#cluster.users;
    const change = { prefixes: [this.name], limits: new Map(Object.entries(limits)) };
    await users.putTenant(this.#cluster.master, this.name, change);
  }

  /** After the next count. */
  async use(...otherMasters: string[]): Promise<Record<TenantLimit, number>> {
    await this.#cluster.sleep(1200);
    await using users = this.#cluster.users;
    const masters = [this.#cluster.master, ...otherMasters];
    const use = clusterUseOf(await Promise.all(masters.map((one) => users.tenantUse(one))));
    return use.get(this.name) as Record<TenantLimit, number>;
  }

  ask(name: keyof typeof brokerRequests, changes: Changes = {}): Promise<Command> {
    const row = brokerRequests[name];
    const own = { ...resourcesOf(this.name, 'main', 0), ...changes };
    const parts = Object.entries(ownRequest(remotingTemplate(name, row), own)).map(
      ([part, values]) =>
        [part, { ...(values as Decisions), ...changes[part as 'header'] }] as const,
    );
    const request = encodeRemoting(row, Object.fromEntries(parts), this.text, {});
    return this.#cluster.call(this.user, request, changes.at);
  }

  async require(...request: Parameters<LimitedTenant['ask']>): Promise<Command> {
    const answer = await this.ask(...request);
    if (answer.code === 0) return answer;
    throw new Error(answer.remark);
  }

  send(changes: Changes = {}): Promise<Command> {
    return this.require('SEND_MESSAGE_V2', { header: { defaultTopic: 'TBW102' }, ...changes });
  }

  setTopic(topic: string, queues = 1, changes: Changes = {}): Promise<Command> {
    const header = { readQueueNums: queues, writeQueueNums: queues };
    return this.require('UPDATE_AND_CREATE_TOPIC', { topic, header, ...changes });
  }
}

/** How many attempts succeed before a limit refuses one. */
export async function countAccepted(
  refusal: string,
  attempt: (index: number) => Promise<unknown>,
): Promise<number> {
  for (let index = 0; index < 5000; index++) {
    try {
      await attempt(index);
    } catch (error) {
      if (String(error).includes(refusal)) return index;
      throw error;
    }
  }
  return Infinity;
}
