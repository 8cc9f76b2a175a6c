/** `s3`: a bucket and the source of its keys, for backups, a restore and tiered storage. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import type { Rule } from '../schema/rule.ts';
import { oneOf } from '../schema/scalars.ts';

export const BUCKET_FIELDS = ['backup', 'restore', 'tiering'] as const;

export const text = (pattern: string, expected: string, description: string, maxLength = 253) =>
  Type.String({ pattern, expected, description, maxLength });

export const secretName = (description: string) =>
  text('^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$', 'the name of a Secret', description);

/** The audience of the pods' service account token, unless the manifest names another. */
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

export const s3Block = (description: string) =>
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
    { description },
  );

export type S3Spec = Static<ReturnType<typeof s3Block>>;

export type BucketField = (typeof BUCKET_FIELDS)[number];

const CREDENTIAL_FIELDS = ['secretName', 'webIdentity', 'podIdentity'];

export const bucketRules = BUCKET_FIELDS.map((use): Rule => {
  const counts = CREDENTIAL_FIELDS.map((name) => `(has(self.${use}.s3.${name}) ? 1 : 0)`);
  return {
    path: `spec.${use}.s3`,
    cel: `!has(self.${use}) || ${counts.join(' + ')} == 1`,
    message: 'expected exactly one of `secretName`, `webIdentity` and `podIdentity`',
  };
});
