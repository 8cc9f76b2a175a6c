/** The volume of each pod of a component. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { oneOf, quantity } from '../schema/scalars.ts';

export const storageBlock = (size: string) =>
  block(
    {
      size: quantity({
        default: size,
        description: 'Least size of each volume. Larger ones stay.',
      }),
      storageClassName: Type.Optional(
        Type.String({
          maxLength: 253,
          description: "StorageClass; the cluster's default when left out.",
        }),
      ),
      migrate: Type.Boolean({
        default: false,
        description:
          'Lets `storageClassName` change: one replica after another gets a new volume and copies the data of the others.',
      }),
      volumeAttributesClassName: Type.Optional(
        Type.String({ description: 'VolumeAttributesClass of the claims.' }),
      ),
      accessModes: Type.Array(oneOf(['ReadWriteOnce', 'ReadWriteOncePod', 'ReadWriteMany'], {}), {
        default: ['ReadWriteOnce'],
        minItems: 1,
        maxItems: 3,
        description: 'Access modes of the claims.',
      }),
      retention: block(
        {
          whenDeleted: oneOf(['Retain', 'Delete'], {
            default: 'Retain',
            description: 'Claims of a deleted component.',
          }),
          whenScaled: oneOf(['Retain', 'Delete'], {
            default: 'Retain',
            description: 'Claims of removed pods.',
          }),
        },
        { default: {}, description: 'What happens to claims that no pod uses any more.' },
      ),
      ephemeral: Type.Optional(
        block(
          { sizeLimit: Type.Optional(quantity({ description: 'Most it may hold.' })) },
          {
            description: 'Instead of a volume, for experiments: the data is deleted with the pod.',
          },
        ),
      ),
    },
    { default: {}, description: 'The volume of each pod.' },
  );

/** Only brokers fill their volumes, so only they have `autoGrow`. */
export const growingStorageBlock = (size: string) =>
  block(
    {
      ...storageBlock(size).properties,
      autoGrow: Type.Optional(
        block(
          { maxSize: quantity({ description: 'No volume grows by itself beyond this size.' }) },
          {
            description: 'The volumes of a group grow before they are full; `size` is their start.',
          },
        ),
      ),
    },
    { default: {}, description: 'The volume of each pod.' },
  );

export type StorageSpec = Static<ReturnType<typeof storageBlock>>;
