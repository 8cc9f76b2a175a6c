/** Changes of the lite topics that a client consumes. */

import type { ServerConnection } from '../../../network/remoting/mod.ts';
import {
  groupAttribute,
  type LiteSubscription,
  liteSubscriptions,
  type OffsetOption,
} from '../../../protocol/bodies/mod.ts';
import {
  clientRequests,
  Failure,
  findLiteTopicProblem,
  liteQueueOf,
} from '../../../protocol/mod.ts';
import type { LightQueue } from '../../../store/mod.ts';
import { MEMORY_PER_NAME } from '../../send/light-routing.ts';
import { findOffsetByTime } from './light/reading.ts';
import type { LiteConsumers } from './lite-consumers.ts';
import { LiteClient, type LiteGroup } from './lite-group.ts';

const CLIENT_ID_LENGTH_MAX = 255;
const CLIENTS_MAX = 100_000;
const EVICTED_MAX = 2048;
const POLICY = { beginning: 1, end: 2 } as const;

type FoundOffsets = Awaited<ReturnType<typeof findOffsets>>;

interface Member {
  readonly group: LiteGroup;
  readonly client: LiteClient;
}

/** Applies the changes. If they set offsets, resolves only when those offsets are safe. */
export function changeSubscriptions(
  lite: LiteConsumers,
  body: Buffer,
  connection: ServerConnection,
) {
  const changes = body.length === 0 ? [] : liteSubscriptions.decode(body).subscriptionSet;
  if (changes.length === 0) {
    throw new Failure('IllegalOperation', 'Cannot change lite subscriptions: the list is empty');
  }
  const apply = (found?: FoundOffsets) => applyChanges(lite, changes, connection, found);
  return changes.some(beginsAtTime) ? findOffsets(lite, changes).then(apply) : apply();
}

function beginsAtTime({ action, offsetOption }: LiteSubscription): boolean {
  return action === 'PARTIAL_ADD' && offsetOption?.type === 'TIMESTAMP';
}

/** Looks up the start offsets first, because a lookup may wait for the disk or tiered storage. */
async function findOffsets({ parts }: LiteConsumers, changes: readonly LiteSubscription[]) {
  const found = new Map<LiteSubscription, Map<string, OffsetOption>>();
  for (const change of changes.filter(beginsAtTime)) {
    const options = new Map<string, OffsetOption>();
    const timeMs = change.offsetOption?.value ?? 0;
    for (const liteTopic of change.liteTopicSet) {
      const value = await findOffsetByTime(
        parts,
        liteQueueOf(change.topic, liteTopic),
        timeMs,
        'LOWER',
      );
      options.set(liteTopic, { type: 'OFFSET', value });
    }
    found.set(change, options);
  }
  return found;
}

function applyChanges(
  lite: LiteConsumers,
  changes: readonly LiteSubscription[],
  connection: ServerConnection,
  found: FoundOffsets | undefined,
) {
  if (!lite.parts.role.isMaster) lite.journal.requireWritable();
  for (const change of changes) {
    const { action, clientId, group, topic } = change;
    if ([clientId, group, topic].some((name) => name.trim() === '')) continue;
    if (action.endsWith('ADD')) add(lite, change, connection, found?.get(change));
    else remove(lite, change);
  }
  return lite.journal.hasUnsaved ? lite.journal.whenSafe({}) : {};
}

function add(
  lite: LiteConsumers,
  change: LiteSubscription,
  connection: ServerConnection,
  options: ReadonlyMap<string, OffsetOption> | undefined,
): void {
  const { action, clientId, liteTopicSet, offsetOption, topic } = change;
  const settings = requireConsuming(lite, change.group);
  const isWildcard = groupAttribute(settings, 'lite.sub.wildcard');
  if (isWildcard && action === 'PARTIAL_ADD') {
    throw new Failure(
      'IllegalOperation',
      `Cannot subscribe to single lite topics: group ${change.group} has lite.sub.wildcard, so it gets all`,
    );
  }
  // Ignore a change for the wrong parent topic. The client learns why when its pops are refused.
  if (groupAttribute(settings, 'lite.bind.topic') !== topic) return;
  const liteTopics = new Set(isWildcard ? [] : liteTopicSet);
  requireAcceptable(lite, change, liteTopics);
  if (offsetOption !== undefined) lite.journal.requireWritable();
  const member = lite.join(change.group, topic, clientId, connection);
  if (action === 'COMPLETE_ADD') return replaceAll(lite, member, liteTopics);
  for (const one of liteTopics) addOne(lite, member, one, options?.get(one) ?? offsetOption);
}

function requireConsuming({ parts }: LiteConsumers, group: string) {
  const settings = parts.groups.find(group);
  if (settings?.consumeEnable === true) return settings;
  const reason = settings === undefined ? 'does not exist' : 'may not consume';
  throw new Failure('IllegalOperation', `Cannot subscribe: group ${group} ${reason}`);
}

function requireAcceptable(
  lite: LiteConsumers,
  { action, clientId, group: name }: LiteSubscription,
  liteTopics: ReadonlySet<string>,
): void {
  const { config, memoryBytes } = lite.parts;
  for (const liteTopic of liteTopics) {
    const problem = findLiteTopicProblem(liteTopic);
    if (problem === undefined) continue;
    throw new Failure(
      'InvalidParameter',
      `Cannot subscribe to "${liteTopic.slice(0, 40)}": ${problem}`,
    );
  }
  if (clientId.length > CLIENT_ID_LENGTH_MAX) {
    const limit = `limit is ${CLIENT_ID_LENGTH_MAX}`;
    throw new Failure('InvalidParameter', `clientId has ${clientId.length} characters, ${limit}`);
  }
  const client = lite.find(name)?.clients.get(clientId);
  const replaced = action === 'COMPLETE_ADD' ? (client?.topics.size ?? 0) : 0;
  const total = lite.subscriptions + liteTopics.size - replaced;
  const limit = Math.min(
    config.maxLiteSubscriptionCount,
    Math.floor(memoryBytes / MEMORY_PER_NAME),
  );
  if (total > limit && liteTopics.size > replaced) {
    throw new Failure(
      'LiteSubscriptionsExceeded',
      `Cannot subscribe: the broker would have ${total} lite subscriptions, limit is ${limit} (maxLiteSubscriptionCount, or its memory)`,
    );
  }
  if (liteTopics.size > replaced) {
    const entries = () => Array.from(lite.groups, (one) => [one.name, one.subscriptions] as const);
    lite.parts.requireShare(name, {
      noun: 'lite subscriptions',
      size: total,
      sizeMax: limit,
      entries,
    });
  }
  if (client === undefined) requireRoomForClient(lite, name);
}

function requireRoomForClient(lite: LiteConsumers, group: string): void {
  const size = lite.clients;
  const entries = () => Array.from(lite.groups, (one) => [one.name, one.clients.size] as const);
  lite.parts.requireShare(group, { noun: 'lite consumers', size, sizeMax: CLIENTS_MAX, entries });
  if (size >= CLIENTS_MAX) {
    throw new Failure(
      'LiteSubscriptionsExceeded',
      `Cannot subscribe: the broker has ${CLIENTS_MAX} lite consumers, which is the limit`,
    );
  }
}

function addOne(
  lite: LiteConsumers,
  member: Member,
  liteTopic: string,
  option?: OffsetOption,
): void {
  const { client, group } = member;
  const settings = lite.parts.groups.peek(group.name);
  const isExclusive = groupAttribute(settings, 'lite.sub.model') === 'Exclusive';
  client.evicted.delete(liteTopic);
  for (const other of isExclusive ? group.subscribersOf(liteTopic) : []) {
    if (other === client || !(other instanceof LiteClient)) continue;
    group.unsubscribe(other, liteTopic);
    // `evicted` is cleaned up by the client's next full list of subscriptions, within 30 seconds.
    if (other.evicted.size < EVICTED_MAX) other.evicted.add(liteTopic);
    notifyEvicted({ group, client: other }, liteTopic);
    if (groupAttribute(settings, 'lite.sub.reset.offset.exclusive')) {
      setOffset(lite, group, liteTopic, () => 0);
    }
  }
  if (option !== undefined) {
    setOffset(lite, group, liteTopic, (queue) => offsetBy(lite, queue, group, option));
  }
  group.subscribe(client, liteTopic);
  lite.offerIfUnread(group, liteTopic);
}

/** Replaces a client's subscriptions. Skips `evicted` topics, which an old list may still name. */
function replaceAll(lite: LiteConsumers, member: Member, liteTopics: ReadonlySet<string>): void {
  const { client, group } = member;
  for (const liteTopic of client.evicted) {
    if (liteTopics.has(liteTopic)) notifyEvicted(member, liteTopic);
    else client.evicted.delete(liteTopic);
  }
  client.isComplete = true;
  const kept = new Set<number>();
  for (const liteTopic of liteTopics) {
    if (client.evicted.has(liteTopic)) continue;
    const before = client.topics.size;
    kept.add(group.subscribe(client, liteTopic));
    if (client.topics.size > before) lite.offerIfUnread(group, liteTopic);
  }
  if (client.topics.size === kept.size) return;
  for (const number of client.topics) {
    if (!kept.has(number)) group.unsubscribe(client, group.nameOf(number));
  }
}

function remove(lite: LiteConsumers, change: LiteSubscription): void {
  const group = lite.find(change.group);
  const client = group?.clients.get(change.clientId);
  if (group?.parent !== change.topic || client === undefined) return;
  if (change.action === 'COMPLETE_REMOVE') {
    lite.leave(group, client);
    return;
  }
  const settings = lite.parts.groups.peek(group.name);
  const resets = groupAttribute(settings, 'lite.sub.reset.offset.unsubscribe');
  for (const liteTopic of change.liteTopicSet) {
    if (group.unsubscribe(client, liteTopic) && resets) setOffset(lite, group, liteTopic, () => 0);
  }
}

/** A lite topic without messages needs no offset: it is read from its beginning. */
function setOffset(
  lite: LiteConsumers,
  group: LiteGroup,
  liteTopic: string,
  offsetIn: (queue: LightQueue) => number | undefined,
): void {
  const { journal, order, parts } = lite;
  // The offset may stay as it is here, and yet go back on another broker group.
  order.restart({ parent: group.parent, liteTopic, group: group.name });
  const queue = parts.store.light.find(group.prefix + liteTopic);
  const offset = queue && offsetIn(queue);
  if (queue === undefined || offset === undefined) return;
  if (offset === journal.offsetOf(queue, group.name)) return;
  journal.commit(queue.name, group.name, Math.max(0, offset));
  lite.restart(queue.name, group.name);
}

/** The new offset that the option asks for; undefined if the offset does not change. */
function offsetBy(
  { journal }: LiteConsumers,
  queue: LightQueue,
  group: LiteGroup,
  { type, value }: OffsetOption,
): number | undefined {
  if (type === 'OFFSET') return value;
  // As in RocketMQ, `TAIL_N` counts back from the group's offset. A new group counts from the end.
  if (type === 'TAIL_N') return (journal.offsetOf(queue, group.name) ?? queue.maxOffset) - value;
  if (value === POLICY.beginning) return 0;
  return value === POLICY.end ? queue.maxOffset : undefined;
}

function notifyEvicted({ client, group }: Member, liteTopic: string): void {
  const { code } = clientRequests.NOTIFY_UNSUBSCRIBE_LITE;
  const fields = { liteTopic, consumerGroup: group.name, clientId: client.id };
  if (!client.connection.closed) client.connection.notify({ code, fields });
}
