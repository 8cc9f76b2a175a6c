/** Finds out whether a broker that only feeds its replicas (`core.ts`) has a successor to wait for. */
import { RemoteRefusal, type RemotingClient } from '../../remoting/mod.ts';
import { NetworkError, SampledWarning, sleep } from '../../runtime/mod.ts';
import type { FindOthers } from './elections.ts';
import type { LinkParts } from './link.ts';
import { askForFacts } from './log-comparison.ts';

/** In the runtime info of a replica that cannot follow without a snapshot, and so cannot be fed. */
export const NEEDS_SNAPSHOT = 'needsSnapshot';
const ASK_MS = 200;
const WAITING =
  'This broker lacks its first log files or metadata, and waits for another to take over: start these brokers. To give up what only they have, give them empty stores';

interface Group extends Pick<LinkParts, 'runtime' | 'store'> {
  readonly follower: { readonly client: RemotingClient };
  readonly elections: { readonly findOthers?: FindOthers };
}

/** Resolves when all other brokers have answered and none has more, or the feeding ends. */
export async function whenNoneHasMore(group: Group, isFeeding: () => boolean): Promise<void> {
  const warning = new SampledWarning(group.runtime, WAITING);
  for (; isFeeding(); await sleep(group.runtime.clock, ASK_MS)) {
    const others = await group.elections.findOthers?.().catch(asUnknown);
    const answers = (others ?? []).map(async ({ address }) => {
      const facts = await askForFacts(group.follower.client, address).catch(asUnknown);
      return facts === undefined || hasMore(facts, group.store.minOffset) ? [address] : [];
    });
    const awaited = (await Promise.all(answers)).flat();
    if (others !== undefined && awaited.length === 0) return;
    warning.raise({ brokers: awaited.join() || 'all' });
  }
}

function hasMore(facts: ReadonlyMap<string, string>, ownStart: number): boolean {
  const start = Number(facts.get('commitLogMinOffset'));
  const hasRecords = Number(facts.get('commitLogMaxOffset')) > Math.max(0, start);
  return hasRecords && (start < ownStart || !facts.has(NEEDS_SNAPSHOT));
}

function asUnknown(error: unknown): undefined {
  if (!(error instanceof NetworkError || error instanceof RemoteRefusal)) throw error;
}
