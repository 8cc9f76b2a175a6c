/** `encryption`: the keys for passwords at rest, backups and tiered messages. */
import Type from 'typebox';
import { block } from '../schema/block.ts';
import { secretName } from './bucket.ts';

export const encryptionBlock = () =>
  Type.Optional(
    block(
      {
        secretName: secretName(
          'A Secret whose `keys` has one key in each line, as from `gantry keygen`. The first encrypts. Keep a copy: a restore needs it.',
        ),
      },
      {
        description:
          'Brokers encrypt stored passwords, backups and tiered messages. Left out, they do not.',
      },
    ),
  );
