/** Status fields that several kinds share. */
import Type, { type Static, type TObject, type TSchema } from 'typebox';
import { block } from '../schema/block.ts';
import { integer, listMap, oneOf, quantity, time } from '../schema/scalars.ts';
import type { StatedCondition } from '../vocabulary/conditions.ts';

// Conditions in a status, in the format of Kubernetes: one for each type.

const conditionFields = block({
  type: Type.String({ maxLength: 64, description: 'What it is about.' }),
  status: oneOf(['True', 'False', 'Unknown'], { description: 'Whether it is so.' }),
  reason: Type.String({ maxLength: 64, description: 'Why, in one word.' }),
  message: Type.String({ maxLength: 32_768, description: 'Why, for a person.' }),
  lastTransitionTime: time({ description: 'When `status` changed last.' }),
  observedGeneration: Type.Optional(
    integer(0, Number.MAX_SAFE_INTEGER, { description: 'Generation that it was found for.' }),
  ),
});

export type Condition = StatedCondition &
  Pick<Static<typeof conditionFields>, 'lastTransitionTime' | 'observedGeneration'>;

export const conditionList = () =>
  Type.Optional(
    Type.Unsafe<readonly Condition[]>(
      listMap(conditionFields, ['type'], { maxItems: 32, description: 'What is known of it.' }),
    ),
  );

// The field that the guard against careless edits adds to the status of every kind.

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

const COUNT_MAX = 2 ** 31 - 1;

export const count = (description: string) => Type.Optional(integer(0, COUNT_MAX, { description }));

export const text = (description: string, maxLength = 253) =>
  Type.Optional(Type.String({ maxLength, description }));

export const observedGeneration = () =>
  Type.Optional(
    integer(-1, Number.MAX_SAFE_INTEGER, {
      description: 'Generation that this status is about; -1 before the operator has seen it.',
    }),
  );

const PHASES = [
  'Pending',
  'Creating',
  'Ready',
  'Updating',
  'Scaling',
  'Draining',
  'Degraded',
  'Suspended',
  'Failed',
  'Deleting',
] as const;

export type Phase = (typeof PHASES)[number];

export const phase = () =>
  Type.Optional(oneOf([...PHASES], { description: 'Its state in one word, for people.' }));

export const versionFields = {
  version: text('Version that every pod runs.'),
  targetVersion: text('Version that the pods are to run.'),
};

export const renderedBy = () =>
  Type.Optional(
    block(
      {
        operator: Type.String({ maxLength: 253, description: 'Version of that operator.' }),
        inputs: Type.String({ maxLength: 64, description: 'Hash of what it rendered them from.' }),
        since: time({ description: 'Since when the pods are those of that operator.' }),
      },
      { description: 'The operator whose pod templates all pods had last.' },
    ),
  );

export const heldGates = () =>
  Type.Optional(
    Type.Array(Type.String({ maxLength: 64 }), {
      maxItems: 16,
      description: 'Gates that hold the next step, by name; the condition says what they wait for.',
    }),
  );

export const replicaFields = {
  selector: text('Labels of the pods, for autoscalers.', 1024),
  replicas: count('Pods that there are.'),
  readyReplicas: count('Pods that are ready.'),
  updatedReplicas: count('Pods of the newest revision.'),
};

export const volumeFloor = () =>
  Type.Optional(
    quantity({
      description: 'Size of the smallest claim.',
    }),
  );

/** The status fields of workloads whose pods come from one StatefulSet. */
export const serverFields = {
  updateRevision: text('Revision that all pods are to have.'),
  renderedBy: renderedBy(),
  volumeFloor: volumeFloor(),
  operation: Type.Optional(
    block(
      {
        kind: Type.String({ maxLength: 64, description: 'What is being done.' }),
        step: Type.String({ maxLength: 64, description: 'Which step of it.' }),
        pod: text('Pod that it is about.'),
        podUid: text('Identity of that pod when the step began.', 64),
        startedAt: time({ description: 'When the step began.' }),
        attempt: Type.Optional(integer(1, 1_000_000, { description: 'How often it was tried.' })),
      },
      { description: 'Work under way.' },
    ),
  ),
  pendingRecreate: Type.Optional(
    block(
      { uid: Type.String({ maxLength: 64, description: 'Identity of the one that goes.' }) },
      { description: 'A StatefulSet that is to be recreated without touching its pods.' },
    ),
  ),
};

export const rotation = (description: string) =>
  Type.Optional(
    block(
      {
        step: oneOf(['Announcing', 'Retiring'], {
          description:
            '`Announcing`: the new one is accepted but not used yet. `Retiring`: the old one is still accepted.',
        }),
        until: time({ description: 'The earliest end of this step.' }),
      },
      { description },
    ),
  );
