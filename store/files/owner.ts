/**
 * The owner of a store is the broker that opened it first. If volumes or folders are mixed up,
 * another broker must not serve its messages as its own.
 *
 *     gantry-owner.json   {"clusterName":"shop","brokerName":"broker-a"}   ours; RocketMQ ignores it
 *     brokerIdentity      shop#broker-a#2   RocketMQ's, written under a controller; only read here
 *
 * The broker id does not matter: the members of a broker group hold the same messages and can swap
 * roles. A store without either file, as written by RocketMQ, belongs to the first broker that
 * opens it.
 */
import type { Disk } from '../../runtime/mod.ts';
import { StoreError } from './store-error.ts';
import { readText, writeText } from './store-files.ts';

export interface StoreOwner {
  readonly clusterName: string;
  readonly brokerName: string;
}

export function ownerOf(disk: Disk, folder: string): StoreOwner | undefined {
  return (
    findOwner(disk, `${folder}/gantry-owner.json`, fromJson) ??
    findOwner(disk, `${folder}/brokerIdentity`, fromLine)
  );
}

/**
 * Removes the recorded owner if it is another broker of the cluster `from`, so that `owner` can
 * take the store. Used when a backup is restored under another name.
 */
export async function releaseStore(
  disk: Disk,
  folder: string,
  { from, owner }: { readonly from: string; readonly owner: StoreOwner },
): Promise<void> {
  const found = ownerOf(disk, folder);
  if (found?.clusterName !== from || isSame(found, owner)) return;
  for (const name of ['brokerIdentity', 'gantry-owner.json']) {
    await disk.remove(`${folder}/${name}`);
  }
}

/** Throws if the store belongs to another broker. A store without an owner gets `owner`. */
export function requireOwner(disk: Disk, folder: string, owner: StoreOwner): void {
  const own = `${folder}/gantry-owner.json`;
  const found = findOwner(disk, own, fromJson);
  requireSame(found, owner, folder);
  requireSame(findOwner(disk, `${folder}/brokerIdentity`, fromLine), owner, folder);
  if (found !== undefined) return;
  const { clusterName, brokerName } = owner;
  writeText(disk, own, `${JSON.stringify({ clusterName, brokerName })}\n`);
}

function requireSame(found: StoreOwner | undefined, owner: StoreOwner, folder: string): void {
  if (found === undefined || isSame(found, owner)) return;
  throw new StoreError(
    'WrongIdentity',
    `Cannot open ${folder}: it belongs to ${show(found)}, this is ${show(owner)}. Start it with brokerClusterName=${found.clusterName} brokerName=${found.brokerName} or with another storePathRootDir; restoredFromCluster=${found.clusterName} gives the messages to this broker permanently`,
  );
}

function isSame(one: StoreOwner, other: StoreOwner): boolean {
  return one.clusterName === other.clusterName && one.brokerName === other.brokerName;
}

function show({ clusterName, brokerName }: StoreOwner): string {
  return `broker "${brokerName}" of cluster "${clusterName}"`;
}

/** Also returns undefined if the file is incomplete because the process died while writing it. */
function findOwner(
  disk: Disk,
  path: string,
  parse: (text: string) => StoreOwner | undefined,
): StoreOwner | undefined {
  return disk.exists(path) ? parse(readText(disk, path)) : undefined;
}

function fromJson(text: string): StoreOwner | undefined {
  const [, clusterName] = /"clusterName"\s*:\s*"([^"]+)"/.exec(text) ?? [];
  const [, brokerName] = /"brokerName"\s*:\s*"([^"]+)"/.exec(text) ?? [];
  return clusterName === undefined || brokerName === undefined
    ? undefined
    : { clusterName, brokerName };
}

function fromLine(text: string): StoreOwner | undefined {
  const [clusterName = '', brokerName = '', brokerId] = text.trim().split('#');
  return brokerId === undefined ? undefined : { clusterName, brokerName };
}
