/** One survey of a cluster of processes, as `gantry doctor` makes it. */
import { connect, findProblems, Surveyor } from '../../admin/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';

export async function surveyOf(nameServer: string) {
  await using connection = connect(nodeRuntime(), { nameServers: [nameServer] });
  const surveyor = new Surveyor(connection, { waitMs: 4000 });
  const topology = await surveyor.readTopology();
  const tables = await surveyor.readTables(topology);
  const all = findProblems({ topology, tables }).map(({ kind }) => kind);
  // The disk is that of the machine on which the tests run.
  return { topology, tables, kinds: all.filter((kind) => !kind.startsWith('disk')) };
}
