/** `gantry migrate check`. It writes nothing except the file that `--manifest` names. */
import { writeFileSync } from 'node:fs';
import { CommandError, DEFAULT_STATE } from '../../runtime/command/mod.ts';
import { nodeDisk } from '../../runtime/node/mod.ts';
import { withConnection } from '../admin/connection.ts';
import { type ConnectionOptions, invoke } from '../admin/invoke.ts';
import { thisHost } from '../configuration.ts';
import { print, printJson, showLines } from '../output.ts';
import { table } from '../table.ts';
import {
  GUIDE,
  type LocalSources,
  manifestOf,
  type Report,
  reportOf,
  Survey,
  surveyMachine,
  surveyRunning,
  VERDICTS,
} from './plan/mod.ts';

export interface CheckFlags extends LocalSources, Omit<ConnectionOptions, 'state'> {
  readonly manifest?: string;
}

export async function check(flags: CheckFlags): Promise<void> {
  const { nameserver, configFile, file, store } = flags;
  const sources = [nameserver, configFile, file].filter((one) => one !== undefined);
  // Allow only one source, because two sources would count each broker twice.
  if (sources.length > 1 || (sources.length === 0 && store === undefined)) {
    const expected = 'one of -n, -c and -f, or --store, which also goes with each of them';
    throw new CommandError('Usage', `Cannot tell what to check: expected ${expected}`);
  }
  // Use an empty environment, because the servers do not have the variables of this shell.
  const machine = { disk: nodeDisk, host: { ...thisHost(), environment: {} } };
  const survey = new Survey();
  if (nameserver === undefined) {
    conclude(surveyMachine(survey, flags, machine), flags);
    return;
  }
  await invoke({ ...flags, state: DEFAULT_STATE }, async (invocation) => {
    await withConnection(invocation, (to) => surveyRunning(survey, to, machine.host));
    invocation.stopWaiting();
    conclude(surveyMachine(survey, flags, machine), flags);
  });
}

function conclude(survey: Survey, { manifest: file, output }: CheckFlags): void {
  const manifest = file === undefined ? undefined : manifestOf(survey);
  const report = reportOf(survey);
  if (output === 'json') printJson(report);
  else print(reportText(report));
  if (file !== undefined) writeManifest(file, manifest);
  if (report.isBlocked) throw new CommandError('Blocked', 'Cannot move this cluster as it is');
}

function writeManifest(file: string, text: string | undefined): void {
  if (text === undefined) {
    const why = 'no broker is known, or the report says why its RocketMQCluster is left out';
    throw new CommandError('Refused', `Cannot write ${file}: ${why}`);
  }
  try {
    writeFileSync(file, text, { flag: 'wx' });
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const why = code === 'EEXIST' ? 'it exists; name a new file' : message;
    throw new CommandError('Failed', `Cannot write ${file}: ${why}`, { cause });
  }
}

function reportText({ groups, topics, consumerGroups, findings }: Report): string {
  const rows = groups.map((one) => [one.name, one.topology, String(one.replicas), one.guide]);
  return [
    rows.length === 0
      ? `The topology is unknown without -n, -f or the file of a broker. See ${GUIDE}`
      : table(['GROUP', 'TOPOLOGY', 'BROKERS', 'GUIDE'], rows),
    `Topics: ${topics}. Consumer groups: ${consumerGroups}.`,
    ...VERDICTS.toReversed().map((verdict) => sectionOf(verdict, findings)),
  ].join('\n\n');
}

function sectionOf(verdict: string, findings: Report['findings']): string {
  const lines = findings
    .filter((one) => one.verdict === verdict)
    .map(({ subject, text }) => showLines(`  ${subject}: ${text}`));
  return lines.length === 0 ? `Nothing ${verdict}.` : [`What ${verdict}:`, ...lines].join('\n');
}
