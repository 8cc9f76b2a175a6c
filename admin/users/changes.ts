/**
 * Changes users on every master, and names the broker groups that were not reached. Gantry's brokers
 * also copy changes from each other, but RocketMQ's do not, and only an answer shows that a group has it.
 */
import { AdminError } from '../admin-error.ts';
import type { Masters } from '../brokers/masters.ts';
import type { BrokerProcess } from '../brokers/selection.ts';

/**
 * Calls `change` for each of `chosen`; the other masters do not need it. Throws `GroupsMissing` if the
 * change is made, but not in all groups.
 */
export async function changeUsers(
  masters: Masters,
  change: (address: string) => Promise<void>,
  chosen: readonly BrokerProcess[] = masters.all,
): Promise<void> {
  const failures = new Map<string, Error>();
  await Promise.all(
    chosen.map(({ address, brokerName }) =>
      change(address).catch((error: Error) => void failures.set(brokerName, error)),
    ),
  );
  const [first] = failures.values();
  if (first !== undefined && failures.size === chosen.length) throw first;
  await requireAllGroups(masters, failures);
}

/** Throws `GroupsMissing` if a group of these clusters has no master, or is among the `failures`. */
export async function requireAllGroups(
  masters: Masters,
  failures: ReadonlyMap<string, Error> = new Map(),
): Promise<void> {
  const reached = masters.all.filter(({ brokerName }) => !failures.has(brokerName));
  const { brokers } = await masters.admin.clusterInfo();
  const routed = [...brokers.values()]
    .filter(({ cluster }) => masters.all.some((master) => master.cluster === cluster))
    .map(({ brokerName }) => brokerName);
  const known = await Promise.all(
    reached.map(({ address }) => masters.users.brokerGroups(address)),
  );
  const having = reached.map(({ brokerName }) => brokerName);
  const all = new Set([...failures.keys(), ...routed, ...known.flat()]);
  const names = [...all].filter((name) => !having.includes(name)).sort();
  if (names.length === 0) return;
  const missing = names.map((name) => `${name} (${failures.get(name)?.message ?? 'no master'})`);
  const message = `The change is made on ${having.join(', ')}, but is missing on ${missing.join(', ')}`;
  throw new AdminError('GroupsMissing', message, { names });
}

/** Changes of users no longer wait for this group. If it comes back, they do again. */
export async function forgetBrokerGroup(masters: Masters, group: string): Promise<void> {
  const { brokers } = await masters.admin.clusterInfo();
  const known = await masters.askAll(({ address }) => masters.users.brokerGroups(address));
  const absent = [...new Set(known.flat())].filter((name) => !brokers.has(name));
  if (!absent.includes(group)) {
    const expected = `expected a broker group that is down (${absent.join(', ') || 'there is none'})`;
    throw new AdminError('NotFound', `Cannot forget "${group}": ${expected}`);
  }
  const knowing = masters.all.filter((_master, at) => known[at]?.includes(group));
  await Promise.all(knowing.map(({ address }) => masters.users.forgetBrokerGroup(address, group)));
}
