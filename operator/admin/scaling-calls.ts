/** The part of `ClusterAccess` that fills a new broker group, and drains an old one. */
import type { BrokerInspector, DirectAdmin, UserAdmin } from '../../client/mod.ts';
import { ask, change, changeMany } from './call-results.ts';
import type { ClusterAccess } from './cluster-access.ts';
import { readContents, readInventory, withDeletedGroups, withUnpulled } from './contents.ts';
import { alignUsers, leftoverUsers, removeTopicsAndGroups } from './leftovers.ts';
import { userTopics } from './metadata-calls.ts';
import { copyGroups, copyTopics } from './metadata-copy.ts';
import { copyReaders } from './reader-copy.ts';

interface Clients {
  readonly admin: DirectAdmin;
  readonly inspector: BrokerInspector;
  readonly users: UserAdmin;
  /** Whether they have credentials. */
  readonly signs: boolean;
}

export function scalingCalls({ admin, inspector, users, signs }: Clients) {
  return {
    contents: (address, signal) =>
      ask(signal, async () => {
        const stored = await readContents(admin, address, undefined, signal);
        const contents = await withDeletedGroups(admin, address, stored, signal);
        return withUnpulled(inspector, address, contents, signal);
      }),
    inventory: (address, signal) => ask(signal, () => readInventory(admin, address, signal)),
    copyReaders: (route, signal) => {
      const asking = { admin, inspector, signal };
      return change(signal, () => copyReaders(asking, route));
    },
    leftoverUsers: (groups, signal) => ask(signal, () => leftoverUsers(users, groups, signal)),
    removeLeftovers: (leftovers, signal) =>
      change(signal, async () => {
        await removeTopicsAndGroups(admin, leftovers, signal);
        await alignUsers(users, leftovers, signal);
      }),
    copyMetadata: (
      { from, to, exceptTopics = [], onlyAdds = false, isReturning = false },
      signal,
    ) =>
      changeMany(signal, async () => {
        // Among groups that share users, a copy would count as a change, and reach them all.
        const needsUsers = signs && !(await users.sharesUsers(from, to));
        if (needsUsers) await users.copyUsers(from, to, signal, onlyAdds || isReturning);
        // Groups first: consumers rebalance as soon as there is a route to the new topic.
        const groups = await copyGroups(admin, { from, to, onlyAdds }, signal);
        const topics = await userTopics(admin, from, signal);
        const chosen = topics.filter(({ topic }) => !exceptTopics.includes(topic));
        const copied = await copyTopics(admin, { to, onlyAdds, topics: chosen }, signal);
        return { groups, topics: copied };
      }),
  } satisfies Partial<ClusterAccess>;
}
