/**
 * Decides which mistakes in settings prevent startup. RocketMQ starts even with unknown keys and
 * unreadable values. Gantry starts too, and logs a warning. The exception is a line that seems meant to
 * restrict access or to keep data (ADR 46).
 */
import { isDerived, type Option, type Options } from './options.ts';
import {
  findMeantKey,
  isKnown,
  ownMember,
  readSetting,
  type SettingReading,
} from './read-setting.ts';
import { bareValue, LOSS, OPEN, riskOfWords } from './risky-words.ts';
import type { Schema } from './schema.ts';

type Keys = Pick<Schema<Options>, 'role' | 'options' | 'elsewhere' | 'isRoleOfRocketmq'>;

/** Patterns for the options whose mistakes must not be ignored, each with the risk of ignoring one. */
const GUARDED: readonly (readonly [RegExp, string])[] = [
  [/^(?:tls|acl|auth)|Tls|TLS|Acl|ACL|Auth|(?:Cert|Key|User)Path$/, OPEN],
  [/^(?:bindAddress|managementAddress|metricsPromExporterHost|proxyProtocolSenders)$/, OPEN],
  [/^(?:brokerPermission|configBlackList|signAsRole|brokerConfigPaths?)$/, OPEN],
  [/storePath|^kvConfigPath$|^backup|^restore|^retention/i, LOSS],
  [/^broker(?:Name|ClusterName|Id|Role)$|^haMasterAddress$|inSync/i, LOSS],
  [/dLeger|^jRaft|^controller(?:Addr|Type)$|^enableControllerMode$/i, LOSS],
  [/^(?:flushDiskType|fileReservedTime|cleanFileForciblyEnable|messageDelayLevel)$/, LOSS],
  [/^(?:diskSpaceCleanForciblyRatio|timerWheelEnable|enableLmq)$/, LOSS],
];

/** Options where a larger value keeps more data. Invalid values <= the default are safe to ignore. */
const KEEPING = new Set(['fileReservedTime', 'diskSpaceCleanForciblyRatio']);

/** The least careful value of some options. No default keeps less, so it is safe to ignore. */
const LEAST_CAREFUL = new Map([
  ['cleanFileForciblyEnable', 'true'],
  ['flushDiskType', 'async_flush'],
  ['inSyncReplicas', '1'],
  ['minInSyncReplicas', '1'],
]);

/** Flags that keep more data when they are off, which is what an unreadable value means. */
const CAREFUL_WHEN_OFF = new Set(['enableAutoInSyncReplicas']);

/** Matches a text that begins like a number and is not an IP address. */
const NUMBER = /^[-+(]?\d(?!\d*\.\d+\.)/;

/** Like `readSetting`, but most mistakes are only warnings. For settings written for RocketMQ. */
export function readTolerantly(
  schema: Keys,
  key: string,
  raw: string,
  mayBeNote = false,
): SettingReading {
  const reading = readSetting(schema, key, raw, mayBeNote);
  if (reading.kind !== 'wrong' || schema.isRoleOfRocketmq !== true) return reading;
  const option = ownMember(schema.options, key);
  // A malformed address stays an error, as it is in RocketMQ.
  if (option?.type === 'addresses') return reading;
  const { message } = reading;
  const ofWords = isKnown(schema, key) ? undefined : riskOfWords(key, raw);
  const risk = ofWords ?? findRisk(schema, key, bareValue(raw));
  if (risk !== undefined) {
    const isExplained = Object.hasOwn(schema.elsewhere.refused, key);
    return isExplained
      ? reading
      : {
          kind: 'wrong',
          message: `${message} (${risk}). Correct it, or remove it if it is not needed`,
        };
  }
  if (option?.type === 'flag') {
    return { kind: 'value', value: false, remark: `${message} (false holds)` };
  }
  return { kind: 'no effect', remark: `${message} (it is ignored)` };
}

/** Whether an option of this name restricts access or keeps data. */
export function isGuarded(key: string): boolean {
  return GUARDED.some(([form]) => form.test(key));
}

function findRisk(schema: Keys, key: string, value: string): string | undefined {
  const meant = findMeantKey(schema, key) ?? '';
  const risk = riskOf(schema, meant);
  if (risk !== undefined) {
    return holdsAnyway(schema, meant, value, meant !== key) ? undefined : risk;
  }
  if (key.startsWith('tls.')) return OPEN;
  return findHiddenRisk(schema, key, value);
}

function riskOf({ options, elsewhere }: Keys, key: string): string | undefined {
  const isRefused = Object.hasOwn(elsewhere.refused, key);
  if (!isRefused && !Object.hasOwn(options, key)) return undefined;
  return GUARDED.find(([form]) => form.test(key))?.[1] ?? (isRefused ? LOSS : undefined);
}

/** Whether ignoring the line is harmless, because the server behaves as the line intends anyway. */
function holdsAnyway(schema: Keys, key: string, value: string, isMisspelt: boolean): boolean {
  const option = ownMember(schema.options, key);
  if (option === undefined) return readSetting(schema, key, value).kind === 'as it is';
  if (option.type === 'flag' && !isMisspelt) {
    return CAREFUL_WHEN_OFF.has(key) || /^(?:false|no|off|0)$/i.test(value);
  }
  // `brokerIP=10.0.0.1` is not a misspelling of `brokerId`.
  if (isMisspelt && option.type === 'integer' && !NUMBER.test(value)) return true;
  return isMetByDefault(key, option, value);
}

function isMetByDefault(key: string, option: Option<unknown>, value: string): boolean {
  const { fallback } = option;
  if (LEAST_CAREFUL.get(key) === value.toLowerCase()) return true;
  if (isDerived(fallback) || value === '') return false;
  if (KEEPING.has(key)) return Number(value) <= Number(fallback);
  return option.print(fallback).toLowerCase() === value.toLowerCase();
}

/** Finds a `GUARDED` key that is hidden by a prefix, `export`, a missing line break or nesting. */
function findHiddenRisk(schema: Keys, key: string, value: string): string | undefined {
  const plain = (text: string): string => text.replace(/[._-]/g, '').toLowerCase();
  const line = plain(`${key} ${value} `).replace(/\W+/g, ' ');
  const last = value.split(/[=:]/).at(-1)?.trim() ?? '';
  const isOneSetting = value.split(/[=:]/).length <= 2;
  return Object.keys({ ...schema.options, ...schema.elsewhere.refused })
    .filter((name) => line.includes(`${plain(name)} `))
    .filter((name) => !(isOneSetting && last !== '' && holdsAnyway(schema, name, last, true)))
    .map((name) => riskOf(schema, name))
    .find((risk) => risk !== undefined);
}
