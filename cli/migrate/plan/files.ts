/**
 * Examines the configuration files of servers, and the stores that they name if these are on this
 * machine.
 */
import { basename, resolve } from 'node:path';
import { controllerSchema } from '../../../controller/mod.ts';
import { nameServerSchema } from '../../../nameserver/mod.ts';
import { proxySchema } from '../../../proxy/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { checkTls, type Host, type Options, tlsOptions } from '../../../runtime/config/mod.ts';
import { type Disk, decodeFile, readBytes } from '../../../runtime/mod.ts';
import { brokerFilesOf, containerSchema, INHERITED_KEYS } from '../../container/server/mod.ts';
import { surveyResources } from './apache-operator.ts';
import { judgeOwnDisk } from './disks.ts';
import { addControllerSteps } from './extra-steps.ts';
import { judgeBroker, judgeSettings, type Source, settingsIn } from './settings.ts';
import { surveyStore, surveyStoreFolder } from './stores.ts';
import type { Survey } from './survey.ts';

export interface Machine {
  readonly disk: Disk;
  readonly host: Host;
}

type Judge = (survey: Survey, source: Source, machine: Machine) => void;

/** Detects a file's role. The first row that matches a key wins; otherwise the file's name decides. */
const ROLES: readonly { readonly key?: RegExp; readonly name: RegExp; readonly judge: Judge }[] = [
  { key: /^brokerConfigPaths$/, name: /container/i, judge: judgeContainer },
  { key: /^broker(?:Name|ClusterName|Id|Role)$/, name: /broker/i, judge: judgeBrokerFile },
  { key: /^enableControllerInNamesrv$|^kvConfigPath$/, name: /names/i, judge: judgeNameServer },
  { key: /^controllerDLeger|^jraft/i, name: /controller/i, judge: judgeController },
  { name: /tls|ssl/i, judge: judgeTlsFile },
];

/** RocketMQ's servers read this file if it exists, unless `-Dtls.config.file` names another. */
const USUAL_TLS_FILE = '/etc/rocketmq/tls.properties';
const TLS_FILE = {
  role: 'server',
  options: tlsOptions,
  elsewhere: { refused: {}, ignored: ['tls.config.file'] },
  isRoleOfRocketmq: true,
  check: checkTls,
} as const;

export interface LocalSources {
  readonly configFile?: readonly string[];
  readonly store?: readonly string[];
  readonly file?: readonly string[];
}

export function surveyMachine(survey: Survey, sources: LocalSources, machine: Machine): Survey {
  const { configFile = [], file: resources = [], store = [] } = sources;
  const usual =
    configFile.length > 0 && machine.disk.exists(USUAL_TLS_FILE) ? [USUAL_TLS_FILE] : [];
  for (const file of new Set([...configFile, ...usual])) surveyFile(survey, file, machine);
  if (resources.length > 0) {
    const texts = resources.map((file) => [file, decodeFile(requireFile(machine, file))] as const);
    surveyResources(survey, new Map(texts), machine.host);
  }
  for (const folder of store) surveyStoreFolder(survey, machine.disk, resolve(folder));
  return survey;
}

function surveyFile(survey: Survey, file: string, machine: Machine): void {
  const source = readSource(survey, file, machine);
  if (file.endsWith('.json')) {
    survey.counts.proxies++;
    const { authenticationEnabled } = judgeSettings(survey, proxySchema, source);
    survey.hasClosedProxy ||= authenticationEnabled;
    return;
  }
  const keys = [...source.settings.keys()];
  const role =
    ROLES.find(({ key }) => key && keys.some((one) => key.test(one))) ??
    ROLES.find(({ name }) => name.test(basename(file)));
  if (role === undefined) {
    const expected = 'broker, container, namesrv, controller or tls in its name';
    throw new CommandError('Usage', `Cannot tell which server reads ${file}: expected ${expected}`);
  }
  role.judge(survey, source, machine);
}

/** Checks a name server and its embedded controller. As at startup, each skips the other's keys. */
export function judgeNameServer(survey: Survey, source: Source): void {
  survey.counts.nameServers++;
  if (source.settings.get('enableControllerInNamesrv')?.toLowerCase() !== 'true') {
    judgeSettings(survey, nameServerSchema, source);
    return;
  }
  const partOf = (own: Options, other: Options): Source => {
    const pairs = [...source.settings].filter(([key]) => key in own || !(key in other));
    return { ...source, settings: new Map(pairs) };
  };
  const ofNames = nameServerSchema.options;
  const ofController = controllerSchema.options;
  judgeSettings(survey, nameServerSchema, partOf(ofNames, ofController));
  judgeController(survey, partOf(ofController, ofNames));
}

function requireFile({ disk, host }: Machine, file: string): Buffer {
  const path = resolve(host.workingFolder ?? '', file);
  if (disk.exists(path)) return readBytes(disk, path);
  throw new CommandError('NotFound', `Cannot read ${file}: there is no such file`);
}

function readSource(survey: Survey, file: string, machine: Machine): Source {
  const settings = settingsIn(survey, file, requireFile(machine, file));
  return { subject: file, settings, host: machine.host };
}

function judgeTlsFile(survey: Survey, source: Source): void {
  judgeSettings(survey, TLS_FILE, source);
}

function judgeController(survey: Survey, source: Source): void {
  survey.counts.controllers++;
  addControllerSteps(survey);
  judgeSettings(survey, controllerSchema, source);
}

function judgeBrokerFile(
  survey: Survey,
  source: Source,
  { disk }: Machine,
  isInContainer = false,
): void {
  const { config } = judgeBroker(survey, source, { isInContainer });
  judgeOwnDisk(survey, source, config, disk);
  const folder = config.storePathRootDir;
  if (disk.exists(folder)) surveyStore(survey, disk, folder, config);
  else survey.add('differs', source.subject, `its store was not checked: there is no ${folder}`);
}

function judgeContainer(survey: Survey, source: Source, machine: Machine): void {
  const config = judgeSettings(survey, containerSchema, source);
  const inherited = [...source.settings].filter(([key]) => INHERITED_KEYS.includes(key));
  for (const file of brokerFilesOf(config)) {
    if (!machine.disk.exists(resolve(machine.host.workingFolder ?? '', file))) {
      survey.add('blocks', source.subject, `brokerConfigPaths names ${file}, which is not there`);
      continue;
    }
    const own = readSource(survey, file, machine);
    const settings = new Map([...inherited, ...own.settings]);
    judgeBrokerFile(survey, { ...own, settings }, machine, true);
  }
}
