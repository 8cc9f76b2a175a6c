/** `gantry backups list`, `restore`, `check` and `prune`: the backups in a bucket. */
import { resolve } from 'node:path';
import {
  brokerSchema,
  checkBackup,
  listBackups,
  neededKeyIds,
  removeExpired,
  removeWithKey,
  restoreFromBucket,
  windowsOf,
} from '../../broker/mod.ts';
import {
  type Bucket,
  BucketError,
  type BucketSettings,
  openBucket,
} from '../../network/bucket/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { configuration } from '../configuration.ts';
import { type OutputForm, print } from '../output.ts';
import { rowsText } from '../table.ts';

interface BucketFlags {
  readonly endpoint: string;
  readonly bucket: string;
  readonly prefix?: string;
  readonly region: string;
  readonly virtualHost?: boolean;
  readonly credentials?: string;
  readonly stsEndpoint?: string;
  readonly roleArn?: string;
  readonly podIdentityEndpoint?: string;
  readonly tokenFile?: string;
  readonly ca?: string;
  readonly cluster: string;
}

interface RestoreFlags extends BucketFlags {
  readonly configFile: string;
  readonly group: string;
  readonly id?: string;
  readonly until?: string;
  readonly keys?: string;
}

interface CheckFlags {
  readonly configFile: string;
  readonly scratch: string;
}

interface PruneFlags extends BucketFlags {
  readonly id?: string;
  readonly group?: string;
  readonly days?: string;
  readonly keyId?: string;
  readonly dryRun?: boolean;
}

export async function list(flags: BucketFlags & { readonly output: OutputForm }): Promise<void> {
  const bucket = await openBucket(nodeRuntime(), settingsOf(flags));
  const all = await listBackups(bucket, flags.cluster);
  const byGroup = Map.groupBy(all, ({ id, group }) => `${id} ${group}`);
  const rows = [...byGroup.keys()].sort().flatMap((key) => {
    const backups = byGroup.get(key) ?? [];
    const windows = windowsOf(backups);
    const keys = backups.map(neededKeyIds);
    return backups.map(({ id, group, timeMs, start, end, addedBytes }, index) => ({
      id,
      group,
      time: new Date(timeMs).toISOString(),
      restorableFrom: new Date(
        windows.find(({ untilMs }) => timeMs <= untilMs)?.fromMs ?? timeMs,
      ).toISOString(),
      logBytes: end - start,
      addedBytes,
      keys: keys[index] ?? [],
    }));
  });
  const text = rowsText(flags.output, rows, {
    ID: ({ id }) => id,
    GROUP: ({ group }) => group,
    TIME: ({ time }) => time,
    'RESTORABLE FROM': ({ restorableFrom }) => restorableFrom,
    'LOG BYTES': ({ logBytes }) => String(logBytes),
    'ADDED BYTES': ({ addedBytes }) => String(addedBytes),
    KEYS: ({ keys }) => keys.join(),
  });
  print(text);
}

export async function restore(flags: RestoreFlags): Promise<void> {
  const { configFile: file, cluster, group, id = '', until = '' } = flags;
  const settings = settingsOf(flags);
  const wish = { restoreCluster: cluster, restoreGroup: group, restoreId: id, restoreUntil: until };
  const { config } = configuration(brokerSchema, { file, assignments: [] });
  const runtime = nodeRuntime();
  const open = () => openBucket(runtime, settings);
  const keys = flags.keys !== undefined && { encryptionKeyPath: resolve(flags.keys) };
  const restored = await restoreFromBucket(runtime, { ...config, ...wish, ...keys }, open);
  print(`${config.storePathRootDir} has the messages of ${group} until ${restored.until}.`);
  if (restored.otherGroups.length > 0) {
    print(`The backups of this cluster also have ${restored.otherGroups.join(', ')}.`);
  }
  if (config.retentionStartsAt !== '') return;
  const now = new Date(runtime.clock.wallMs()).toISOString();
  print(
    `They have the age that they had then, and expire at ${config.fileReservedTime} hours. To keep them that long from now, set retentionStartsAt=${now} on all brokers of the group.`,
  );
}

export async function check({ configFile: file, scratch }: CheckFlags): Promise<void> {
  const { config } = configuration(brokerSchema, { file, assignments: [] });
  const runtime = nodeRuntime();
  const open = (settings: BucketSettings) => openBucket(runtime, settings);
  const checked = await checkBackup(runtime, config, { open, scratch: resolve(scratch) });
  const { time, logBytes, tieredObjects } = checked;
  const tiered = tieredObjects > 0 ? `, and ${tieredObjects} tiered objects` : '';
  print(`The backup of ${config.brokerName} from ${time} is whole: ${logBytes} bytes${tiered}.`);
}

export async function prune(flags: PruneFlags): Promise<void> {
  const { cluster, days, dryRun, keyId } = flags;
  requireOneRule(flags);
  const runtime = nodeRuntime();
  const real = await openBucket(runtime, settingsOf(flags));
  const cutoffMs = (ageMs: number): number => runtime.clock.wallMs() - ageMs;
  const { id, all } = await chooseBackups(real, flags);
  const pruneGroup = async (group: string, backups: typeof all): Promise<void> => {
    let objects = 0;
    const bucket: Pick<Bucket, 'list' | 'remove'> = {
      list: (prefix) => real.list(prefix),
      async remove(name) {
        if (!dryRun) await real.remove(name);
        objects++;
      },
    };
    const origin = { cluster, id, group };
    const kept = await (keyId === undefined
      ? removeExpired(bucket, origin, { backups, days: Number(days) }, cutoffMs)
      : removeWithKey(bucket, origin, backups, keyId));
    const counts = `${backups.length - kept.length} of ${backups.length} backups, ${objects} objects`;
    print(`${group}: ${dryRun ? 'would remove' : 'removed'} ${counts}`);
  };
  const failures: string[] = [];
  for (const [group, backups] of Map.groupBy(all, (backup) => backup.group)) {
    await pruneGroup(group, backups).catch((error: unknown) => {
      if (!(error instanceof BucketError || (error as Error).name === 'StoreError')) throw error;
      failures.push(`${group}: ${(error as Error).message}`);
    });
  }
  if (failures.length > 0) throw new CommandError('Failed', failures.join('\n'));
}

function requireOneRule({ days, keyId }: PruneFlags): void {
  const isByDays = /^[1-9]\d{0,3}$/.test(days ?? '') && keyId === undefined;
  if (isByDays || (/^(?:none|[\da-f]{12})$/.test(keyId ?? '') && days === undefined)) return;
  const expected = 'either --days from 1 to 9999, or --key-id as in `gantry backups list`';
  throw new CommandError('Usage', `Cannot prune: expected ${expected}`);
}

async function chooseBackups(bucket: Bucket, { cluster, group, id }: PruneFlags) {
  const all = (await listBackups(bucket, cluster)).filter(
    (one) => one.id === (id ?? one.id) && one.group === (group ?? one.group),
  );
  const [first, ...others] = new Set(all.map((one) => one.id));
  if (first === undefined) {
    const reason = 'there is no such backup. Check prefix, cluster, id and group';
    throw new CommandError('NotFound', `Cannot prune: ${reason}`);
  }
  if (others.length === 0) return { id: first, all };
  const ids = [first, ...others].join(', ');
  throw new CommandError('Usage', `Cannot prune: expected --id with one of ${ids}`);
}

function settingsOf(flags: BucketFlags): BucketSettings {
  const { endpoint, bucket, prefix = '', region, virtualHost = false, credentials, ca } = flags;
  const { stsEndpoint = '', roleArn = '', podIdentityEndpoint = '', tokenFile } = flags;
  const pathOf = (path?: string): string => (path === undefined ? '' : resolve(path));
  return {
    endpoint,
    bucket,
    prefix,
    region,
    isVirtualHost: virtualHost,
    credentialsPath: pathOf(credentials),
    stsEndpoint,
    roleArn,
    podIdentityEndpoint,
    tokenPath: pathOf(tokenFile),
    trustCertPath: pathOf(ca),
  };
}
