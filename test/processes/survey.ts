/** One survey of a cluster of processes, as `gantry doctor` makes it. */
import { expect, vi } from 'vitest';
import { connect, findProblems, Surveyor } from '../../admin/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';

export async function surveyOf(nameServer: string) {
  await using connection = connect(nodeRuntime(), { nameServers: [nameServer] });
  const surveyor = new Surveyor(connection, { waitMs: 4000 });
  // On a busy machine, a Java broker needs several seconds for its figures.
  const topology = await vi.waitFor(
    async () => {
      const read = await surveyor.readTopology();
      const replicas = read.brokerGroups.flatMap((group) => group.replicas);
      expect(replicas.filter((it) => it.error === null && it.version === null)).toEqual([]);
      return read;
    },
    { timeout: 60_000 },
  );
  const tables = await surveyor.readTables(topology);
  const all = findProblems({ topology, tables }).map(({ kind }) => kind);
  // The disk is that of the machine on which the tests run.
  return { topology, tables, kinds: all.filter((kind) => !kind.startsWith('disk')) };
}
