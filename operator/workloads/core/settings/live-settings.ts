/**
 * Plans which settings to send to a running process, so that it matches its configuration file without
 * a restart. Pure.
 *
 * A process is compared with the settings that it would have if it started from the file now. So a
 * removed key returns to its default, and a value that was changed from outside is reset. Keys that the
 * process does not list, and keys in the annotation `gantrymq.io/unmanaged-config`, are ignored. A
 * process of another version has other defaults and may refuse live changes. It gets only the keys that
 * the operator has a reason to set.
 */
import {
  formatRoleFile,
  hashText,
  type KeyTable,
  type Properties,
  type StatedCondition,
} from '../../../../manifest/mod.ts';
import type { Settings } from '../../../admin/mod.ts';
import type { PodFacts } from '../pod-facts.ts';

/** Sends a process the settings that differ. `kind` appears in events, so do not rename it. */
export interface SendSettings {
  readonly kind: 'SendSettings';
  readonly unit: string;
  readonly address: string;
  readonly changes: Settings;
  /** Whether the process had these settings before. If so, somebody else has changed them. */
  readonly isRepair: boolean;
}

/** Labels a pod with its role, for people and Services, and records which settings it has. */
export interface MarkPod {
  readonly kind: 'MarkPod';
  readonly pod: string;
  readonly uid: string;
  readonly role: string | undefined;
  readonly configApplied: string | undefined;
}

/** A unit whose process has answered. */
export interface AskedUnit {
  readonly name: string;
  readonly pod: PodFacts;
  readonly address: string;
  readonly shown: Settings;
  readonly role: string | undefined;
}

export interface SettingsPlan {
  readonly actions: readonly (SendSettings | MarkPod)[];
  /** Hash of all settings that the process should have, for the annotation of its pod. */
  readonly hash: string;
}

export interface SettingsOptions {
  readonly keys: KeyTable;
  readonly unmanaged: ReadonlySet<string>;
  readonly isOtherVersion?: boolean;
}

/** This key is sent even if the file lacks it, because a broker group is opened by removing the key. */
const SET_BY_REMOVAL = 'brokerPermission';

export function planUnitSettings(
  { name, pod, address, shown, role }: AskedUnit,
  properties: Properties,
  options: SettingsOptions,
): SettingsPlan {
  const wanted = managedSettings(properties, options);
  const hash = hashSettings(properties, options);
  const changes = wanted.filter(([key, value]) => key in shown && shown[key] !== value);
  const isRepair = pod.configApplied === hash;
  const updates: SendSettings[] =
    changes.length === 0
      ? []
      : [
          {
            kind: 'SendSettings',
            unit: name,
            address,
            changes: Object.fromEntries(changes),
            isRepair,
          },
        ];
  const configApplied = changes.length === 0 ? hash : pod.configApplied;
  const isMarked = role === pod.roleLabel && configApplied === pod.configApplied;
  const mark = { kind: 'MarkPod', pod: pod.name, uid: pod.uid, role, configApplied } as const;
  return { actions: [...updates, ...(isMarked ? [] : [mark])], hash };
}

export function hashSettings(properties: Properties, options: SettingsOptions): string {
  return hashText(formatRoleFile(Object.fromEntries(managedSettings(properties, options))));
}

function managedSettings(
  properties: Properties,
  { keys, unmanaged, isOtherVersion = false }: SettingsOptions,
): (readonly [string, string])[] {
  return Object.entries(keys.liveSettings(properties))
    .filter(([key]) => !unmanaged.has(key))
    .filter(([key]) => !isOtherVersion || key in properties || key === SET_BY_REMOVAL);
}

// The condition `ConfigApplied`.

export interface SettingsFindings {
  readonly refused: readonly string[];
  readonly outdated: readonly string[];
  /** Units whose process could not be asked. */
  readonly silent: readonly string[];
  /** Units that have not confirmed all of their settings. */
  readonly missing: readonly string[];
}

export function configCondition(findings: SettingsFindings): StatedCondition {
  const { refused, outdated, silent, missing } = findings;
  const type = 'ConfigApplied';
  if (refused.length > 0) {
    const message = `refused: ${refused.join(', ')}`;
    return { type, status: 'False', reason: 'Refused', message };
  }
  if (outdated.length > 0) {
    const message = `pods to be replaced: ${outdated.join(', ')}`;
    return { type, status: 'False', reason: 'WaitingForRestart', message };
  }
  if (silent.length > 0) {
    const message = `cannot be asked: ${silent.join(', ')}`;
    return { type, status: 'Unknown', reason: 'Unknown', message };
  }
  if (missing.length > 0) {
    const message = `not applied yet: ${missing.join(', ')}`;
    return { type, status: 'False', reason: 'Applying', message };
  }
  return { type, status: 'True', reason: 'Applied', message: 'every process shows its settings' };
}

// Keeps settings out of the file of a role if the role would refuse to start with them.

export interface CheckedProperties {
  /** The settings that the role will start with. */
  readonly properties: Properties;
  readonly refused: ReadonlyMap<string, string>;
  /** Why this version would not start even with `properties`. An earlier version may. */
  readonly whyUnstartable?: string;
}

/**
 * Removes from `wanted` the settings that would prevent the role from starting. A refused key keeps its
 * value from `current`, so that a typo neither stops a broker nor resets a setting to its default.
 */
export function checkProperties(
  wanted: Properties,
  current: Properties | undefined,
  keys: KeyTable,
): CheckedProperties {
  const refused = keys.refusals(wanted);
  if (refused.size === 0) return { properties: wanted, refused };
  const now = current ?? {};
  const kept = Object.entries(wanted).flatMap(([key, value]) => {
    if (!refused.has(key)) return [[key, value] as const];
    const before = now[key];
    return before === undefined || before === value ? [] : [[key, before] as const];
  });
  const properties = Object.fromEntries(kept);
  const left = keys.refusals(properties);
  if (left.size === 0) return { properties, refused };
  // Each key is valid by itself, but the combination is invalid. Keep the current file if that helps.
  if (current !== undefined && keys.refusals(current).size === 0) {
    return { properties: current, refused: new Map([...refused, ...left]) };
  }
  const byKey = new Map([...refused].filter(([key]) => !left.has(key)));
  return { properties, refused: byKey, whyUnstartable: [...left.values()].join('; ') };
}
