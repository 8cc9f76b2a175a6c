/**
 * Opens a queue for writing only after the topic's known consumer groups have an offset in it. A closed
 * queue differs from the spec, so the next reconcile retries if copying the offsets has failed.
 *
 * A broker group that does not answer is skipped, so that the topic can still move to other brokers. The
 * status names it in `awaitedGroups`, and its readers are copied when it returns.
 */
import type { Found, TopicSettings } from '../../admin/mod.ts';
import type { Context } from '../../kube/mod.ts';
import { isExpectedBroker } from '../core/act.ts';
import type { EntityKind } from '../core/kind.ts';
import type { Seen } from '../core/observe.ts';
import { WRITE } from './leaving.ts';
import { isManaging, type LiveTopic, listedGroups } from './observe.ts';

export class Readers {
  readonly #seen: Seen<TopicSettings>;
  /** The broker groups that have the topic, or had it when they last answered. */
  readonly #holders: Seen<TopicSettings>['cluster']['groups'];
  readonly #before: readonly string[];
  readonly #awaited: Set<string>;

  constructor(object: LiveTopic, seen: Seen<TopicSettings>) {
    const names = new Set([
      ...listedGroups(object),
      ...seen.observed.brokers.flatMap(({ found, group }) =>
        typeof found === 'object' ? group : [],
      ),
    ]);
    this.#seen = seen;
    this.#holders = seen.cluster.groups.filter(({ group }) => names.has(group));
    this.#before = object.status?.awaitedGroups ?? [];
    this.#awaited = new Set(this.#before);
  }

  get awaited(): string[] {
    return [...this.#awaited].toSorted();
  }

  readonly put: EntityKind<TopicSettings>['put'] = async (access, asked, settings) => {
    const { address: to, name, signal } = asked;
    const { brokers } = this.#seen.observed;
    const writeQueues = openQueues(brokers.find(({ address }) => address === to)?.found);
    const holders = openQueues(settings) > writeQueues ? this.#holders : [];
    const found = await Promise.all(
      holders.map(async ({ address, group }) => {
        const answer = address && (await access.findTopic(address, name, signal));
        if (answer === undefined) this.#awaited.add(group);
        return typeof answer === 'object' ? address : undefined;
      }),
    );
    const sources = found.filter((address) => address !== undefined);
    if (sources.length === 0) return access.putTopic(to, settings, signal);
    const held = writeQueues > 0 ? { writeQueues } : { perm: settings.perm & ~WRITE };
    let answer = await access.putTopic(to, { ...settings, ...held }, signal);
    for (const from of sources) {
      if (answer === 'done') answer = await access.copyReaders({ from, to, topic: name }, signal);
    }
    return answer === 'done' ? access.putTopic(to, settings, signal) : answer;
  };

  /** Repeats the copy for the awaited groups. One that has left the cluster is no longer awaited. */
  async copyFromReturned(topic: string, context: Context): Promise<void> {
    // An empty list of groups means that the cluster's state is unknown.
    if (!isManaging(this.#seen) || this.#seen.cluster.groups.length === 0) return;
    for (const name of this.#before) {
      const holder = this.#holders.find(({ group }) => group === name);
      const isDone =
        holder === undefined || (await this.#copyToAll(holder.address, topic, context));
      if (isDone) this.#awaited.delete(name);
    }
  }

  async #copyToAll(from: string | undefined, topic: string, context: Context): Promise<boolean> {
    const { access, signal } = context;
    const { cluster, observed } = this.#seen;
    if (from === undefined || (await access.findTopic(from, topic, signal)) === undefined) {
      return false;
    }
    let isDone = true;
    for (const { address, group } of observed.brokers.filter((it) => it.address !== from)) {
      const isThere =
        address !== undefined && (await isExpectedBroker({ cluster, context }, { group, address }));
      const answer = isThere && (await access.copyReaders({ from, to: address, topic }, signal));
      isDone &&= answer === 'done';
    }
    return isDone;
  }
}

function openQueues(found: Found<TopicSettings>): number {
  return typeof found === 'object' && (found.perm & WRITE) !== 0 ? found.writeQueues : 0;
}
