/** Explains why a group stays while no other takes messages, and names the ways out. Pure. */
import { annotations } from '../../../../manifest/mod.ts';
import type { ScalingFacts } from './leaving-groups.ts';

const ALONE = 'no other group of the cluster takes messages';

export function whyLast(facts: ScalingFacts) {
  if (facts.hasOtherSet === true || facts.groups.some(({ isWanted }) => isWanted)) {
    return { reason: 'OthersNotReady', why: `${ALONE} now` } as const;
  }
  const advice = facts.isDeleting ? deletionAdvice(facts) : 'Raise groups, or add a broker set';
  return { reason: 'LastGroup', why: `${ALONE}. ${advice}` } as const;
}

/** Kubernetes cannot take a deletion back. No command is offered that would lose messages. */
function deletionAdvice({
  metadata: { name, namespace },
  spec: { storage },
}: ScalingFacts): string {
  const drain = 'The set was deleted, but runs on. To drain it, add another broker set';
  if (storage.ephemeral !== undefined || storage.retention.whenDeleted === 'Delete') {
    return `${drain}. The annotation ${annotations.deleteWithoutDrain.name} would delete it with all its messages`;
  }
  const command = `kubectl annotate brokerset ${name} -n ${namespace} --overwrite ${annotations.deleteWithoutDrain.name}=true`;
  return `${drain}. To keep it, run \`${command}\`: its brokers then stop, and a cluster that lists the set starts them again with all messages`;
}
