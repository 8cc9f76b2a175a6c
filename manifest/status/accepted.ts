/** The field that the guard against careless edits adds to the status of every kind. */
import Type, { type TObject, type TSchema } from 'typebox';
import { block } from '../schema/block.ts';

const accepted = block(
  {
    generation: Type.Integer({ description: 'The generation that the operator acts on.' }),
    spec: Type.String({ description: 'The last spec that was valid and not held, as JSON.' }),
    owner: Type.Optional(Type.String({ description: 'UID of the cluster that it belongs to.' })),
    applied: Type.Optional(Type.String({ description: 'Hash of what its cluster had applied.' })),
  },
  { description: 'What an edit is compared with, to find what it would lose.' },
);

export function withAccepted(status: TSchema): TSchema {
  return block({ ...(status as TObject).properties, accepted: Type.Optional(accepted) });
}
