/**
 * `ClusterAccess` over the remoting protocol.
 *
 * Bounds: `CONNECTIONS_MAX` connections; a call ends after two seconds unless it has a timeout of its
 * own, and sooner for a process that did not answer before (`answer-timeouts.ts`).
 */
import {
  BrokerInspector,
  DirectAdmin,
  Failure,
  type Grant,
  isOwnGroup,
  lossOfElection,
  newGroupConfig,
  RemoteRefusal,
  type TenantInfo,
  type TenantUse,
  topicKind,
  UserAdmin,
  type WholeUser,
} from '../../client/mod.ts';
import { NetworkError, type Runtime } from '../../runtime/mod.ts';
import { AnswerTimeouts } from './answer-timeouts.ts';
import {
  brokerFactsOf,
  groupSettingsOf,
  replicaSetsOf,
  topicSettingsOf,
  withSettings,
} from './answers.ts';
import type {
  BrokerFacts,
  Caller,
  ChangeAnswer,
  ClusterAccess,
  Compared,
  ControllerFacts,
  Copied,
  CopyRoute,
  ElectionPreview,
  ForgottenReplicas,
  Found,
  GroupSettings,
  Inventory,
  Leftovers,
  NamedTenant,
  NamedUser,
  ReadersRoute,
  Refused,
  ReplicaSet,
  RoutedBroker,
  Settings,
  TopicContents,
  TopicOfCluster,
  TopicSettings,
} from './cluster-access.ts';
import { readContents, readInventory, withDeletedGroups, withUnpulled } from './contents.ts';
import { alignUsers, leftoverUsers, removeTopicsAndGroups } from './leftovers.ts';
import { copyGroups, copyTopics } from './metadata-copy.ts';
import { copyReaders } from './reader-copy.ts';
import { topicRequest } from './topic-request.ts';

const CONNECTIONS_MAX = 256;
/** A master waits for its replicas before it hands over, for three seconds at most. */
const HANDOVER_TIMEOUT_MS = 10_000;
/** The connections of a caller are closed when no reconcile has used it for this time. */
const CALLER_IDLE_MS = 600_000;
const TIMEOUTS = { connectTimeoutMs: 1000, callTimeoutMs: 2000 };

type Signal = AbortSignal | undefined;

interface Limits {
  readonly signal: Signal;
  readonly timeoutMs: number;
}

class LiveAccess implements ClusterAccess {
  readonly #admin: DirectAdmin;
  readonly #inspector: BrokerInspector;
  readonly #timeouts = new AnswerTimeouts();
  readonly #users: UserAdmin;
  readonly #runtime: Runtime;
  readonly #signs: boolean;
  /** By the text of their caller. Shared by all of them. */
  readonly #callers: Map<string, { readonly access: LiveAccess; usedMs: number }>;

  constructor(runtime: Runtime, caller: Caller = {}, first?: LiveAccess) {
    const options = { ...TIMEOUTS, ...caller, connectionsMax: CONNECTIONS_MAX };
    this.#admin = DirectAdmin.start(runtime, options);
    this.#inspector = BrokerInspector.start(runtime, options);
    this.#users = UserAdmin.start(runtime, options);
    this.#runtime = runtime;
    this.#signs = caller.credentials !== undefined;
    this.#callers = first === undefined ? new Map() : first.#callers;
  }

  as(caller: Caller): ClusterAccess {
    const nowMs = this.#runtime.clock.monotonicMs();
    for (const [old, { access, usedMs }] of this.#callers) {
      if (nowMs - usedMs > CALLER_IDLE_MS && this.#callers.delete(old)) void access.#close();
    }
    const key = JSON.stringify(caller);
    const access = this.#callers.get(key)?.access ?? new LiveAccess(this.#runtime, caller, this);
    this.#callers.set(key, { access, usedMs: nowMs });
    return access;
  }

  brokerFacts(address: string, signal?: AbortSignal): Promise<BrokerFacts | undefined> {
    return this.#poll(address, signal, async (limits) => {
      const config = await this.#admin.brokerConfig(address, limits);
      return brokerFactsOf(config, await this.#admin.runtimeInfo(address, limits));
    });
  }

  brokerConfig(address: string, signal?: AbortSignal): Promise<Settings | undefined> {
    return this.#poll(address, signal, async (limits) =>
      Object.fromEntries(await this.#admin.brokerConfig(address, limits)),
    );
  }

  updateBrokerConfig(
    address: string,
    changes: Settings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#admin.updateBrokerConfig(address, changes, { signal }));
  }

  handOver(address: string, to?: number, signal?: AbortSignal): Promise<ChangeAnswer | undefined> {
    const limits = { signal, timeoutMs: HANDOVER_TIMEOUT_MS };
    return change(signal, () => this.#admin.handOver(address, limits, to));
  }

  controllerFacts(address: string, signal?: AbortSignal): Promise<ControllerFacts | undefined> {
    return this.#poll(address, signal, (limits) => this.#admin.controllerState(address, limits));
  }

  controllerConfig(address: string, signal?: AbortSignal): Promise<Settings | undefined> {
    return this.#poll(address, signal, async (limits) =>
      Object.fromEntries(await this.#admin.controllerConfig(address, limits)),
    );
  }

  updateControllerConfig(
    address: string,
    changes: Settings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#admin.updateControllerConfig(address, changes, { signal }));
  }

  replicas(
    controller: string,
    groups: readonly string[],
    signal?: AbortSignal,
  ): Promise<ReadonlyMap<string, ReplicaSet> | undefined> {
    // Not `#poll`: a controller that is not the leader refuses, which must not count as a timeout.
    return ask(signal, async () =>
      replicaSetsOf(await this.#admin.replicas(controller, groups, { signal })),
    );
  }

  forgetReplicas(
    controller: string,
    replicas: ForgottenReplicas,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#admin.forgetReplicas(controller, replicas, { signal }));
  }

  previewElection(
    controller: string,
    brokerName: string,
    signal?: AbortSignal,
  ): Promise<ElectionPreview | undefined> {
    return ask(signal, async () => {
      const election = await this.#admin.forceElection(controller, { brokerName }, { signal });
      const { brokerId, masterEpoch, replicas } = election;
      const hasCompleteBroker = replicas.some((one) => one.isAlive && one.wasComplete);
      return { brokerId, masterEpoch, hasCompleteBroker, ...lossOfElection(election) };
    });
  }

  forceElection(
    controller: string,
    { group: brokerName, brokerId, masterEpoch }: Parameters<ClusterAccess['forceElection']>[1],
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, async () => {
      await this.#admin.forceElection(
        controller,
        { brokerName, brokerId, masterEpoch },
        { signal },
      );
    });
  }

  routedBrokers(
    nameServer: string,
    signal?: AbortSignal,
  ): Promise<readonly RoutedBroker[] | undefined> {
    return this.#poll(nameServer, signal, async (limits) => {
      const { brokers } = await this.#admin.clusterInfo(nameServer, limits);
      return Array.from(brokers.values(), ({ brokerName, cluster, addresses }) => {
        return { brokerName, clusterName: cluster, addresses };
      });
    });
  }

  nameServerConfig(nameServer: string, signal?: AbortSignal): Promise<Settings | undefined> {
    return this.#poll(nameServer, signal, async (limits) =>
      Object.fromEntries(await this.#admin.nameServerConfig(nameServer, limits)),
    );
  }

  updateNameServerConfig(
    nameServer: string,
    changes: Settings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () =>
      this.#admin.updateNameServerConfig(nameServer, changes, { signal }),
    );
  }

  forgetTopic(
    nameServer: string,
    topic: TopicOfCluster,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#admin.deleteRoute(nameServer, topic, { signal }));
  }

  topics(address: string, signal?: AbortSignal): Promise<readonly TopicSettings[] | undefined> {
    return ask(signal, () => this.#userTopics(address, signal));
  }

  findTopic(address: string, topic: string, signal?: AbortSignal): Promise<Found<TopicSettings>> {
    return ask(signal, async () => {
      const found = await this.#admin.findTopic(address, topic, { signal });
      return found === undefined ? 'none' : topicSettingsOf(found);
    });
  }

  putTopic(
    address: string,
    topic: TopicSettings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, async () => {
      const before = await this.#admin.findTopic(address, topic.topic, { signal });
      await this.#admin.putTopic(address, topicRequest(topic, before), { signal });
    });
  }

  removeTopic(
    address: string,
    topic: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#admin.deleteTopic(address, topic, { signal }));
  }

  findTopicContents(
    address: string,
    topic: string,
    signal?: AbortSignal,
  ): Promise<Found<TopicContents>> {
    return ask(signal, async () => {
      const config = await this.#admin.findTopic(address, topic, { signal });
      const [found] = config ? await readContents(this.#admin, address, config, signal) : [];
      return found ?? 'none';
    });
  }

  groups(address: string, signal?: AbortSignal): Promise<readonly GroupSettings[] | undefined> {
    return ask(signal, async () => {
      const groups = await this.#admin.groupConfigs(address, { signal });
      return groups.filter(({ groupName }) => !isOwnGroup(groupName)).map(groupSettingsOf);
    });
  }

  findGroup(address: string, group: string, signal?: AbortSignal): Promise<Found<GroupSettings>> {
    return ask(signal, async () => {
      const groups = await this.#admin.groupConfigs(address, { signal });
      const found = groups.find(({ groupName }) => groupName === group);
      return found === undefined ? 'none' : groupSettingsOf(found);
    });
  }

  putGroup(
    address: string,
    group: GroupSettings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, async () => {
      const groups = await this.#admin.groupConfigs(address, { signal });
      const before = groups.find(({ groupName }) => groupName === group.group);
      const after = withSettings(before ?? newGroupConfig(group.group), group);
      await this.#admin.putGroups(address, [after], { signal });
    });
  }

  removeGroup(
    address: string,
    group: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#admin.deleteGroup(address, group, { signal }));
  }

  findUser(address: string, name: string, signal?: AbortSignal): Promise<Found<WholeUser>> {
    return ask(signal, async () => (await this.#users.findUser(address, name)) ?? 'none');
  }

  putUser(
    address: string,
    { name, user }: NamedUser,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#users.putUser(address, name, user));
  }

  forgetBrokerGroup(
    address: string,
    group: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, async () => {
      const known = await this.#users.brokerGroups(address);
      if (known.includes(group)) await this.#users.forgetBrokerGroup(address, group);
    });
  }

  removeUser(
    address: string,
    name: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#users.deleteUser(address, name));
  }

  tenants(address: string, signal?: AbortSignal): Promise<readonly TenantInfo[] | undefined> {
    return ask(signal, () => this.#users.tenants(address));
  }

  tenantUse(address: string, signal?: AbortSignal): Promise<TenantUse | undefined> {
    return ask(signal, () => this.#users.tenantUse(address));
  }

  putTenant(
    address: string,
    tenant: NamedTenant,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#users.putTenant(address, tenant.name, tenant));
  }

  removeTenant(
    address: string,
    name: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#users.deleteTenant(address, name));
  }

  putGrant(address: string, grant: Grant, signal?: AbortSignal): Promise<ChangeAnswer | undefined> {
    return change(signal, () => this.#users.putGrant(address, grant));
  }

  contents(address: string, signal?: AbortSignal): Promise<readonly TopicContents[] | undefined> {
    return ask(signal, async () => {
      const stored = await readContents(this.#admin, address, undefined, signal);
      const contents = await withDeletedGroups(this.#admin, address, stored, signal);
      return withUnpulled(this.#inspector, address, contents, signal);
    });
  }

  inventory(address: string, signal?: AbortSignal): Promise<Inventory | undefined> {
    return ask(signal, () => readInventory(this.#admin, address, signal));
  }

  copyReaders(route: ReadersRoute, signal?: AbortSignal): Promise<ChangeAnswer | undefined> {
    const asking = { admin: this.#admin, inspector: this.#inspector, signal };
    return change(signal, () => copyReaders(asking, route));
  }

  leftoverUsers(groups: Compared, signal?: AbortSignal): Promise<readonly string[] | undefined> {
    return ask(signal, () => leftoverUsers(this.#users, groups, signal));
  }

  removeLeftovers(leftovers: Leftovers, signal?: AbortSignal): Promise<ChangeAnswer | undefined> {
    return change(signal, async () => {
      await removeTopicsAndGroups(this.#admin, leftovers, signal);
      await alignUsers(this.#users, leftovers, signal);
    });
  }

  copyMetadata(
    { from, to, exceptTopics = [], onlyAdds = false, isReturning = false }: CopyRoute,
    signal?: AbortSignal,
  ): Promise<Copied | Refused | undefined> {
    return changeMany(signal, async () => {
      // Among groups that share users, a copy would count as a change, and reach them all.
      const needsUsers = this.#signs && !(await this.#users.sharesUsers(from, to));
      if (needsUsers) await this.#users.copyUsers(from, to, signal, onlyAdds || isReturning);
      // Groups first: consumers rebalance as soon as there is a route to the new topic.
      const groups = await copyGroups(this.#admin, { from, to, onlyAdds }, signal);
      const topics = await this.#userTopics(from, signal);
      const chosen = topics.filter(({ topic }) => !exceptTopics.includes(topic));
      const copied = await copyTopics(this.#admin, { to, onlyAdds, topics: chosen }, signal);
      return { groups, topics: copied };
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const others = Array.from(this.#callers.values(), ({ access }) => access.#close());
    await Promise.all([this.#close(), ...others]);
  }

  #close(): Promise<unknown> {
    return Promise.all([this.#admin.close(), this.#inspector.close(), this.#users.close()]);
  }

  /** For calls that are made with every reconcile. */
  async #poll<T>(
    address: string,
    signal: Signal,
    question: (limits: Limits) => Promise<T>,
  ): Promise<T | undefined> {
    const timeoutMs = this.#timeouts.timeoutMsFor(address);
    const answer = await ask(signal, () => question({ signal, timeoutMs }));
    if (answer !== undefined) this.#timeouts.onAnswer(address);
    else if (signal?.aborted !== true) this.#timeouts.onTimeout(address);
    return answer;
  }

  async #userTopics(address: string, signal: Signal): Promise<TopicSettings[]> {
    const own = await this.#admin.ownTopics(address, { signal });
    const topics = await this.#admin.topicConfigs(address, { signal });
    return topics.filter(({ topic }) => topicKind(topic, own) === 'user').map(topicSettingsOf);
  }
}

/** Access to running processes; close it by disposing of it. */
export function liveAccess(runtime: Runtime): ClusterAccess {
  return new LiveAccess(runtime);
}

/** The answer to `question`; undefined when there is none. Errors that are bugs are thrown. */
async function ask<T>(signal: Signal, question: () => Promise<T>): Promise<T | undefined> {
  try {
    return await question();
  } catch (error) {
    if (signal?.aborted === true || isUnknown(error)) return undefined;
    throw error;
  }
}

function change(signal: Signal, make: () => Promise<void>): Promise<ChangeAnswer | undefined> {
  return ask(signal, async () => {
    try {
      await make();
      return 'done';
    } catch (error) {
      if (error instanceof RemoteRefusal) return { refused: error.remark || error.message };
      throw error;
    }
  });
}

/** For several requests, so a refusal says which one it was. */
function changeMany<T>(signal: Signal, make: () => Promise<T>): Promise<T | Refused | undefined> {
  return ask(signal, async () => {
    try {
      return await make();
    } catch (error) {
      if (error instanceof RemoteRefusal) return { refused: error.message };
      throw error;
    }
  });
}

/** No connection, no answer in time, a refusal, or an unreadable answer. */
function isUnknown(error: unknown): boolean {
  return (
    error instanceof NetworkError || error instanceof RemoteRefusal || error instanceof Failure
  );
}
