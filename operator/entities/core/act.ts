/**
 * Carries out the actions of a plan for a topic or consumer group, in their order: the finalizer
 * and the claim are written before the first broker is changed. Each broker has to confirm its name
 * and cluster first, because the IP address of a deleted pod may belong to another cluster by now.
 */
import { type EventReason, eventReasons } from '../../../manifest/mod.ts';
import type { ChangeAnswer } from '../../admin/mod.ts';
import { type Context, writeStatus } from '../../kube/mod.ts';
import { setFinalizer } from '../../workloads/core/deletion.ts';
import type { EntityAction } from './actions.ts';
import type { ClusterView } from './cluster-view.ts';
import type { EntityKind, LiveEntity } from './kind.ts';

export interface Acting<Settings> {
  readonly kind: EntityKind<Settings>;
  readonly object: LiveEntity;
  /** The name that clients use. */
  readonly name: string;
  readonly cluster: ClusterView;
  readonly context: Context;
}

export async function act<Settings>(
  acting: Acting<Settings>,
  actions: readonly EntityAction<Settings>[],
): Promise<string[]> {
  const refusals: string[] = [];
  for (const action of actions) {
    acting.context.signal.throwIfAborted();
    const answer = await actOne(acting, action);
    if (typeof answer === 'object' && 'group' in action) {
      refusals.push(`${action.group}: ${answer.refused}`);
    }
  }
  return refusals;
}

async function actOne<Settings>(
  acting: Acting<Settings>,
  action: EntityAction<Settings>,
): Promise<ChangeAnswer | undefined> {
  const { kind, object, name, context } = acting;
  const finalizer = { resource: kind.resource, name: kind.finalizer };
  switch (action.kind) {
    case 'AddFinalizer':
      await setFinalizer(context, object, { ...finalizer, present: true });
      return undefined;
    case 'DropFinalizer':
      await setFinalizer(context, object, { ...finalizer, present: false });
      if (object.metadata.deletionTimestamp !== undefined) {
        report(acting, action.event, `The ${kind.noun} "${name}": ${action.why}`);
      }
      return undefined;
    case 'Claim':
      await writeStatus(context, kind.resource, object, {
        ...object.status,
        [kind.claimField]: name,
      });
      if (action.isAdoption) report(acting, 'Adopted', `Manages the ${kind.noun} "${name}" now`);
      return undefined;
    case 'Put':
      return putOnBroker(acting, action);
    case 'Remove':
      return remove(acting, action);
    case 'Forget':
      await forget(acting);
      return undefined;
  }
}

async function putOnBroker<Settings>(
  acting: Acting<Settings>,
  action: EntityAction<Settings> & { readonly kind: 'Put' },
): Promise<ChangeAnswer | undefined> {
  const { kind, name, context } = acting;
  const { group, address, settings, differences, why } = action;
  if (!(await isExpectedBroker(acting, action))) return undefined;
  const asked = { address, name, signal: context.signal };
  const answer = await kind.put(context.access, asked, settings);
  if (answer !== 'done') return answer;
  const what = `${kind.noun} "${name}" on ${group}`;
  if (why === 'create') {
    report(acting, 'Synced', `Made ${what}`);
    return answer;
  }
  const reason = why === 'drift' ? 'DriftRepaired' : 'Synced';
  report(acting, reason, `Changed ${what}: ${differences.join('; ')}`);
  return answer;
}

async function remove<Settings>(
  acting: Acting<Settings>,
  { group, address }: EntityAction<Settings> & { readonly kind: 'Remove' },
): Promise<ChangeAnswer | undefined> {
  const { kind, name, context } = acting;
  if (!(await isExpectedBroker(acting, { group, address }))) return undefined;
  const asked = { address, name, signal: context.signal };
  const weight = await kind.describeLoss?.(context.access, asked);
  const load = weight === undefined ? '' : ` with ${weight}`;
  report(acting, 'Deleting', `Removes ${kind.noun} "${name}"${load} from ${group}`);
  return kind.remove(context.access, asked);
}

/** Removes the routes. If a name server does not answer, it keeps the route until it restarts. */
async function forget<Settings>({ kind, name, cluster, context }: Acting<Settings>): Promise<void> {
  const { forget: forgetAt } = kind;
  if (forgetAt === undefined) return;
  const { access, signal } = context;
  await Promise.all(
    cluster.nameServers.map((address) =>
      forgetAt(access, { address, name, signal }, cluster.clusterName),
    ),
  );
}

type Place = Pick<Acting<unknown>, 'cluster' | 'context'>;

export async function isExpectedBroker(
  { cluster, context }: Place,
  { group, address }: { readonly group: string; readonly address: string },
): Promise<boolean> {
  const config = await context.access.brokerConfig(address, context.signal);
  return config?.['brokerName'] === group && config['brokerClusterName'] === cluster.clusterName;
}

function report<Settings>(
  { object, context, kind }: Acting<Settings>,
  reason: EventReason,
  message: string,
): void {
  const action = `Sync${kind.resource.kind}`;
  context.events.record(object, { type: eventReasons[reason].type, reason, action, message });
}
