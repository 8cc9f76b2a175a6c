/** `tiering`: old messages move from the volumes to a bucket (ADR 69). */
import Type from 'typebox';
import { block } from '../schema/block.ts';
import type { UnimplementedField } from '../schema/rule.ts';
import { integer, quantity } from '../schema/scalars.ts';
import { s3Block } from './bucket.ts';

export const DISK_HOURS = 6;

export const tieringBlock = () =>
  Type.Optional(
    block(
      {
        s3: s3Block('Where the tiered messages are.'),
        diskHours: Type.Optional(
          integer(0, 8760, {
            description: `How long a message stays on the volumes; ${DISK_HOURS} when left out. With 0, only until it is in the bucket.`,
          }),
        ),
        cacheSize: Type.Optional(
          quantity({
            description:
              'The memory of each broker for tiered messages that consumers read, from 1Mi to 1Gi; 64Mi when left out.',
          }),
        ),
        historyReplicas: Type.Optional(
          integer(0, 9, {
            description:
              'Brokers that a removed group keeps until its messages have expired, at most `replicas`. When left out, 1 with `backup` and otherwise 2. With 0, its messages are deleted once they are read.',
          }),
        ),
        discard: Type.Optional(
          Type.Boolean({
            description:
              'Switches tiered storage off, and deletes the messages that only the bucket has. Afterwards the block can be removed.',
          }),
        ),
      },
      {
        description:
          'Old messages move to a bucket, and stay there for `retentionHours`. Left out, they stay on the volumes.',
      },
    ),
  );

export const tieringUnimplemented: UnimplementedField = {
  path: 'spec.tiering',
  reason: 'only Kubernetes has the Secret of the bucket',
  remedy: 'set `tierEndpoint` and the other options of tiered storage in `config` instead',
  onlyIn: 'operator',
};
