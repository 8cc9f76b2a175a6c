/** Makes changes that the operator has to carry out, and warns if no operator is running. */
import { CommandError } from '../command-error.ts';
import type { Kubectl } from './kubectl.ts';
import type { LiveCluster } from './objects.ts';
import { livenessText, OperatorLeases } from './operator-liveness.ts';

/** Prints a warning to standard error if no operator may be running to carry out the change. */
export async function warnWithoutOperator(
  kubectl: Kubectl,
  { cluster }: Pick<LiveCluster, 'cluster'>,
): Promise<void> {
  const liveness = await new OperatorLeases(kubectl).of(cluster);
  if (liveness.state !== 'Gone') return;
  const text = livenessText(liveness, Date.now()) ?? '';
  process.stderr.write(`Nothing happens before an operator runs again: ${text}\n`);
}

/** Sets annotations, as `name=value`, or removes them, as `name-`. */
export async function annotate(
  kubectl: Kubectl,
  names: readonly string[],
  changes: readonly string[],
): Promise<void> {
  if (names.length === 0) throw new CommandError('NotFound', 'There is nothing to annotate');
  await kubectl.run(['annotate', '--overwrite', ...names, ...changes]);
}
