/**
 * Allows changes on brokers and name servers only while this process leads, like writes to the API
 * server. The process may have been paused since its plan was made, and another operator may lead
 * by now.
 */
import type { ClusterAccess, Refused } from '../../admin/mod.ts';

type Verb = Exclude<keyof ClusterAccess, symbol | 'as'>;
type Answer<V extends Verb> = Awaited<ReturnType<ClusterAccess[V]>>;
/** A method changes something if its answer can be `Refused`; a read can only be unanswered. */
type EffectOf<V extends Verb> = [Extract<Answer<V>, Refused>] extends [never] ? 'asks' : 'changes';

const effects: { readonly [V in Verb]: EffectOf<V> } = {
  brokerFacts: 'asks',
  brokerConfig: 'asks',
  updateBrokerConfig: 'changes',
  handOver: 'changes',
  controllerFacts: 'asks',
  controllerConfig: 'asks',
  updateControllerConfig: 'changes',
  replicas: 'asks',
  forgetReplicas: 'changes',
  previewElection: 'asks',
  forceElection: 'changes',
  siteOfBroker: 'asks',
  siteGroups: 'asks',
  switchOver: 'changes',
  promote: 'changes',
  routedBrokers: 'asks',
  nameServerConfig: 'asks',
  updateNameServerConfig: 'changes',
  forgetTopic: 'changes',
  topics: 'asks',
  findTopic: 'asks',
  putTopic: 'changes',
  removeTopic: 'changes',
  findTopicContents: 'asks',
  groups: 'asks',
  findGroup: 'asks',
  putGroup: 'changes',
  removeGroup: 'changes',
  users: 'asks',
  findUser: 'asks',
  putUser: 'changes',
  forgetBrokerGroup: 'changes',
  disableUser: 'changes',
  removeUser: 'changes',
  tenants: 'asks',
  tenantUse: 'asks',
  putTenant: 'changes',
  removeTenant: 'changes',
  putGrant: 'changes',
  contents: 'asks',
  inventory: 'asks',
  leftoverUsers: 'asks',
  copyReaders: 'changes',
  removeLeftovers: 'changes',
  copyMetadata: 'changes',
};

/** `requireLeading` throws when nothing may be changed any more. */
export function fencedAccess(access: ClusterAccess, requireLeading: () => void): ClusterAccess {
  const verbs = Object.entries(effects).map(([verb, effect]) => {
    const call = async (...asked: unknown[]): Promise<unknown> => {
      if (effect === 'changes') requireLeading();
      return (access[verb as Verb] as Call).apply(access, asked);
    };
    return [verb, call] as const;
  });
  const close = (): PromiseLike<void> => access[Symbol.asyncDispose]();
  return {
    ...(Object.fromEntries(verbs) as Calls),
    as: (caller) => fencedAccess(access.as(caller), requireLeading),
    [Symbol.asyncDispose]: close,
  };
}

type Call = (...asked: unknown[]) => Promise<unknown>;
/** The same methods as `access`. */
type Calls = Pick<ClusterAccess, Verb>;
