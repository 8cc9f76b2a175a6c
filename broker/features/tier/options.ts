/** Options of tiered storage. RocketMQ's own `tiered…` options are for another storage format. */
import { integer, text } from '../../../runtime/config/mod.ts';
import { bucketOptions } from '../backup/options.ts';

/** The retention has no default. If the option got lost, a default could remove months of messages. */
const NOT_SET = -1;
const MIB = 1024 * 1024;

export interface RetentionOptions {
  readonly fileReservedTime: number;
  readonly tierEndpoint: string;
  readonly tierRetentionHours: number;
}

export const tierOptions = {
  tierEndpoint: text({
    fallback: '',
    doc: 'The S3 server that keeps messages after `fileReservedTime`; empty for none. To switch tiered storage off, set `tierRetentionHours=0` first.',
  }),
  ...bucketOptions('tier', 'tiered storage'),
  tierId: text({
    fallback: '',
    pattern: /^[a-zA-Z0-9-]{0,40}$/,
    expected: 'letters, digits and "-"',
    doc: 'Keeps apart the tiered messages of clusters with the same name. All brokers of a group have the same one, also at a second site. A restored or copied group needs a new one.',
  }),
  // Not live: a request to a broker must not be able to remove months of messages.
  tierRetentionHours: integer({
    fallback: NOT_SET,
    min: NOT_SET,
    max: 876_000,
    outside: 'refused',
    doc: 'For how long the messages of a topic without `retention.hours` stay in tiered storage; at least for `fileReservedTime`. It must be set with `tierEndpoint`. 0 switches tiered storage off and removes all its messages; without `tierEndpoint`, their objects stay in the bucket.',
  }),
  tierCacheBytes: integer({
    fallback: 64 * MIB,
    min: MIB,
    max: 1024 * MIB,
    doc: 'The memory for tiered messages that consumers are reading.',
  }),
};

export function isTiering(config: RetentionOptions): boolean {
  return config.tierEndpoint !== '' && config.tierRetentionHours > 0;
}

/** For how long the messages of a topic without `retention.hours` can be read. */
export function usualRetentionHours(config: RetentionOptions): number {
  return Math.max(config.fileReservedTime, isTiering(config) ? config.tierRetentionHours : 0);
}

export function checkTier(config: RetentionOptions & { readonly tierId: string }): string[] {
  if (config.tierEndpoint === '') return [];
  const problems = [
    config.tierId === '' &&
      'tierId is empty; expected a word that no other cluster of this name has used',
    config.tierRetentionHours === NOT_SET &&
      'tierRetentionHours is not set; expected the hours for which messages stay in tiered storage',
  ];
  return problems.filter((problem) => problem !== false);
}
