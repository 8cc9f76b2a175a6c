/**
 * Checks settings against the option tables that servers use at startup. Findings never quote a secret.
 * A member of a DLedger group is also compared with the brokers that the survey has so far.
 */
import { type BrokerConfig, brokerSchema, FAST_PORT_BELOW, peersOf } from '../../../broker/mod.ts';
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
} from '../../../runtime/config/mod.ts';
import { isSyncMaster } from './copies.ts';
import { addBrokerSteps } from './extra-steps.ts';
import { differingKeys } from './left-out.ts';
import { judgeServerUser } from './server-user.ts';
import type { Settings, Survey, SurveyedBroker } from './survey.ts';

// Names the settings that protect more here than in RocketMQ, where each needs a second switch.

const IMPLIED = [
  {
    key: 'tls.server.mode',
    ours: 'enforcing',
    theirs: 'permissive',
    effect: 'connections without TLS fail',
  },
  {
    key: 'tls.server.authClient',
    ours: true,
    theirs: false,
    effect: 'client certificates of other authorities fail',
  },
  {
    key: 'tls.client.authServer',
    ours: true,
    theirs: false,
    effect: 'calls to servers with an untrusted certificate or a wrong name fail',
  },
  {
    key: 'authorizationEnabled',
    ours: 'withRules',
    theirs: false,
    effect: 'rules bind their users, and only Super users change users and settings',
  },
];

function judgeImpliedProtection(
  survey: Survey,
  subject: string,
  config: Readonly<Record<string, unknown>>,
  given: ReadonlySet<string>,
): void {
  for (const { key, ours, theirs, effect } of IMPLIED) {
    if (given.has(key) || config[key] !== ours) continue;
    const text = `its settings imply ${key}=${ours}, so ${effect}; RocketMQ has ${key}=${theirs}`;
    survey.add('differs', subject, text);
  }
}

// When a setting changes, RocketMQ 5 saves all its keys in the broker's file, with its own defaults.
// Gantry takes each line as a person's choice. So a saved default that loses messages blocks the move.

/** Hardly anybody writes these keys by hand. */
const SAVED_KEYS = ['haFlowControlEnable', 'maxHaTransferByteInSecond'] as const;

interface UnsafeDefault {
  readonly key: keyof BrokerConfig;
  readonly value: string;
  readonly matters: (config: BrokerConfig) => boolean;
  readonly result: string;
}

const UNSAFE_DEFAULTS: readonly UnsafeDefault[] = [
  {
    key: 'inSyncReplicas',
    value: '1',
    matters: isSyncMaster,
    result: 'this SYNC_MASTER waits for no slave',
  },
  {
    key: 'allAckInSyncStateSet',
    value: 'false',
    matters: ({ enableControllerMode }) => enableControllerMode,
    result: 'sends wait for no replica',
  },
  {
    key: 'minInSyncReplicas',
    value: '1',
    matters: ({ enableControllerMode }) => enableControllerMode,
    result: 'a master without replicas acknowledges sends',
  },
  {
    key: 'cleanFileForciblyEnable',
    value: 'true',
    matters: () => true,
    result: 'a full disk removes unread messages',
  },
];

function judgeSavedDefaults(
  survey: Survey,
  { settings, subject }: { readonly subject: string; readonly settings: Settings },
  config: BrokerConfig,
): void {
  if (!SAVED_KEYS.every((key) => settings.has(key))) return;
  for (const { key, matters, result, value } of UNSAFE_DEFAULTS) {
    if (settings.get(key) !== value || !matters(config)) continue;
    const remedy = `Remove ${key}=${value}. If it is your choice, remove ${SAVED_KEYS[0]} instead, which marks a saved file`;
    survey.add('blocks', subject, `${result}, because RocketMQ has saved its default. ${remedy}`);
  }
}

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

/** The members of a DLedger group refuse each other if these settings differ. */
const SHARED_KEYS = ['brokerName', 'mappedFileSizeCommitLog'] as const;

function judgeSharedKeys(survey: Survey, subject: string, config: BrokerConfig): void {
  const group = groupOf(config);
  if (group === undefined) return;
  const other = survey.brokers.find((broker) => groupOf(broker.config) === group)?.config;
  for (const key of SHARED_KEYS) {
    if (other === undefined || other[key] === config[key]) continue;
    const clash = `${key} is ${config[key]}, but ${other.dLegerSelfId} with the same dLegerPeers has ${other[key]}`;
    survey.add('blocks', subject, `${clash}: give all members of a DLedger group the same value`);
  }
}

/**
 * Checks whether another broker on the host uses this broker's `haListenPort`. Gantry needs that port
 * in DLedger mode, but RocketMQ does not.
 */
function judgePorts(survey: Survey, subject: string, config: BrokerConfig): void {
  const own = memberOf(config);
  for (const broker of survey.brokers) {
    const other = memberOf(broker.config);
    if (own === undefined || other?.host !== own.host || other.name === own.name) continue;
    for (const [one, neighbour] of [
      [own, other],
      [other, own],
    ] as const) {
      if (!neighbour.ports.includes(one.haListenPort)) continue;
      const clash = `haListenPort of ${one.name} is ${one.haListenPort}, which ${neighbour.name} uses on the same host`;
      survey.add('blocks', subject, `${clash}: set it to a free port`);
    }
  }
}

function groupOf(config: BrokerConfig): string | undefined {
  if (memberOf(config) === undefined) return undefined;
  const places = peersOf(config).map(({ place }) => `${hostOf(config, place.host)}:${place.port}`);
  return places.toSorted().join(';');
}

/** Adds `brokerIP1` to a loopback address, so that loopback addresses of two machines differ. */
function hostOf({ brokerIP1 }: BrokerConfig, host: string): string {
  return host === 'localhost' || host.startsWith('127.') ? `${host} of ${brokerIP1}` : host;
}

/** A DLedger member's host and ports. Undefined for other brokers, whose settings name no host. */
function memberOf(config: BrokerConfig) {
  const { brokerName, dLegerSelfId, enableDLegerCommitLog, haListenPort, listenPort } = config;
  const place = peersOf(config).find(({ id }) => id === dLegerSelfId)?.place;
  if (!enableDLegerCommitLog || place === undefined) return undefined;
  const ports = [listenPort, listenPort - FAST_PORT_BELOW, haListenPort, place.port];
  return {
    name: `${dLegerSelfId} of ${brokerName}`,
    host: hostOf(config, place.host),
    haListenPort,
    ports,
  };
}
