/** Asks the other brokers of the group about their logs and disks. */
import { kvTable } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { RemoteRefusal, type RemotingClient } from '../../remoting/mod.ts';
import { type Address, NetworkError, SampledWarning, sleep } from '../../runtime/mod.ts';
import type { LinkParts } from './link.ts';

/** In the runtime info of a replica that cannot follow without a snapshot, and so cannot be fed. */
export const NEEDS_SNAPSHOT = 'needsSnapshot';
/** Also there: the id of a broker, while a name server knows it. */
export const LISTED_ID = 'listedBrokerId';
const ASK_MS = 200;
const WAITING =
  'This broker lacks its first log files or metadata, and waits for another to take over: start these brokers. To give up what only they have, give them empty stores';

/** Where the other brokers serve clients; undefined if that is not known now. */
export type Others = readonly { readonly address: string; readonly isDead?: boolean }[] | undefined;

interface Group extends Pick<LinkParts, 'runtime' | 'store'> {
  readonly client: RemotingClient;
  readonly findOthers: () => Promise<Others>;
}

/** Undefined without an answer. RocketMQ and all versions of Gantry know the request. */
export async function askForFacts(client: RemotingClient, broker: Address | string) {
  const answer = client.request(broker, brokerRequests.GET_BROKER_RUNTIME_INFO, { header: {} });
  return await answer.then(({ body }) => kvTable.decode(body).table, withoutAnswer);
}

/** For a broker that only feeds its replicas (`core.ts`). It also resolves when the feeding ends. */
export async function whenNoneHasMore(group: Group, isFeeding: () => boolean): Promise<void> {
  const warning = new SampledWarning(group.runtime, WAITING);
  for (; isFeeding(); await sleep(group.runtime.clock, ASK_MS)) {
    const others = await group.findOthers();
    const answers = (others ?? []).map(async ({ address }) => {
      const facts = await askForFacts(group.client, address);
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

/** Returns `error` if it is a refusal or a network error; otherwise throws it. */
export function requireExpected(error: unknown): Error {
  if (error instanceof RemoteRefusal || error instanceof NetworkError) return error;
  throw error;
}

export const withoutAnswer = (error: unknown): undefined => void requireExpected(error);
