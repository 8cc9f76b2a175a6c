/**
 * An action changes the cluster in two steps. `plan` changes nothing, and describes what would happen.
 * If the person confirms, the server runs that plan's `apply`. The plan itself never leaves the server.
 */
import type { TObject } from 'typebox';
import type { Finding } from '../../admin/mod.ts';
import type { Shape } from '../../admin/shapes/mod.ts';
import type { change, job } from '../api/answers/messages.ts';
import type { Role, TopicUse } from '../api/roles.ts';
import type { Call } from '../routes/route.ts';
import type { ManagedObject } from '../state/managed.ts';

export type Change = Shape<typeof change>;

export interface Outcome {
  readonly notes?: readonly Finding[];
}

export interface Progress {
  /** Aborted when the person stops the action. */
  readonly signal: AbortSignal;
  readonly advance: (total: number) => void;
  /** Call this before the first change, so that an action that fails halfway can be undone too. */
  readonly offerUndo: (undo: Shape<typeof job>['undo']) => void;
}

export interface Plan {
  readonly notes?: readonly Finding[];
  readonly changes?: readonly Change[];
  /** The equivalent `gantry admin` command. */
  readonly command: string;
  /** If `object` is set, the operator manages it. The action is then refused, and `spec` is shown. */
  readonly managed?: { readonly object: ManagedObject | undefined; readonly spec?: object };
  /** Affected topics that the input does not name. The person needs the action's role for each. */
  readonly topics?: readonly string[];
  readonly apply: (progress: Progress) => Promise<Outcome | undefined> | Promise<void>;
}

interface ActionRow<Input extends TObject> {
  readonly doc: string;
  readonly role: Role;
  readonly isClusterWide?: true;
  readonly isForTenants?: true;
  readonly granted?: TopicUse;
  /** The action needs only one broker group, so it works even if other groups are unreachable. */
  readonly isLocal?: true;
  readonly input: Input;
  /** Input fields that are left out of the audit log. */
  readonly secrets?: readonly (keyof Shape<Input>)[];
  readonly plan: (call: Call, input: Shape<Input>) => Plan | Promise<Plan>;
}

export interface Action extends Omit<ActionRow<TObject>, 'plan' | 'secrets'> {
  readonly secrets?: readonly PropertyKey[];
  readonly plan: (call: Call, input: never) => Plan | Promise<Plan>;
}

export function action<Input extends TObject>(row: ActionRow<Input>): Action {
  return row;
}

type Value = string | number | boolean | null | undefined;

export function changeOf(name: string, before: Value, after: Value): Change {
  const show = (value: Value) => (value === undefined || value === null ? null : String(value));
  return { name, before: show(before), after: show(after), difference: null };
}

/** Lists the wanted settings that differ from their current value in any item of `present`. */
export function changesOf<Key extends string>(
  present: readonly Readonly<Partial<Record<Key, Value>>>[],
  wanted: Readonly<Partial<Record<Key, Value>>>,
): Change[] {
  return (Object.keys(wanted) as Key[]).flatMap((key) => {
    const before = [...new Set(present.map((one) => String(one[key] ?? '')))].join(', ');
    const isSame = wanted[key] === undefined || before === String(wanted[key]);
    return isSame ? [] : changeOf(key, before || null, wanted[key]);
  });
}
