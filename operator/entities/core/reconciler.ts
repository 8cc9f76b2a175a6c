/**
 * Reconciles any kind of entity: read the spec, observe the brokers, sync them, write the status.
 * `EntitySteps` has what a kind does differently.
 */
import type { Unusable } from '../../../manifest/mod.ts';
import {
  type Context,
  type Follow,
  type Outcome,
  type Reconciler,
  type Resource,
  writeStatus,
} from '../../kube/mod.ts';
import type { EntityPlan } from './actions.ts';
import { signedInFor } from './cluster-view.ts';
import { followsOf } from './duplicates.ts';
import type { EntityKind, LiveEntity } from './kind.ts';
import { observeEntity, type Seen, type Wanted } from './observe.ts';
import { entityStatus } from './status.ts';

export interface EntityPass<Manifest, Settings, Live = LiveEntity> {
  readonly object: Live;
  /** Undefined if the spec is invalid. Then no broker has been asked. */
  readonly manifest: Manifest | undefined;
  readonly seen: Seen<Settings>;
  readonly context: Context;
}

export interface Synced<Settings> {
  /** The plan, with what came of it. If it has no conditions, no status is written. */
  readonly said: EntityPlan<Settings>;
  /** The kind's own status fields. An undefined value removes a field. */
  readonly status: object;
  readonly afterStatus?: () => Promise<void> | void;
}

export interface EntitySteps<Manifest, Settings, Live, Note> {
  readonly owns?: readonly Resource[];
  /** What the kind follows besides its cluster and its duplicates. */
  readonly follows?: readonly Follow[];
  readonly read: (object: Live) => { readonly manifest: Manifest } | Unusable;
  readonly wanted: (manifest: Manifest, object: Live, context: Context) => Promise<Wanted> | Wanted;
  /** Runs before a broker is asked. Returns the object after any write, and a note for `sync`. */
  readonly prepare?: (
    pass: Omit<EntityPass<Manifest, Settings, Live>, 'seen'>,
    wanted: Wanted,
  ) => Promise<{ readonly object: Live; readonly note: Note | undefined }>;
  /** Plans and acts. */
  readonly sync: (
    pass: EntityPass<Manifest, Settings, Live>,
    note: Note | undefined,
  ) => Promise<Synced<Settings>>;
}

export function entityReconciler<Manifest, Settings, Live extends LiveEntity, Note>(
  kind: EntityKind<Settings>,
  steps: EntitySteps<Manifest, Settings, Live, Note>,
): Reconciler<Live> {
  async function reconcile(live: Live, unsigned: Context): Promise<Outcome> {
    const context = await signedInFor(live, unsigned);
    const read = steps.read(live);
    const manifest = 'manifest' in read ? read.manifest : undefined;
    const wanted =
      'manifest' in read ? await steps.wanted(read.manifest, live, context) : { unusable: read };
    const prepared = await steps.prepare?.({ object: live, manifest, context }, wanted);
    const object = prepared?.object ?? live;
    const seen = await observeEntity(kind, object, wanted, context);
    const synced = await steps.sync({ object, manifest, seen, context }, prepared?.note);
    const { said, status, afterStatus } = synced;
    if (said.conditions.length > 0) {
      const shared = entityStatus(object, said, context.clock.wallMs());
      const fields = Object.entries<unknown>({ ...shared, ...status });
      const present = fields.filter(([, value]) => value !== undefined);
      await writeStatus(context, kind.resource, object, Object.fromEntries(present));
    }
    await afterStatus?.();
    const { requeueAfterMs } = said;
    return requeueAfterMs === undefined ? {} : { requeueAfterMs };
  }

  return {
    name: kind.resource.kind.toLowerCase(),
    resource: kind.resource,
    owns: steps.owns ?? [],
    follows: [...followsOf(kind.resource), ...(steps.follows ?? [])],
    reconcile,
  };
}
