/** `kubectl gantry drain`: removes the newest broker group of a set without losing a message. */
import { requireConsent } from '../admin/consent.ts';
import { CommandError } from '../command-error.ts';
import { print } from '../output.ts';
import { warnWithoutOperator } from './changes.ts';
import {
  drainProgress,
  requireNewestGroup,
  requireSet,
  type SetState,
  scaling,
} from './drain-plan.ts';
import type { Kubectl } from './kubectl.ts';
import { type LiveCluster, requireCluster } from './objects.ts';
import { type WaitOptions, waitUntilDone } from './waiting.ts';

export interface DrainOptions extends WaitOptions {
  readonly yes?: boolean | undefined;
  readonly cancel?: boolean | undefined;
}

export async function drain(
  kubectl: Kubectl,
  { cluster, set }: { readonly cluster: string; readonly set: string },
  options: DrainOptions,
): Promise<void> {
  const live = await requireCluster(kubectl, cluster);
  const state = requireSet(live, set);
  if (options.cancel === true) {
    await cancelDrain(kubectl, live, state);
    return;
  }
  const [leaving] = state.leaving;
  if (leaving === undefined) await removeNewest(kubectl, { live, state, options });
  else print(`${leaving.name} is being removed already: no other group is`);
  await warnWithoutOperator(kubectl, live);
  if (options.wait !== true) return;
  const cancel = cancelling(kubectl, live, state);
  await waitUntilDone(
    async () => drainProgress(await requireCluster(kubectl, cluster), set, cancel),
    options,
  );
}

interface Removal {
  readonly live: LiveCluster;
  readonly state: SetState;
  readonly options: DrainOptions;
}

async function removeNewest(kubectl: Kubectl, { live, state, options }: Removal): Promise<void> {
  const group = requireNewestGroup(live, state);
  if (options.yes !== true) {
    await requireConsent(`remove broker group ${group} once consumers have read its messages`);
  }
  const groups = state.groups - 1;
  await kubectl.run(scaling(live, state, groups));
  print(
    `${group} is removed once consumers have read its messages; \`${cancelling(kubectl, live, state)}\` gives it back`,
  );
  if (state.isWritten) print(reminder(live, state, groups));
}

async function cancelDrain(kubectl: Kubectl, live: LiveCluster, state: SetState): Promise<void> {
  const { histories, set } = state;
  const last = state.leaving.at(-1) ?? histories[0];
  if (last === undefined) {
    throw new CommandError('NotFound', `No group of ${set.metadata.name} is being removed`);
  }
  // All groups with a lower index return too.
  const leaving = [...histories, ...state.leaving].filter(({ index }) => index <= last.index);
  const groups = last.index + 1 - (set.spec.retire ?? []).filter((one) => one < last.index).length;
  await kubectl.run(scaling(live, state, groups));
  print(`${leaving.map(({ name }) => name).join(', ')} stays and takes messages again`);
  if (state.isWritten) print(reminder(live, state, groups));
  await warnWithoutOperator(kubectl, live);
}

function cancelling(kubectl: Kubectl, { cluster }: LiveCluster, { index }: SetState): string {
  const set = cluster.spec.brokerSets[index]?.name;
  return kubectl.hint(`drain ${cluster.metadata.name} ${set} --cancel`);
}

/** The file that the cluster was made from still has the former number. */
function reminder({ cluster }: LiveCluster, { index }: SetState, groups: number): string {
  const path = `brokerSets[${cluster.spec.brokerSets[index]?.name}].groups`;
  return `Write ${groups} to ${path} in your manifest too: applying the old one would undo this`;
}
