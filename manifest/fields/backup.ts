/** `backup` and `restore`: scheduled backups in S3-compatible storage, and a new cluster from them. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import type { Rule, TransitionRule, UnimplementedField } from '../schema/rule.ts';
import { dnsLabel, integer, oneOf } from '../schema/scalars.ts';

const text = (pattern: string, expected: string, description: string, maxLength = 253) =>
  Type.String({ pattern, expected, description, maxLength });

export const secretName = (description: string) =>
  text('^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$', 'the name of a Secret', description);

const time = (description: string) =>
  text(
    '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2}([.][0-9]+)?)?(Z|[+-][0-9]{2}:[0-9]{2})$',
    'a time such as 2030-01-31T12:00:00Z',
    description,
    40,
  );

/** Of the token of the pods' service account, unless the manifest names another. */
export const AUDIENCES = {
  webIdentity: 'sts.amazonaws.com',
  podIdentity: 'pods.eks.amazonaws.com',
} as const;

const identityFields = (kind: keyof typeof AUDIENCES, endpoint: string) => ({
  endpoint: text(
    '^https?://[^/@?# ]+(/[-_./a-zA-Z0-9]*)?$',
    'http:// or https://, a host, and perhaps a port and a path',
    endpoint,
  ),
  audience: Type.Optional(
    text(
      '^[-_.:/a-zA-Z0-9]+$',
      'letters, digits and -_.:/',
      `Of the token; ${AUDIENCES[kind]} when left out.`,
    ),
  ),
});

const s3Block = () =>
  block(
    {
      endpoint: text(
        '^https?://[^/@?# ]+/?$',
        'http:// or https://, a host and perhaps a port',
        'The server, such as `https://s3.eu-west-1.amazonaws.com`.',
      ),
      bucket: text('^[a-z0-9][-_.a-z0-9]*$', 'the name of a bucket', 'It must exist.', 63),
      prefix: Type.Optional(
        text('^[-_./a-zA-Z0-9]*$', 'letters, digits and -_./', 'The folder in the bucket.'),
      ),
      region: Type.Optional(
        text('^[-_a-zA-Z0-9]+$', 'the name of a region', 'us-east-1 when left out.', 63),
      ),
      addressing: Type.Optional(
        oneOf(['Path', 'VirtualHost'], {
          description: 'Where requests name the bucket; Path when left out.',
        }),
      ),
      secretName: Type.Optional(
        secretName(
          'A Secret with `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and perhaps `AWS_SESSION_TOKEN`.',
        ),
      ),
      webIdentity: Type.Optional(
        block(
          {
            roleArn: text(
              '^arn:[-_+=,.@:/a-zA-Z0-9]+$',
              'the ARN of a role',
              'The role that may use the bucket.',
              2048,
            ),
            ...identityFields(
              'webIdentity',
              'The STS, such as `https://sts.eu-west-1.amazonaws.com`.',
            ),
          },
          { description: 'Instead of `secretName`: keys from STS for the service account.' },
        ),
      ),
      podIdentity: Type.Optional(
        block(identityFields('podIdentity', 'The URL at which the agent gives keys.'), {
          description: 'Instead of `secretName`: keys from an agent for the service account.',
        }),
      ),
      caSecretName: Type.Optional(
        secretName(
          'A Secret whose `ca.crt` has the authorities of the server, if not public ones.',
        ),
      ),
    },
    { description: 'Where the backups are.' },
  );

export const backupBlock = () =>
  Type.Optional(
    block(
      {
        s3: s3Block(),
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
      },
      { description: 'Scheduled backups of every broker group. Left out, there are none.' },
    ),
  );

const restoreFields = () => ({
  s3: s3Block(),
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

const RESTORE = 'The backups that the first groups begin with. It cannot be added later.';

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

export type S3Spec = Static<ReturnType<typeof s3Block>>;

export interface BackupSpecs {
  readonly backup?: Static<ReturnType<typeof backupBlock>>;
  readonly restore?: Static<ReturnType<typeof restoreBlock>>;
}

export function bucketRules<Spec extends BackupSpecs>(): Rule<Spec>[] {
  const sources = ['secretName', 'webIdentity', 'podIdentity'] as const;
  return (['backup', 'restore'] as const).map((use) => {
    const counts = sources.map((name) => `(has(self.${use}.s3.${name}) ? 1 : 0)`);
    return {
      path: `spec.${use}.s3`,
      cel: `!has(self.${use}) || ${counts.join(' + ')} == 1`,
      holds: ({ spec }) =>
        spec[use] === undefined ||
        sources.filter((name) => spec[use]?.s3[name] !== undefined).length === 1,
      message: 'expected exactly one of `secretName`, `webIdentity` and `podIdentity`',
    };
  });
}

export function restoreTransition<
  Spec extends { readonly restore?: unknown },
>(): TransitionRule<Spec> {
  return {
    path: 'spec.restore',
    cel: 'has(oldSelf.restore) || !has(self.restore)',
    holds: (now, before) => before.spec.restore !== undefined || now.spec.restore === undefined,
    message: 'it cannot be added to brokers that exist: restore into a new cluster',
  };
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

/** The fields that a set of a RocketMQCluster gets, unless it has its own. */
export function inheritedBackupFields(
  { backup, encryption, restore }: BackupSpecs & { readonly encryption?: unknown },
  set: { readonly name: string } & Partial<Record<keyof BackupSpecs | 'encryption', unknown>>,
): Readonly<Record<string, unknown>> {
  const wanted = (set.restore ?? restore) as BackupSpecs['restore'];
  return {
    ...(set.backup === undefined && backup !== undefined && { backup }),
    ...(set.encryption === undefined && encryption !== undefined && { encryption }),
    ...(wanted && { restore: { groupPrefix: `${wanted.cluster}-${set.name}`, ...wanted } }),
  };
}
