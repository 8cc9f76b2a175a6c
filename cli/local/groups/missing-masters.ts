/**
 * Reports which groups of a running cluster have no master, and whether too few controllers run.
 */
import type { ClusterStatus } from '../messages.ts';

export function missingMasters({ supervisor, pods }: ClusterStatus): string[] {
  if (supervisor === null) return [];
  const groups = new Set(pods.flatMap(({ group }) => group ?? []));
  const led = new Set(
    pods.filter(({ master, standby }) => master || standby).map(({ group }) => group),
  );
  const controllers = pods.filter(({ role }) => role === 'controller');
  // Running controllers are not ready while they have no majority.
  const running = controllers.filter(({ pid }) => pid !== null).length;
  const needed = Math.floor(controllers.length / 2) + 1;
  return [
    ...[...groups]
      .filter((group) => !led.has(group))
      .map((group) => `${group} has no master: nobody can send to it`),
    ...(controllers.length === 0 || running >= needed
      ? []
      : [
          `Controllers that run: ${running} of ${controllers.length}; electing a master needs ${needed}`,
        ]),
  ];
}
