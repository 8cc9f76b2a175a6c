/**
 * An action is an operation of `admin/operations/`, in two steps. Its plan changes nothing, and describes
 * what would happen. If the person confirms, the server runs that plan's `apply`. The plan itself never
 * leaves the server.
 */
import type { Finding } from '../../admin/mod.ts';
import {
  commandLineOf,
  type Dashboard,
  type Explanation,
  type Manifest,
  type Operation,
  type Progress,
} from '../../admin/operations/mod.ts';
import { mastersFor, readRules, readUsers } from '../routes/administered-users.ts';
import { requireMessage } from '../routes/message-place.ts';
import type { Call } from '../routes/route.ts';
import type { ManagedObject } from '../state/managed.ts';

export interface Plan extends Pick<Explanation, 'notes' | 'changes' | 'topics'> {
  /** The equivalent `gantry admin` command. */
  readonly command: string;
  /** Set if the operator manages the target. The action is then refused, and `spec` is shown. */
  readonly managed?:
    | { readonly object: ManagedObject; readonly spec: Manifest['spec'] }
    | undefined;
  readonly apply: (progress: Progress) => Promise<readonly Finding[]>;
}

export async function planOf(
  operation: Operation,
  call: Call,
  given: Readonly<Record<string, unknown>>,
): Promise<Plan> {
  const caller = { connection: call.connection, dashboard: dashboardOf(call) };
  const input = (await operation.admit?.(caller, given)) ?? given;
  const preview = await operation.preview?.(caller, input);
  const { chosen, command, manifest, ...shown } =
    (await operation.explain?.(caller, input, preview)) ?? {};
  return {
    ...shown,
    command: command ?? commandLineOf(operation, { ...input, ...chosen }),
    managed: manifest && findManaged(call, manifest),
    apply: async (progress) => {
      const result = await operation.run(caller, input, preview, progress);
      return operation.outcome?.(result, preview) ?? [];
    },
  };
}

function dashboardOf(call: Call): Dashboard {
  const { collector, person, summaries, tenants } = call;
  return {
    topology: collector.topology,
    findTopic: (topic) => collector.snapshot.topics.find(topic),
    person,
    tenants,
    summaries,
    readUsers: () => readUsers(call),
    readRules: (user) => readRules(call, user),
    mastersFor: (tenant) => mastersFor(call, tenant),
    requireMessage: (place) => requireMessage(call, place),
  };
}

function findManaged({ managed }: Call, manifest: Manifest): Plan['managed'] {
  const object =
    manifest.of === 'cluster' ? managed.cluster : managed.find(manifest.of, manifest.name);
  return object && { object, spec: manifest.spec };
}
