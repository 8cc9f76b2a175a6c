/**
 * Checks settings against the option tables that servers use at startup. Findings never quote a secret.
 */
import { brokerSchema } from '../broker/mod.ts';
import {
  ConfigError,
  type ConfigOf,
  type Host,
  isKnown,
  loadConfig,
  type Options,
  readJsonSettings,
  readSettingsFile,
  readTolerantly,
  type Schema,
} from '../config/mod.ts';
import { addBrokerSteps } from './extra-steps.ts';
import { judgeImpliedProtection } from './implied-protection.ts';
import { differingKeys } from './left-out.ts';
import { judgePorts, judgeSharedKeys } from './members.ts';
import { judgeSavedDefaults } from './saved-defaults.ts';
import { judgeServerUser } from './server-user.ts';
import type { Settings, Survey, SurveyedBroker } from './survey.ts';

export interface Source {
  readonly subject: string;
  readonly settings: Settings;
  readonly host: Host;
  /** Whether the settings come from a running server, which also lists keys that are not in its file. */
  readonly isRunning?: boolean;
  /** Whether new groups replace this broker, so that no Gantry broker starts with these settings. */
  readonly isReplaced?: boolean;
}

/** RocketMQ's defaults that differ from Gantry's. Tests check the `broker` ones against RocketMQ. */
export const OTHER_DEFAULTS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  broker: {
    allAckInSyncStateSet: 'false',
    brokerHeartbeatInterval: '1000',
    cleanFileForciblyEnable: 'true',
    controllerHeartBeatTimeoutMills: '10000',
    flushIntervalCommitLog: '500',
    haMaxTimeSlaveNotCatchup: '15000',
    maxLiteSubscriptionCount: '100000',
    maxTransferBytesOnMessageInDisk: '65536',
    maxTransferCountOnMessageInDisk: '8',
    minInSyncReplicas: '1',
    syncBrokerMetadataPeriod: '5000',
  },
  controller: { scanNotActiveBrokerInterval: '5000' },
  proxy: { enableBatchAck: 'false', useEndpointPortFromRequest: 'false' },
};

const POPPED = 'run `mqadmin exportPopRecord`, stop RocketMQ, and remove the folder kvStore';

/**
 * Keys that make RocketMQ keep data where Gantry does not read it. Gantry would start with these keys,
 * so the check reports them, even if it cannot see the store. Each value says what to do about the
 * data.
 */
export const DATA_ELSEWHERE: Readonly<Record<string, string>> = {
  messageStorePlugIn:
    'run that command, or let consumers read the messages that only the plug-in has',
  popConsumerKVServiceEnable: POPPED,
  popConsumerKVServiceInit: POPPED,
  rocksdbCQDoubleWriteEnable: 'stop RocketMQ, and remove the folder consumequeue',
};

export function settingsIn(survey: Survey, name: string, text: string | Buffer): Settings {
  const { settings, problems } = name.endsWith('.json')
    ? readJsonSettings({ name, text })
    : readSettingsFile({ name, text }, (key) => isKnown(brokerSchema, key));
  // Omit the parser's message, because it may quote a line that contains a password.
  for (const { place } of problems) survey.add('blocks', name, `${place} cannot be read`);
  for (const { key, mayBeNote } of settings) if (mayBeNote) survey.possibleNotes.add(key);
  return new Map(settings.map(({ key, raw }) => [key, raw.trim()]));
}

/** Adds findings about the settings, and returns the configuration that the usable ones give. */
export function judgeSettings<T extends Options>(
  survey: Survey,
  schema: Schema<T>,
  source: Source,
): ConfigOf<T> {
  const { subject, settings, host } = source;
  const usable = [...settings].filter((setting) => judgeSetting(survey, schema, source, setting));
  const sources = {
    assignments: usable.map(([key, raw]) => `${key}=${raw}`),
    host,
    isFromScript: true,
  };
  try {
    loadConfig(schema, sources);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    for (const { message } of error.problems) survey.add('blocks', subject, message);
  }
  if (!survey.findings.some((one) => one.subject === subject && one.verdict === 'blocks')) {
    survey.add('works', subject, `a ${schema.role} of Gantry accepts these settings`);
  }
  const unchecked = { ...schema, check: () => [], checkAtStart: () => [] };
  const { config, given } = loadConfig(unchecked, sources);
  judgeImpliedProtection(survey, subject, config, given);
  const { role, options } = schema;
  const defaults = loadConfig(unchecked, { host }).config;
  const stated = statedOf(role, source);
  for (const [key, theirs] of Object.entries(OTHER_DEFAULTS[role] ?? {})) {
    if (given.has(key) && stated.has(key)) continue;
    const ours = options[key]?.print(defaults[key]);
    const owners = role === 'proxy' ? 'proxies' : `${role}s`;
    survey.add('differs', `defaults of ${owners}`, `${key} is ${ours}, in RocketMQ ${theirs}`);
  }
  // Report the settings of other roles as left out, because the manifest gets only broker settings.
  if (role !== 'broker') survey.leaveOut(subject, differingKeys(options, config, stated));
  return config;
}

export function judgeBroker(
  survey: Survey,
  source: Source,
  more: Pick<SurveyedBroker, 'isInContainer' | 'placement'>,
): SurveyedBroker {
  const config = judgeSettings(survey, brokerSchema, source);
  const isFetched = config.fetchNamesrvAddrByAddressServer && config.namesrvAddr.length === 0;
  if (isFetched && config.rmqAddressServerDomain === '') {
    const text =
      'its address server has no default host here: set rmqAddressServerDomain or namesrvAddr';
    survey.add('blocks', source.subject, text);
  }
  const settings = statedOf('broker', source);
  addBrokerSteps(survey, source.subject, config);
  if (source.isReplaced !== true && source.isRunning !== true) {
    judgeSavedDefaults(survey, source, config);
  }
  judgePorts(survey, source.subject, config);
  judgeSharedKeys(survey, source.subject, config);
  const broker = { config, settings, ...more };
  survey.brokers.push(broker);
  if (source.isReplaced !== true) judgeServerUser(survey, config.brokerName);
  return broker;
}

function statedOf(role: string, { settings, isRunning }: Source): Settings {
  const defaults = isRunning ? OTHER_DEFAULTS[role] : undefined;
  return new Map([...settings].filter(([key, raw]) => defaults?.[key] !== raw));
}

/** Returns whether a Gantry server would use the setting's value. */
function judgeSetting<T extends Options>(
  survey: Survey,
  schema: Schema<T>,
  { subject, isRunning }: Source,
  [key, raw]: readonly [string, string],
): boolean {
  if (isRunning && !isKnown(schema, key)) {
    survey.add('differs', subject, `${key} is unknown here, and has no effect`);
    return false;
  }
  const reading = readTolerantly(schema, key, raw, survey.possibleNotes.has(key));
  if (reading.kind === 'wrong') {
    survey.add('blocks', subject, reading.message);
    return false;
  }
  if (reading.kind === 'as it is') return false;
  const remedy = Object.hasOwn(DATA_ELSEWHERE, key) ? DATA_ELSEWHERE[key] : undefined;
  if (remedy !== undefined) {
    survey.add('blocks', subject, `${reading.remark}; ${remedy}. Then remove this key`);
  } else if (reading.remark !== undefined) survey.add('differs', subject, reading.remark);
  else if (reading.kind === 'no effect' && !isRunning) {
    survey.add('works', subject, `${key} has no meaning here, and is ignored`);
  }
  return reading.kind === 'value';
}
