/** What Argo CD, with our settings for it, and Flux make of our conditions; no API server runs. */
import { beforeAll, expect, test } from 'vitest';
import { healthOf } from './ask.ts';

const GENERATION = 2;

interface Status {
  readonly phase?: string;
  readonly observedGeneration?: number;
  /** Reasons by type; those of a type that is not `True` begin with `!`. */
  readonly conditions?: Readonly<Record<string, string>>;
}

const objectWith = ({ conditions = {}, ...status }: Status): object => ({
  apiVersion: 'gantrymq.io/v1alpha1',
  kind: 'BrokerSet',
  metadata: { name: 'it', generation: GENERATION },
  status: {
    observedGeneration: GENERATION,
    ...status,
    conditions: Object.entries(conditions).map(([type, reason]) => ({
      type,
      status: reason.startsWith('!') ? 'False' : 'True',
      reason: reason.replace('!', ''),
      message: `about ${type}`,
    })),
  },
});

const Ready = 'AllReady';

// Builds the program.
beforeAll(() => healthOf([]), 1_200_000);

test.each<[string, Status, readonly [argoCd: string, flux: string]]>([
  ['serves', { conditions: { Ready } }, ['Healthy', 'Current']],
  [
    'served its former spec',
    { observedGeneration: GENERATION - 1, conditions: { Ready } },
    ['Progressing', 'InProgress'],
  ],
  ['rolls', { conditions: { Ready, Reconciling: 'RollingUpdate' } }, ['Progressing', 'InProgress']],
  ['has lost a pod', { conditions: { Ready: '!NotReady' } }, ['Progressing', 'InProgress']],
  [
    'is stalled',
    { conditions: { Ready: '!Stalled', Stalled: 'ImagePull' } },
    ['Degraded', 'Failed'],
  ],
  [
    'serves and needs a person',
    { conditions: { Ready, NeedsAction: 'ComponentProblem' } },
    ['Degraded', 'Current'],
  ],
  [
    'serves and needs nobody',
    { conditions: { Ready, NeedsAction: '!None' } },
    ['Healthy', 'Current'],
  ],
  [
    'is suspended',
    { phase: 'Suspended', conditions: { Ready: '!Suspended' } },
    ['Suspended', 'InProgress'],
  ],
])('an object that %s', async (_what, status, expected) => {
  expect(await healthOf([objectWith(status)])).toEqual([expected]);
});
