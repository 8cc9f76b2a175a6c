/**
 * The parts of the benchmark: the loads that run against a side and the figures they produce.
 * Parts of one session share the servers and run in the order of this table.
 */
import type { Part } from '../run.ts';
import { batchParts } from './batches.ts';
import { javaClientParts, ourClientParts } from './clients.ts';
import { featureParts } from './features.ts';
import { growthParts } from './growth.ts';
import { oneCopyParts } from './one-copy.ts';
import { productionParts } from './production.ts';
import { proxyParts } from './proxy.ts';
import { replicaParts } from './replicas.ts';

export const parts = {
  ...productionParts,
  ...javaClientParts,
  ...oneCopyParts,
  ...ourClientParts,
  ...batchParts,
  ...featureParts,
  ...proxyParts,
  ...replicaParts,
  ...growthParts,
} as const satisfies Readonly<Record<string, Part>>;

export type PartName = keyof typeof parts;
export const partNames = Object.keys(parts) as PartName[];
