/** Topics and consumer groups, as the shared metadata sees them: settings by name, each as JSON. */
import {
  type SubscriptionGroupConfig,
  subscriptionGroupConfig,
  type TopicConfig,
  topicConfig,
} from '../../../protocol/bodies/mod.ts';
import { isDerivedTopic, isSystemGroup, isSystemTopic, PERMISSION } from '../../../protocol/mod.ts';
import { andThen } from '../../../runtime/mod.ts';
import type { SettingChanges } from '../../admin/feature.ts';
import { queuesOf } from '../../clients/progress.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import { newTopic } from '../../tables/topics/topic-config.ts';

/** An undefined value removes an attribute. */
export type Settings = ReadonlyMap<string, string | undefined>;

export interface Resource {
  has(name: string): boolean;
  /** False if it is missing, or has only what its first use has given it. */
  isConfigured(name: string): boolean;
  /** Creates or changes it. Throws a `Failure` if this broker refuses. */
  put(name: string, settings: Settings): void;
  remove(name: string, withOffsets: boolean): void | Promise<void>;
  /** Whether this group has stored a message in it since that time. */
  isUsedSince(name: string, timeMs: number): boolean | Promise<boolean>;
  /** Lets no consumer get the messages that were stored before that time. */
  hideUntil(name: string, timeMs: number): void | Promise<void>;
  /** Those that a group of this age may get when it joins the cluster. */
  listOffered(ageMs: number): IteratorObject<string>;
  findSettings(name: string): Settings | undefined;
}

export type Resources = Readonly<Record<'topic' | 'group', Resource>>;

type Parts = Kernel & { readonly changes: SettingChanges };
type Config = TopicConfig | SubscriptionGroupConfig;

interface Codec<T> {
  encode(value: T, style: 'standard'): Buffer;
  decode(bytes: Buffer): T;
}

const NO_SETTINGS = new Set([
  'attributes',
  'groupName',
  'hasKeyedSends',
  'topicName',
  'wantedReadQueueNums',
]);

export function resourcesOf(parts: Parts): Resources {
  return { topic: topicsOf(parts), group: groupsOf(parts) };
}

export function isUserTopic({ ownTopics }: Pick<Kernel, 'ownTopics'>, name: string): boolean {
  return !isDerivedTopic(name) && !isSystemTopic(name) && !ownTopics.includes(name);
}

/** The attributes may have the signs of a request. */
export function settingsOf<T extends Config>(codec: Codec<T>, config: T): Settings {
  const fields = Object.entries(fieldsOf(codec, config)).filter(([name]) => !NO_SETTINGS.has(name));
  // Removals come last, so that they win.
  const attributes = [...config.attributes]
    .sort(([one], [other]) => Number(one.startsWith('-')) - Number(other.startsWith('-')))
    .map(
      ([signed, value]) =>
        [signed.replace(/^[+-]?/, '+'), signed[0] === '-' ? undefined : value] as const,
    );
  return new Map([
    ...fields.map(([name, value]) => [name, JSON.stringify(value)] as const),
    ...attributes,
  ]);
}

/** The changes of a request, without those that `present` has already. */
export function attributeChanges(present: Config['attributes'] | undefined, settings: Settings) {
  const changes = [...settings]
    .filter(([name, value]) => name.startsWith('+') && present?.get(name.slice(1)) !== value)
    .map(
      ([name, value]) => [value === undefined ? `-${name.slice(1)}` : name, value ?? ''] as const,
    );
  return new Map(changes);
}

/**
 * A change for the whole cluster gives no write queues to a compacted copy that a move has closed, unless
 * it also opens the copy. Keys would return to it, and their sends would be refused.
 */
export function writeQueuesFor(
  topic: Topic | undefined,
  { perm, writeQueueNums }: Pick<TopicConfig, 'perm' | 'writeQueueNums'>,
): number {
  const hasLeft = topic?.isCompacted === true && topic.config.writeQueueNums === 0;
  return hasLeft && (perm & PERMISSION.write) === 0 ? 0 : writeQueueNums;
}

function topicsOf(parts: Parts): Resource {
  const { changes, clock, deletedTopics, registration, store, topics } = parts;
  const createdMs = new WeakMap<Topic, number>();
  // A topic that comes from the journal, as at a start, may be of any age.
  let isLeading = false;
  parts.role.whileMaster({
    start() {
      isLeading = true;
    },
    stop() {
      isLeading = false;
    },
  });
  topics.listen((changed) => {
    for (const topic of changed) {
      if (isLeading && !topic.isSaved) createdMs.getOrInsert(topic, clock.monotonicMs());
    }
  });
  const findAsked = (name: string): TopicConfig | undefined => {
    const config = topics.find(name)?.config;
    return (
      config && { ...config, readQueueNums: config.wantedReadQueueNums ?? config.readQueueNums }
    );
  };
  return {
    has: (name) => topics.find(name) !== undefined,
    isConfigured: (name) => topics.find(name) !== undefined,
    put(name, settings) {
      const present = findAsked(name);
      const { attributes, ...rest } = withFields(
        topicConfig,
        present ?? newTopic(name, 0),
        settings,
      );
      const writeQueueNums = writeQueuesFor(topics.find(name), rest);
      changes.putTopic({
        ...rest,
        writeQueueNums,
        changes: attributeChanges(attributes, settings),
      });
    },
    remove(name) {
      if (topics.find(name) === undefined) return;
      changes.deleteTopic(name);
      registration.reportDeleted([name]);
    },
    isUsedSince(name, timeMs) {
      const topic = topics.find(name);
      if (topic === undefined) return false;
      return andThen(
        store.whenLoaded(() => queuesOf(topic)),
        (queues) =>
          andThen(store.times.search(queues, timeMs, 'LOWER'), (offsets) =>
            queues.some(({ nextOffset }, at) => (offsets[at] ?? 0) < nextOffset),
          ),
      );
    },
    async hideUntil(name, timeMs) {
      const topic = topics.find(name);
      if (topic === undefined) return;
      const queues = await store.whenLoaded(() => queuesOf(topic));
      const offsets = await store.times.search(queues, timeMs, 'LOWER');
      const ends = queues.map(
        (it, at) => [it.queueId, Math.max(it.firstOffset, offsets[at] ?? 0)] as const,
      );
      const entry = { ends: new Map(ends), logOffset: store.appendedEnd, storeMs: timeMs };
      if (parts.role.isMaster && topics.find(name) === topic) deletedTopics.setEntry(name, entry);
    },
    listOffered: (ageMs) =>
      Iterator.from(topics.all())
        .filter((topic) => (createdMs.get(topic) ?? -Infinity) <= clock.monotonicMs() - ageMs)
        .filter((topic) => isUserTopic(parts, topic.name) && !staysInPlace(topic))
        .filter(({ config }) => config.hasKeyedSends !== true)
        .map(({ name }) => name),
    findSettings(name) {
      const config = findAsked(name);
      return config && settingsOf(topicConfig, config);
    },
  };
}

/** With more queues, the messages of one key would be in two of them. */
function staysInPlace({ config, isCompacted, isLite, mapping }: Topic): boolean {
  const isOrdered = config.order || config.attributes.get('message.type') === 'FIFO' || isLite;
  return isOrdered || isCompacted || mapping !== undefined;
}

function groupsOf({ changes, groups }: Parts): Resource {
  const defaults = settingsOf(subscriptionGroupConfig, subscriptionGroupConfig.fallback());
  return {
    has: (name) => groups.peek(name) !== undefined,
    isConfigured(name) {
      const config = groups.peek(name);
      const settings = config ? [...settingsOf(subscriptionGroupConfig, config)] : [];
      return settings.some(([setting, value]) => defaults.get(setting) !== value);
    },
    put(groupName, settings) {
      const present = groups.peek(groupName) ?? {
        ...subscriptionGroupConfig.fallback(),
        groupName,
      };
      const attributes = attributeChanges(present.attributes, settings);
      const config = withFields(subscriptionGroupConfig, present, settings);
      changes.putGroups([{ ...config, attributes }], true);
    },
    remove: (name, withOffsets) => changes.deleteGroup(name, withOffsets),
    isUsedSince: () => false,
    hideUntil: () => undefined,
    listOffered: () => Iterator.from(groups.names()).filter((name) => !isSystemGroup(name)),
    findSettings(name) {
      const config = groups.peek(name);
      return config && settingsOf(subscriptionGroupConfig, config);
    },
  };
}

function fieldsOf<T>(codec: Codec<T>, config: T): object {
  return JSON.parse(codec.encode(config, 'standard').toString()) as object;
}

/** The attributes stay as they are. */
function withFields<T>(codec: Codec<T>, config: T, settings: Settings): T {
  const changed = [...settings]
    .filter(([name]) => !name.startsWith('+') && !NO_SETTINGS.has(name))
    .map(([name, value = 'null']) => [name, JSON.parse(value) as unknown]);
  const fields = { ...fieldsOf(codec, config), ...(Object.fromEntries(changed) as object) };
  return codec.decode(Buffer.from(JSON.stringify(fields)));
}
