/** Opens the tables of the metadata files, and the topics that hold messages for later delivery. */

import { ConfiguredUsers, ConnectionQuota } from '../../access/mod.ts';
import { isSystemGroup } from '../../protocol/mod.ts';
import type { NoteRefusal } from '../../remoting/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import { QueueLocks } from '../clients/queue-locks.ts';
import { RequestModes } from '../clients/request-modes.ts';
import { SubscriptionGroups } from '../clients/subscription-groups.ts';
import { type BrokerConfig, hasElections } from '../config.ts';
import { DelayProgress } from '../delays/delay-progress.ts';
import { DelayTopic } from '../delays/delay-topic.ts';
import { KeyFile } from '../keys/key-file.ts';
import { PasswordKeys } from '../keys/password-keys.ts';
import { Accounts } from '../limits/accounts.ts';
import { DiskShares } from '../limits/disk-shares.ts';
import { TenantRates } from '../limits/rates.ts';
import { SendLimits } from '../limits/send-limits.ts';
import { shareLimit } from '../limits/shared-tables.ts';
import { TableLimits } from '../limits/table-limits.ts';
import { HeapGuard } from '../metadata/heap-guard.ts';
import { Metadata } from '../metadata/metadata.ts';
import { queueLimit, tableLimit } from '../metadata/table-limit.ts';
import { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import { OffsetLimit } from '../offsets/offset-limit.ts';
import { delayLevelsOf } from '../options/delay-levels.ts';
import { OrderTable } from '../pop/order-table.ts';
import { RetryOwners } from '../pop/retry-owners.ts';
import { Losses } from '../retention/losses.ts';
import { QueueMappings } from '../static-topics/queue-mappings.ts';
import { TierCatalog } from '../tier/catalog.ts';
import { TimerCounts } from '../timers/timer-counts.ts';
import { TimerTopic } from '../timers/timer-topic.ts';
import { predefinedTopics } from '../topics/predefined.ts';
import { restoreTopics } from '../topics/restore-topics.ts';
import { Topics } from '../topics/topics.ts';
import { warnOfJavaUsers } from '../users/java-users.ts';
import { RateQuotas } from '../users/rate-quotas.ts';
import { StoredPasswords } from '../users/stored-passwords.ts';
import { Users } from '../users/users.ts';

interface TablesParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly noteRefusal: NoteRefusal;
  readonly schedule: () => void;
}

export function openTables({ runtime, config, store, noteRefusal, schedule }: TablesParts) {
  const { clock, log } = runtime;
  const wallMs = (): number => clock.wallMs();
  const heap = new HeapGuard(clock, runtime.disk);
  const limits = { clock, config, heap, memoryBytes: runtime.disk.memoryBytes, noteRefusal };
  const topicLimits = { topics: tableLimit('topicsMax', limits), queues: queueLimit(limits) };
  const topics = new Topics(wallMs, store, topicLimits);
  const mappings = new QueueMappings(wallMs, topics);
  const mayCreate = (group: string): boolean =>
    config.autoCreateSubscriptionGroup || (config.enableCreateSysGroup && isSystemGroup(group));
  const offsets = new ConsumerOffsets(wallMs);
  const offsetLimit = new OffsetLimit(limits, offsets);
  const groupsMax = tableLimit('consumerGroupsMax', limits);
  const groups = new SubscriptionGroups(wallMs, mayCreate, (size, name, creator) => {
    groupsMax(size, name, creator);
    if (creator === 'firstUse') offsetLimit.requireRoomForGroup(name);
  });
  const delays = new DelayProgress(wallMs);
  const timerCounts = new TimerCounts(wallMs);
  const modes = new RequestModes();
  const orders = new OrderTable();
  const locks = new QueueLocks(clock);
  // With elections, a new master takes over the locks. With configured roles, locks stay local.
  const groupLocks = hasElections(config) ? locks : undefined;
  const keys = new KeyFile(runtime.disk, config.encryptionKeyPath);
  const users = createUsers(runtime, config, keys);
  const tier = new TierCatalog(store);
  const losses = new Losses(runtime);
  const saved = { users, topics, mappings, groups, offsets, delays, timerCounts, modes, orders };
  const metadata = new Metadata(
    { runtime, folder: `${config.storePathRootDir}/config`, schedule },
    { ...saved, tier, losses, locks: groupLocks },
  );
  metadata.load();
  warnOfJavaUsers(runtime, config.storePathRootDir, users);
  // Create only the missing topics, so that an administrator's changes to the others are kept.
  const missing = predefinedTopics(config).filter(({ topicName }) => !topics.find(topicName));
  topics.putAll(missing);
  if (!metadata.hasAllTopics) restoreTopics(topics, store, log);
  const accounts = new Accounts({ config, users, noteRefusal });
  offsetLimit.requireShare = shareLimit(clock, accounts, noteRefusal);
  const diskShares = new DiskShares({ clock, config, accounts, store });
  const sendLimits = new SendLimits({ clock, disk: diskShares, config, accounts, store });
  const receiveRates = new TenantRates(clock, accounts, 'receive');
  return {
    ...saved,
    accounts,
    keys,
    tier,
    losses,
    requireShare: offsetLimit.requireShare,
    sendLimits,
    diskShares,
    tableLimits: new TableLimits({ config, accounts, topics, groups, locks }),
    connections: new ConnectionQuota(clock, noteRefusal),
    locks,
    groupLocks,
    metadata,
    offsetLimit,
    retryOwners: new RetryOwners({ config, groups, offsets }),
    sendQuotas: new RateQuotas({ clock, users, noteRefusal, tenants: sendLimits }, 'send'),
    receiveQuotas: new RateQuotas({ clock, users, noteRefusal, tenants: receiveRates }, 'receive'),
    delayTopic: new DelayTopic(topics, delayLevelsOf(config)),
    timerTopic: new TimerTopic({ clock, config, topics, tenants: users.tenants }),
  };
}

function createUsers(runtime: Runtime, config: BrokerConfig, keys: KeyFile): Users {
  const configured = new ConfiguredUsers(runtime, config);
  const findPasswords = () => configured.serverPasswords;
  const ownKeys = new PasswordKeys(runtime.disk, config.serverUserPath, findPasswords);
  return new Users(configured, new StoredPasswords(runtime, keys, ownKeys));
}
