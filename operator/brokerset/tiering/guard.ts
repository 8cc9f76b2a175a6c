/**
 * Rejects a spec that names a version without tiered storage for brokers that have it. The spec counts as
 * invalid, so the pods keep running unchanged. Pure.
 */
import type { BrokerSet, BrokerSetStatus, Unusable } from '../../../manifest/mod.ts';
import { hasTieredObjects } from './objects.ts';

const OLD_VERSION = /(?:^|:)0\.[12]\./;

export function findTieringHold(
  { spec }: BrokerSet,
  status: BrokerSetStatus | undefined,
): Unusable | undefined {
  const version = spec.version ?? spec.image ?? '';
  const hasObjects = status?.groupStatus?.some(({ tiering }) => hasTieredObjects(tiering)) === true;
  if (!OLD_VERSION.test(version) || (spec.tiering === undefined && !hasObjects)) return undefined;
  const path = 'spec.version';
  const message = `${version} does not know tiered storage: use 0.3.0 or later, or switch tiered storage off with \`tiering.discard\` and then remove \`tiering\``;
  return { reason: 'InvalidSpec', message: `${path}: ${message}`, problems: [{ path, message }] };
}
