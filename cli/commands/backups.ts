/** `gantry backups list` and `gantry backups restore`: the backups in a bucket. */
import { resolve } from 'node:path';
import { brokerSchema, listBackups, restoreFromBucket, windowsOf } from '../../broker/mod.ts';
import { type BucketSettings, openBucket } from '../../bucket/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { configuration } from '../configuration.ts';
import { type OutputForm, print, printRows } from '../output.ts';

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
}

export async function list(flags: BucketFlags & { readonly output: OutputForm }): Promise<void> {
  const bucket = await openBucket(nodeRuntime(), settingsOf(flags));
  const all = await listBackups(bucket, flags.cluster);
  const byGroup = Map.groupBy(all, ({ id, group }) => `${id} ${group}`);
  const rows = [...byGroup.keys()].sort().flatMap((key) => {
    const backups = byGroup.get(key) ?? [];
    const windows = windowsOf(backups);
    return backups.map(({ id, group, timeMs, start, end, addedBytes }) => ({
      id,
      group,
      time: new Date(timeMs).toISOString(),
      restorableFrom: new Date(
        windows.find(({ untilMs }) => timeMs <= untilMs)?.fromMs ?? timeMs,
      ).toISOString(),
      logBytes: end - start,
      addedBytes,
    }));
  });
  printRows(flags.output, rows, {
    ID: ({ id }) => id,
    GROUP: ({ group }) => group,
    TIME: ({ time }) => time,
    'RESTORABLE FROM': ({ restorableFrom }) => restorableFrom,
    'LOG BYTES': ({ logBytes }) => String(logBytes),
    'ADDED BYTES': ({ addedBytes }) => String(addedBytes),
  });
}

export async function restore(flags: RestoreFlags): Promise<void> {
  const { configFile: file, cluster, group, id = '', until = '' } = flags;
  const settings = settingsOf(flags);
  const wish = { restoreCluster: cluster, restoreGroup: group, restoreId: id, restoreUntil: until };
  const { config } = configuration(brokerSchema, { file, assignments: [] });
  const runtime = nodeRuntime();
  const open = () => openBucket(runtime, settings);
  const restoredUntil = await restoreFromBucket(runtime, { ...config, ...wish }, open);
  print(`${config.storePathRootDir} has the messages of ${group} until ${restoredUntil}.`);
  if (config.retentionStartsAt !== '') return;
  const now = new Date(runtime.clock.wallMs()).toISOString();
  print(
    `They have the age that they had then, and expire at ${config.fileReservedTime} hours. To keep them that long from now, set retentionStartsAt=${now} on all brokers of the group.`,
  );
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
