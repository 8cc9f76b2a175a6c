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
