/** `backup` and `restore`: scheduled backups in S3-compatible storage, and a new cluster from them. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import type { UnimplementedField } from '../schema/rule.ts';
import { dnsLabel, duration, integer } from '../schema/scalars.ts';
import { s3Block, text } from './bucket.ts';

const time = (description: string) =>
  text(
    '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2}([.][0-9]+)?)?(Z|[+-][0-9]{2}:[0-9]{2})$',
    'a time such as 2030-01-31T12:00:00Z',
    description,
    40,
  );

const checkBlock = () =>
  Type.Optional(
    block(
      {
        every: Type.Optional(duration({ description: 'How often; 24h when left out.' })),
        storageClassName: Type.Optional(
          Type.String({
            maxLength: 253,
            description: "Class of the scratch volume; the brokers' when left out.",
          }),
        ),
      },
      { description: "Restores each group's newest backup into a scratch pod, and reads it." },
    ),
  );

export const backupBlock = () =>
  Type.Optional(
    block(
      {
        s3: s3Block('Where the backups are.'),
        schedule: Type.Optional(
          text(
            '^(@[a-z]+|[-*,/#a-zA-Z0-9]+( +[-*,/#a-zA-Z0-9]+){4,5})$',
            'a cron expression such as "0 * * * *"',
            'A cron expression in UTC, with five fields, or six with seconds first. Every hour when left out.',
          ),
        ),
        retentionDays: Type.Optional(
          integer(1, 3650, {
            description:
              'For how many days before the last backup a restore stays possible; 30 when left out.',
          }),
        ),
        prune: Type.Optional(
          Type.Boolean({
            description:
              'Whether brokers remove expired backups; true when left out. With false they need no right to delete.',
          }),
        ),
        suspend: Type.Optional(Type.Boolean({ description: 'Whether `schedule` is ignored.' })),
        requestedAt: Type.Optional(
          time('A backup is taken at this time, or at once if it is past and no backup is newer.'),
        ),
        check: checkBlock(),
      },
      { description: 'Scheduled backups of every broker group. Left out, there are none.' },
    ),
  );

const restoreFields = () => ({
  s3: s3Block('Where the backups are.'),
  cluster: dnsLabel({ description: 'The name of the cluster that was backed up.' }),
  id: Type.Optional(
    text(
      '^[-a-zA-Z0-9]+$',
      'letters, digits and dashes',
      'Its `status.backup.id`; needed if the bucket has several clusters of that name.',
      40,
    ),
  ),
  until: Type.Optional(
    time('Messages that were stored later are left out. Without it, the whole last backup.'),
  ),
});

const RESTORE =
  'The backups that a new set begins with, with all their groups. Groups that exist stay as they are.';

export const clusterRestoreBlock = () =>
  Type.Optional(block(restoreFields(), { description: RESTORE }));

export const restoreBlock = () =>
  Type.Optional(
    block(
      {
        ...restoreFields(),
        groupPrefix: Type.Optional(
          dnsLabel({
            description:
              'The prefix of the groups that were backed up. When left out `cluster`; in a RocketMQCluster that with the name of the set.',
          }),
        ),
      },
      { description: RESTORE },
    ),
  );

export interface BackupSpecs {
  readonly backup?: Static<ReturnType<typeof backupBlock>>;
  readonly restore?: Static<ReturnType<typeof restoreBlock>>;
}

export const backupsUnimplemented: readonly UnimplementedField[] = [
  {
    path: 'spec.backup',
    reason: 'only Kubernetes has the Secret of the bucket',
    remedy: 'leave it out',
    onlyIn: 'operator',
  },
  {
    path: 'spec.restore',
    reason: 'only the operator starts a restored broker before the others',
    remedy: 'leave it out',
    onlyIn: 'operator',
  },
];
