/** `gantry migrate check`. The only thing that it writes is the file of `--manifest`. */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { nodeDisk } from '../../runtime/node/mod.ts';
import { withConnection } from '../admin/connection.ts';
import { type ConnectionOptions, invoke } from '../admin/invoke.ts';
import { CommandError } from '../command-error.ts';
import { thisHost } from '../configuration.ts';
import { DEFAULT_STATE } from '../hint.ts';
import { print, printJson } from '../output.ts';
import { surveyResources } from './apache-operator.ts';
import { type Machine, requireFile, surveyFile } from './files.ts';
import { manifestOf } from './manifest.ts';
import { reportOf, reportText } from './report.ts';
import { surveyRunning } from './running.ts';
import { surveyLoneStore } from './stores.ts';
import { Survey } from './survey.ts';

interface LocalSources {
  readonly configFile?: readonly string[];
  readonly store?: readonly string[];
  readonly file?: readonly string[];
}

export interface CheckFlags extends LocalSources, Omit<ConnectionOptions, 'state'> {
  readonly manifest?: string;
}

export async function check(flags: CheckFlags): Promise<void> {
  const { nameserver, configFile, file, store } = flags;
  const sources = [nameserver, configFile, file].filter((one) => one !== undefined);
  // Two of them would count each broker twice.
  if (sources.length > 1 || (sources.length === 0 && store === undefined)) {
    const expected = 'one of -n, -c and -f, or --store, which also goes with each of them';
    throw new CommandError('Usage', `Cannot tell what to check: expected ${expected}`);
  }
  // The variables of this shell are not those of the servers.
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

export function surveyMachine(survey: Survey, sources: LocalSources, machine: Machine): Survey {
  const { configFile = [], file: resources = [], store = [] } = sources;
  for (const file of configFile) surveyFile(survey, file, machine);
  if (resources.length > 0) {
    const texts = resources.map((file) => [file, requireFile(machine, file).toString()] as const);
    surveyResources(survey, new Map(texts), machine.host);
  }
  for (const folder of store) surveyLoneStore(survey, machine.disk, resolve(folder));
  return survey;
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
