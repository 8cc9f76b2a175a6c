/** `kubectl gantry restart`, `pause`, `resume` and `drain`: changes that the operator carries out. */

import { setTimeout as sleep } from 'node:timers/promises';
import { annotations } from '../../manifest/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { requireConsent } from '../admin/consent.ts';
import {
  annotate,
  drainProgress,
  fetchRestartProgress,
  type Kubectl,
  type LiveCluster,
  livenessText,
  OperatorLeases,
  requireCluster,
  requireNewestGroup,
  requireSet,
  type SetState,
  scaling,
  setStorageVersion,
  type WorkProgress,
} from '../kubectl/mod.ts';
import { Progress, print } from '../output.ts';

export async function restart(kubectl: Kubectl, name: string, options: WaitOptions): Promise<void> {
  const live = await requireCluster(kubectl, name);
  const now = new Date().toISOString();
  await annotate(kubectl, [live.cluster], `${annotations.restartedAt.name}=${now}`);
  const isPaused = live.cluster.metadata.annotations?.[annotations.paused.name] === 'true';
  const when = isPaused
    ? `once \`${kubectl.hint(`resume ${name}`)}\` ends its pause`
    : 'one after another';
  print(`The pods of ${name} are restarted, ${when}`);
  await warnWithoutOperator(kubectl, live);
  if (options.wait !== true) return;
  await waitUntilDone(() => fetchRestartProgress(kubectl, name), options);
}

/** Annotates the components as well. A pause of the cluster alone would only freeze their specs. */
export async function setPaused(kubectl: Kubectl, name: string, isPaused: boolean): Promise<void> {
  const live = await requireCluster(kubectl, name);
  const change = `${annotations.paused.name}${isPaused ? '=true' : '-'}`;
  await annotate(kubectl, [live.cluster, ...live.components], change);
  const text = isPaused
    ? `${name} is paused: it serves on, and nothing is changed or repaired until \`${kubectl.hint(`resume ${name}`)}\``
    : `${name} is not paused any more: changes that waited are made`;
  print(text);
  if (!isPaused) await warnWithoutOperator(kubectl, live);
}

async function warnWithoutOperator(
  kubectl: Kubectl,
  { cluster }: Pick<LiveCluster, 'cluster'>,
): Promise<void> {
  const liveness = await new OperatorLeases(kubectl).of(cluster);
  if (liveness.state !== 'Gone') return;
  const text = livenessText(liveness, Date.now()) ?? '';
  process.stderr.write(`Nothing happens before an operator runs again: ${text}\n`);
}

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
  // Cancelling this group's removal also cancels it for all leaving groups with a lower index.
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

function reminder({ cluster }: LiveCluster, { index }: SetState, groups: number): string {
  const path = `brokerSets[${cluster.spec.brokerSets[index]?.name}].groups`;
  return `Write ${groups} to ${path} in your manifest too: applying the old one would undo this`;
}

export async function storeAs(kubectl: Kubectl, version: string): Promise<void> {
  await setStorageVersion(kubectl, version, (crd, count) => {
    print(`${crd}: ${count} stored as ${version}`);
  });
  print(`If Helm installs the CRDs, set its value crds.storageVersion=${version}.`);
}

interface WaitOptions {
  readonly wait?: boolean | undefined;
  /** The longest time to wait, in milliseconds. The default is no limit. */
  readonly timeout?: number | undefined;
}

const PERIOD_MS = 2_000;

/** Waits for work of the operator, and shows its progress. */
export async function waitUntilDone(
  poll: () => Promise<WorkProgress>,
  { timeout: timeoutMs = Number.POSITIVE_INFINITY }: WaitOptions,
  periodMs = PERIOD_MS,
): Promise<void> {
  const progress = new Progress();
  const startMs = performance.now();
  let shown: string | undefined;
  try {
    for (;;) {
      const { isDone, text } = await pollTolerantly(poll);
      if (text !== shown) progress.line(text);
      shown = text;
      if (isDone) return;
      if (performance.now() - startMs >= timeoutMs) {
        const message = `Not done after ${timeoutMs / 1000} s; the operator goes on with it`;
        throw new CommandError('NotReady', message);
      }
      progress.wait('Waiting');
      await sleep(periodMs);
    }
  } finally {
    progress.end();
  }
}

/** A short outage of the API server does not end the wait. */
async function pollTolerantly(poll: () => Promise<WorkProgress>): Promise<WorkProgress> {
  try {
    return await poll();
  } catch (error) {
    if (!(error instanceof CommandError) || error.exit !== 'Unreachable') throw error;
    return { isDone: false, text: `${error.message}\nTrying again` };
  }
}
