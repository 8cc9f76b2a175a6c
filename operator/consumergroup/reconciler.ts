/** `ConsumerGroup`: the same group, with the same settings, on every broker group of its cluster. */
import {
  type ConsumerGroup,
  consumerGroupName,
  finalizers,
  readObject,
} from '../../manifest/mod.ts';
import { AssertionError } from '../../runtime/mod.ts';
import type { GroupSettings } from '../admin/mod.ts';
import {
  type Context,
  type Outcome,
  type Reconciler,
  resources,
  type Stall,
  writeStatus,
} from '../kube/mod.ts';
import { act } from '../topics-and-groups/act.ts';
import { signedInFor } from '../topics-and-groups/cluster-view.ts';
import { followsOf } from '../topics-and-groups/duplicates.ts';
import { type EntityKind, isClaimed, type LiveEntity } from '../topics-and-groups/kind.ts';
import { observeEntity, type Wanted } from '../topics-and-groups/observe.ts';
import { planEntity } from '../topics-and-groups/plan.ts';
import { type Scope, whyForeign, whyUnreadable } from '../topics-and-groups/scope.ts';
import {
  entityStatus,
  syncedBrokers,
  withProblem,
  withRefusals,
} from '../topics-and-groups/status.ts';
import { differences, settingsOf, whyInvalid } from './settings.ts';

const kind: EntityKind<GroupSettings> = {
  noun: 'consumer group',
  resource: resources.consumerGroups,
  finalizer: finalizers.consumerGroup.name,
  claimField: 'groupName',
  find: (access, { address, name, signal }) => access.findGroup(address, name, signal),
  put: (access, { address, signal }, settings) => access.putGroup(address, settings, signal),
  remove: (access, { address, name, signal }) => access.removeGroup(address, name, signal),
};

export function consumerGroupReconciler(): Reconciler<LiveEntity> {
  return {
    name: 'consumergroup',
    resource: resources.consumerGroups,
    owns: [],
    follows: followsOf(resources.consumerGroups),
    reconcile: async (object, context) => reconcile(object, await signedInFor(object, context)),
  };
}

async function reconcile(object: LiveEntity, context: Context): Promise<Outcome> {
  const read = readObject('ConsumerGroup', object);
  const wanted: Wanted = 'manifest' in read ? wantedOf(object, read.manifest) : { unusable: read };
  const name = 'name' in wanted ? wanted.name : object.metadata.name;
  const { observed, cluster } = await observeEntity(kind, object, wanted, context);
  const plan = planEntity(observed, {
    settingsFor: ({ found }) =>
      settingsOf(requireManifest(read), found === 'none' ? undefined : found),
    differences,
  });
  const refusals = await act({ kind, object, name, cluster, context }, plan.actions);
  const problem = 'manifest' in read ? findCanaryStall(read.manifest) : undefined;
  const said = withProblem(withRefusals(plan, refusals), problem);
  if (said.conditions.length > 0) {
    const isOurs =
      isClaimed(object, kind) || plan.actions.some((action) => action.kind === 'Claim');
    await writeStatus(context, resources.consumerGroups, object, {
      ...entityStatus(object, said, { extra: [], nowMs: context.clock.wallMs() }),
      ...(isOurs ? { groupName: name } : {}),
      brokers: syncedBrokers(observed, plan),
    });
  }
  const { requeueAfterMs } = said;
  return requeueAfterMs === undefined ? {} : { requeueAfterMs };
}

function wantedOf({ metadata }: LiveEntity, group: ConsumerGroup): Wanted {
  const { clusterRef, deletionPolicy, lite } = group.spec;
  const name = consumerGroupName(group);
  // Skip the access check of the lite topic during a deletion: the grant may have ended already.
  const bound = metadata.deletionTimestamp === undefined ? lite : undefined;
  const whyOutside = (scope: Scope) =>
    whyForeign(scope, name) ?? (bound && whyUnreadable(scope, 'spec.lite.topic', bound.topic));
  return { name, clusterRef, brokerSets: [], deletionPolicy, whyOutside };
}

function findCanaryStall({ spec }: ConsumerGroup): Stall | undefined {
  const message = whyInvalid(spec.canary);
  return message === undefined ? undefined : { reason: 'InvalidSpec', message };
}

function requireManifest(read: ReturnType<typeof readObject<'ConsumerGroup'>>): ConsumerGroup {
  if ('manifest' in read) return read.manifest;
  throw new AssertionError('Expected a valid spec, to compare a broker with');
}
