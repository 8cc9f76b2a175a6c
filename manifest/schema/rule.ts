/**
 * Validation rules that span several fields, as data.
 *
 * `cel` is the condition. The API server evaluates it, and `cel.ts` does so for manifests that no API
 * server has checked.
 *
 * In CEL, `self` is the spec and `oldSelf` the previous spec. A rule that needs the name or the status
 * has `at: 'root'`, and both variables are then the whole object. With `at: 'config'`, `self` is that
 * map, which keeps the many rules about its keys short. All other rules are attached to the spec,
 * so that the status can still be written if an old spec breaks a new rule.
 */

export interface Named<Spec> {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: Spec;
  readonly status?: object | undefined;
}

/**
 * The error message. If `message` depends on the manifest, `stated` is the fixed text that the API
 * server needs. The API server adds the value itself.
 */
type RuleMessage<Parameters extends unknown[]> =
  | { readonly message: string; readonly stated?: never }
  | { readonly message: (...manifests: Parameters) => string; readonly stated: string };

interface Checked {
  /** The path of the field to change, such as `spec.nameServers`. */
  readonly path: string;
  readonly cel: string;
  readonly at?: 'root' | 'config';
}

export type Rule<Spec = unknown> = Checked & RuleMessage<[manifest: Named<Spec>]>;

/** A rule about changes of an existing object. */
export type TransitionRule<Spec = unknown> = Checked &
  RuleMessage<[now: Named<Spec>, before: Named<Spec>]>;

/** A rule by which `gantry up` refuses a change that only the operator can make. */
export interface LocalTransition<Spec> extends Checked {
  readonly message: (now: Named<Spec>, before: Named<Spec>) => string;
}

export type Runner = 'operator' | 'gantry up';

/**
 * A field that is not implemented yet. Any value but its default is refused with the reason, so
 * that no setting is silently ignored.
 */
export interface UnimplementedField {
  /** The field's path, such as `spec.replicas`. The path of a block covers all of its fields. */
  readonly path: string;
  readonly reason: string;
  /** What to write instead. */
  readonly remedy: string;
  /** The values that already work. If this is absent, only the default works. */
  readonly works?: readonly unknown[];
  /** The only runner that has implemented the field; absent if no runner has. */
  readonly onlyIn?: 'operator';
}
