/** `kubectl gantry pause` and `resume`: whether the operator may change a cluster. */
import { annotations } from '../../manifest/mod.ts';
import { print } from '../output.ts';
import { annotate, warnWithoutOperator } from './changes.ts';
import type { Kubectl } from './kubectl.ts';
import { requireCluster, typedName } from './objects.ts';

/** Components are annotated too: the annotation of a cluster only stops changes of their specs. */
export async function setPaused(kubectl: Kubectl, name: string, isPaused: boolean): Promise<void> {
  const live = await requireCluster(kubectl, name);
  const names = [live.cluster, ...live.components].map(typedName);
  await annotate(kubectl, names, [`${annotations.paused.name}${isPaused ? '=true' : '-'}`]);
  const text = isPaused
    ? `${name} is paused: it serves on, and nothing is changed or repaired until \`${kubectl.hint(`resume ${name}`)}\``
    : `${name} is not paused any more: changes that waited are made`;
  print(text);
  if (!isPaused) await warnWithoutOperator(kubectl, live);
}
