/**
 * A User that has joined a tenant, while its namespace does not clearly belong to that tenant. Its
 * user can then only be disabled or deleted, and it is disabled once the namespace has left.
 */
import type { WholeUser } from '../../client/mod.ts';
import { type User, userName } from '../../manifest/mod.ts';
import { type Context, KubeError, resources } from '../kube/mod.ts';
import { signedIn } from '../secrets/signed-in.ts';
import { type Acting, act } from '../topics-and-groups/act.ts';
import type { EntityAction, EntityPlan } from '../topics-and-groups/actions.ts';
import { clusterView } from '../topics-and-groups/cluster-view.ts';
import { clusterKeyOf, entitiesOf } from '../topics-and-groups/duplicates.ts';
import type { EntityKind, LiveEntity } from '../topics-and-groups/kind.ts';
import { askAll, type BrokerView, type Seen } from '../topics-and-groups/observe.ts';
import { stalled } from '../topics-and-groups/plan.ts';
import { planRemoval } from '../topics-and-groups/removal.ts';
import { withRefusals } from '../topics-and-groups/status.ts';
import {
  type DeclaredTenant,
  type LiveTenant,
  tenantsAmong,
  tenantsOf,
  tenantsWith,
} from '../topics-and-groups/tenancy.ts';

const RETRY_MS = 10_000;

interface Facts {
  readonly kind: EntityKind<WholeUser>;
  readonly object: LiveEntity;
  readonly user: User;
  readonly seen: Seen<WholeUser>;
}

/** What the status says; undefined if the usual plan does that. */
export async function suspend(
  facts: Facts,
  outer: Context,
): Promise<EntityPlan<WholeUser> | undefined> {
  const { kind, object, user, seen } = facts;
  const tenant = object.status?.tenant;
  if (tenant === undefined) return undefined;
  const cluster = clusterView(outer.caches, seen.cluster.namespace, user.spec.clusterRef);
  const key = { namespace: cluster.namespace, name: cluster.clusterName };
  const isOut = hasLeft(facts, tenantsOf(outer.caches, key));
  if (cluster.state !== 'there' || !(isOut || seen.scope.refusal || seen.scope.awaited)) {
    return undefined;
  }
  const context = await signedIn(outer, cluster.namespace, cluster.security);
  const acting = { kind, object, name: userName(user), cluster, context };
  const places = isTakenOver(facts, context) ? [] : cluster.groups;
  const brokers = (await askAll(kind, places, acting.name, context)).map((one) =>
    onlyOf(tenant, one),
  );
  await disable(facts, { acting, brokers, isOut });
  const { deletedForMs } = seen.observed;
  if (deletedForMs !== undefined) {
    const observed = {
      ...seen.observed,
      cluster,
      brokers,
      unusable: undefined,
      awaited: undefined,
    };
    const plan = planRemoval(observed, deletedForMs);
    return withRefusals(plan, await act(acting, plan.actions));
  }
  const message = `namespace ${user.metadata.namespace} no longer belongs to tenant ${tenant}, which disables its users: list it in that Tenant again, or delete this User`;
  return isOut
    ? { ...stalled('NamespaceNotAllowed', message), requeueAfterMs: RETRY_MS }
    : undefined;
}

/** With `keepExistingRules`, one of the `allowedNamespaces` takes its users back out of the tenant. */
function hasLeft({ object, user, seen }: Facts, tenants: readonly DeclaredTenant[]): boolean {
  const { namespace } = user.metadata;
  if (namespace === seen.cluster.namespace) return false;
  const isFormer = ({ name }: DeclaredTenant) => name === object.status?.tenant;
  const now = tenantsWith(tenants, namespace);
  if (now.length > 0) return !now.some(isFormer);
  return seen.cluster.state !== 'there' || tenants.find(isFormer)?.keepsRules !== true;
}

/** Another object that only names the user does not count. */
function isTakenOver({ object, user }: Facts, { caches }: Context): boolean {
  const other = entitiesOf(caches, resources.users, clusterKeyOf(object)).get(userName(user));
  return other?.status?.userName !== undefined && other.metadata.uid !== object.metadata.uid;
}

function onlyOf(tenant: string, broker: BrokerView<WholeUser>): BrokerView<WholeUser> {
  const isOfOther = typeof broker.found === 'object' && broker.found.tenant !== tenant;
  return isOfOther ? { ...broker, found: 'none' } : broker;
}

interface Disabling {
  readonly acting: Acting<WholeUser>;
  readonly brokers: readonly BrokerView<WholeUser>[];
  readonly isOut: boolean;
}

async function disable(facts: Facts, { acting, brokers, isOut }: Disabling): Promise<void> {
  const actions = brokers.flatMap(({ group, address, found }): EntityAction<WholeUser>[] => {
    if (address === undefined || typeof found !== 'object' || found.userStatus !== 'enable') {
      return [];
    }
    const settings = { ...found, userStatus: 'disable' };
    return [
      { kind: 'Put', group, address, settings, why: 'change', differences: ['it is enabled'] },
    ];
  });
  if (actions.length === 0) return;
  const isWanted = !facts.user.spec.enabled && facts.seen.observed.isManaged;
  if (isWanted || (isOut && (await isConfirmed(facts, acting.context)))) await act(acting, actions);
}

/** The cache is also empty while the operator may not read Tenants, which must stop no application. */
async function isConfirmed(facts: Facts, { client }: Context): Promise<boolean> {
  const { namespace, clusterName } = facts.seen.cluster;
  try {
    const objects = await client.list<LiveTenant>(resources.tenants, { namespace });
    return hasLeft(facts, tenantsAmong(objects, clusterName));
  } catch (error) {
    if (error instanceof KubeError && [403, 404].includes(error.status)) return false;
    throw error;
  }
}
