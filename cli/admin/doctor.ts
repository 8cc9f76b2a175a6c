/** `gantry doctor`: surveys a cluster once, and prints what is wrong with it. */
import { findProblems, Surveyor } from '../../admin/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { showLines } from '../output.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';

/** Slow servers get more time than in the dashboard, because this command asks only once. */
const WAIT_MS = 4000;
const INDENT = 'critical  '.length;

export async function doctor(
  invocation: Invocation,
  { controller }: { readonly controller?: string | undefined },
): Promise<void> {
  const survey = await withConnection(invocation, async (connection) => {
    const controllers = controller === undefined ? [] : [controller];
    const surveyor = new Surveyor(connection, { controllers, waitMs: WAIT_MS });
    const topology = await surveyor.readTopology();
    connection.onProgress('Reading topics and groups');
    return { topology, tables: await surveyor.readTables(topology) };
  });
  const findings = findProblems(survey);
  if (invocation.form === 'json') invocation.print(JSON.stringify(findings, undefined, 2));
  else if (findings.length === 0) invocation.print('No problems found');
  else {
    const lines = findings.flatMap(({ advice, severity, summary }) => [
      severity.padEnd(INDENT) + summary,
      ' '.repeat(INDENT) + advice,
    ]);
    invocation.print(showLines(lines.join('\n')));
  }
  const count = findings.filter(({ severity }) => severity === 'critical').length;
  if (count === 0) return;
  const problems = count === 1 ? '1 critical problem' : `${count} critical problems`;
  throw new CommandError('Unhealthy', `The cluster has ${problems}`);
}
