/** Options for the pods of a component. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { integer, opaque, opaqueList, textMap } from '../schema/scalars.ts';

export const podBlock = (graceSeconds: number) =>
  block(
    {
      labels: textMap({ default: {}, description: 'More labels of the pods.' }),
      annotations: textMap({ default: {}, description: 'More annotations of the pods.' }),
      resources: opaque({
        default: {},
        description:
          'Requests and limits of the container. Without either, CPU and memory get a small request.',
      }),
      env: opaqueList({ default: [], description: 'More environment variables.' }),
      nodeSelector: textMap({ default: {}, description: 'Labels a node must have.' }),
      priorityClassName: Type.Optional(Type.String({ description: 'Priority of the pods.' })),
      serviceAccountName: Type.Optional(
        Type.String({ description: 'Account of the pods; one without a token when left out.' }),
      ),
      terminationGracePeriodSeconds: integer(1, 3600, {
        default: graceSeconds,
        description: 'How long a clean stop may take.',
      }),
      runtimeClassName: Type.Optional(Type.String({ description: 'Container runtime.' })),
      schedulerName: Type.Optional(Type.String({ description: 'Scheduler of the pods.' })),
      affinity: Type.Optional(opaque({ description: 'As in a Pod.' })),
      tolerations: opaqueList({ default: [], description: 'As in a Pod.' }),
      topologySpreadConstraints: opaqueList({
        default: [],
        description: 'As in a Pod; replaces what `spread` renders, except for `Exclusive`.',
      }),
      volumes: opaqueList({ default: [], description: 'More volumes, as in a Pod.' }),
      volumeMounts: opaqueList({ default: [], description: 'More mounts, as in a container.' }),
      sidecars: opaqueList({ default: [], description: 'More containers, as in a Pod.' }),
      securityContext: Type.Optional(
        opaque({ description: 'Of the pod; merged over the restricted one.' }),
      ),
      containerSecurityContext: Type.Optional(
        opaque({ description: 'Of the container; merged over the restricted one.' }),
      ),
    },
    { default: {}, description: 'Options of the pods.' },
  );

export type PodOptions = Static<ReturnType<typeof podBlock>>;

/** Accepts any patch. The forbidden fields are declared only so that CEL rules can refuse them. */
const podPatch = opaque({
  description: 'JSON merge patch of the pod template, applied last.',
  properties: {
    metadata: opaque({
      description: 'Annotations.',
      properties: { labels: opaque({ description: 'Refused: use `pod.labels`.' }) },
    }),
    spec: opaque({
      description: 'As in a Pod.',
      properties: { containers: opaqueList({ description: 'Refused: use `pod`.' }) },
    }),
  },
});

export const overridesBlock = () =>
  block(
    {
      pod: Type.Optional(podPatch),
    },
    { default: {}, description: 'Patches for everything that has no field.' },
  );

// Timing of the probes of a container; their paths are fixed.

interface ProbeDefaults {
  readonly periodSeconds: number;
  readonly failureThreshold: number;
}

const probe = ({ periodSeconds, failureThreshold }: ProbeDefaults, description: string) =>
  block(
    {
      initialDelaySeconds: integer(0, 3600, { default: 0, description: 'Wait before the first.' }),
      periodSeconds: integer(1, 3600, { default: periodSeconds, description: 'Time between two.' }),
      timeoutSeconds: integer(1, 3600, { default: 2, description: 'Longest wait for an answer.' }),
      failureThreshold: integer(1, 3600, {
        default: failureThreshold,
        description: 'Failures in a row that count.',
      }),
    },
    { default: {}, description },
  );

export const probesBlock = () =>
  block(
    {
      startup: probe(
        { periodSeconds: 1, failureThreshold: 600 },
        'The other probes start after it succeeds. Recovery of a large store takes time.',
      ),
      readiness: probe({ periodSeconds: 5, failureThreshold: 2 }, 'Whether it serves.'),
      liveness: probe({ periodSeconds: 10, failureThreshold: 6 }, 'Whether it still runs.'),
    },
    { default: {}, description: 'Probes of the container.' },
  );

export type ProbesSpec = Static<ReturnType<typeof probesBlock>>;
