/**
 * Options of backups in a bucket, of a restore, and of encryption. RocketMQ has none of them.
 *
 * The values of the restore options are checked only when the restore begins. If this file refused a
 * value, the Kubernetes operator would omit it, and the broker would restore the wrong data.
 */
import { flag, integer, type Option, text } from '../../../runtime/config/mod.ts';
import { isSchedule, parseTime } from '../../storing/times.ts';

const TIME = 'a time such as 2030-01-31T12:00:00Z';
const REGION = 'us-east-1';

export const backingUp = {
  backupEndpoint: text({
    fallback: '',
    doc: 'The S3 server for scheduled backups, such as `https://s3.example.com`; empty for no backups.',
  }),
  backupBucket: text({ fallback: '', doc: 'The bucket for backups. It must exist.' }),
  backupPrefix: text({ fallback: '', doc: 'The folder in the bucket.' }),
  backupRegion: text({ fallback: REGION, doc: 'The region of the bucket.' }),
  backupVirtualHost: flag({
    fallback: false,
    doc: 'Whether the bucket is named in the host name of requests, and not in their path.',
  }),
  backupCredentialsPath: text({
    fallback: '',
    doc: 'A folder with the files `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and perhaps `AWS_SESSION_TOKEN`. They may change while the broker runs.',
  }),
  backupStsEndpoint: text({
    fallback: '',
    doc: 'For web identity instead of `backupCredentialsPath`: the STS that gives temporary keys for the token.',
  }),
  backupRoleArn: text({ fallback: '', doc: 'The role that `backupStsEndpoint` is asked for.' }),
  backupPodIdentityEndpoint: text({
    fallback: '',
    doc: 'For pod identity instead of `backupCredentialsPath`: the URL at which the agent gives temporary keys for the token.',
  }),
  backupTokenPath: text({
    fallback: '',
    doc: 'The file with the token for web identity or pod identity. It is read again for each renewal.',
  }),
  backupTrustCertPath: text({
    fallback: '',
    doc: 'A PEM file with the authorities of the S3 server and of the endpoint for keys; empty for the public ones.',
  }),
  backupId: text({
    fallback: '',
    pattern: /^[a-zA-Z0-9-]{0,40}$/,
    expected: 'letters, digits and "-"',
    doc: 'Keeps apart the backups of clusters with the same name. All brokers of a cluster have the same one; a restored cluster needs a new one.',
  }),
  backupSchedule: checked(
    text({
      fallback: '0 * * * *',
      live: true,
      doc: 'When backups are taken: a cron expression in UTC, with five fields, or six with seconds first.',
    }),
    isSchedule,
    'a cron expression such as "0 * * * *"',
  ),
  backupSuspended: flag({
    fallback: false,
    live: true,
    doc: 'Whether `backupSchedule` is ignored.',
  }),
  backupRequestedAt: time({
    live: true,
    doc: 'A backup is taken at this time, or at once if it is past and no backup is newer.',
  }),
  // Not live: a request to a broker must not be able to remove backups.
  backupRetentionDays: integer({
    fallback: 30,
    min: 1,
    max: 3650,
    outside: 'refused',
    doc: 'For how many days before the last backup a restore stays possible.',
  }),
  backupPruning: flag({
    fallback: true,
    doc: 'Whether brokers remove expired backups. Without it they need no right to delete, and `gantry backups prune` does that.',
  }),
  encryptionKeyPath: text({
    fallback: '',
    pattern: /^(?:\/.*)?$/,
    expected: 'an absolute path',
    doc: 'A file with the keys for stored passwords and backups, one in each line, as from `gantry keygen`. The first encrypts. Changes apply within a second. Empty for no encryption.',
  }),
};

export const restoring = {
  restoreEndpoint: text({
    fallback: '',
    doc: 'The S3 server from which an empty store is restored at the start; empty for none. The operator sets it only for the first start of a group. Elsewhere use `gantry backups restore`.',
  }),
  ...bucketOptions('restore', 'the restore'),
  restoreCluster: text({ fallback: '', doc: 'The cluster whose backups are restored.' }),
  restoreId: text({
    fallback: '',
    doc: 'Its `backupId`; needed if the bucket has several clusters of that name.',
  }),
  restoreGroup: text({ fallback: '', doc: 'The broker group whose backups are restored.' }),
  restoreUntil: text({
    fallback: '',
    doc: 'Messages that were stored after this time are left out; empty for the whole last backup.',
  }),
  restoreSetGroups: text({
    fallback: '',
    doc: 'All groups of the broker set that are restored or left out on purpose, separated by `;`. If the backups have another group of that set, the restore is refused, and the message names the groups.',
  }),
  retentionStartsAt: time({
    doc: 'Older messages expire as if they were stored at this time. Set it to the time of a restore.',
  }),
};

export function bucketOptions<Use extends string>(use: Use, purpose: string) {
  const doc = (name: string): string => `As \`backup${name}\`, for ${purpose}.`;
  const rows = {
    Bucket: text({ fallback: '', doc: doc('Bucket') }),
    Prefix: text({ fallback: '', doc: doc('Prefix') }),
    Region: text({ fallback: REGION, doc: doc('Region') }),
    VirtualHost: flag({ fallback: false, doc: doc('VirtualHost') }),
    CredentialsPath: text({ fallback: '', doc: doc('CredentialsPath') }),
    StsEndpoint: text({ fallback: '', doc: doc('StsEndpoint') }),
    RoleArn: text({ fallback: '', doc: doc('RoleArn') }),
    PodIdentityEndpoint: text({ fallback: '', doc: doc('PodIdentityEndpoint') }),
    TokenPath: text({ fallback: '', doc: doc('TokenPath') }),
    TrustCertPath: text({ fallback: '', doc: doc('TrustCertPath') }),
  };
  const named = Object.entries(rows).map(([name, row]) => [`${use}${name}`, row]);
  return Object.fromEntries(named) as {
    [Name in keyof typeof rows as `${Use}${Name}`]: (typeof rows)[Name];
  };
}

export function checkBackups(config: {
  readonly backupEndpoint: string;
  readonly backupId: string;
}): string[] {
  return config.backupEndpoint !== '' && config.backupId === ''
    ? ['backupId is empty; expected a word that no other cluster of this name has used']
    : [];
}

function time(row: { readonly doc: string; readonly live?: boolean }): Option<string> {
  const isValid = (raw: string): boolean => raw === '' || parseTime(raw) !== undefined;
  return checked(text({ ...row, fallback: '' }), isValid, TIME);
}

function checked(
  option: Option<string>,
  isValid: (raw: string) => boolean,
  expected: string,
): Option<string> {
  const read: Option<string>['read'] = (raw) => (isValid(raw) ? { value: raw } : { expected });
  return { ...option, bounds: expected, read };
}
