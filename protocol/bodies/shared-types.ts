/** Parts that several bodies share. */
import {
  type BodyOf,
  body,
  bool,
  int,
  int64,
  listOf,
  oneOf,
  orElse,
  tableOf,
  text,
  whole,
} from '../codecs/body.ts';

/**
 * The version of a table. Two versions are equal if all three fields are equal. To find the newer
 * version, compare `stateVersion`, then `counter`, then `timestamp`.
 */
export const dataVersion = body({ counter: int64, stateVersion: int64, timestamp: int64 });
export type DataVersion = BodyOf<typeof dataVersion>;

export const messageQueue = body({ brokerName: text, queueId: int, topic: text });
export type MessageQueue = BodyOf<typeof messageQueue>;

export const kvTable = body({ table: tableOf(text) });
export type KvTable = BodyOf<typeof kvTable>;

export const subscriptionData = body({
  classFilterMode: bool,
  /** `javaHash` of each tag. */
  codeSet: listOf(whole),
  expressionType: orElse('TAG', text),
  subString: text,
  subVersion: int64,
  tagsSet: listOf(text),
  topic: text,
});
export type SubscriptionData = BodyOf<typeof subscriptionData>;

export const consumeTypes = oneOf(['CONSUME_ACTIVELY', 'CONSUME_PASSIVELY', 'CONSUME_POP']);
export const messageModels = orElse('CLUSTERING', oneOf(['BROADCASTING', 'CLUSTERING']));
export const consumeFromWheres = oneOf([
  'CONSUME_FROM_LAST_OFFSET',
  'CONSUME_FROM_LAST_OFFSET_AND_FROM_MIN_WHEN_BOOT_FIRST',
  'CONSUME_FROM_MIN_OFFSET',
  'CONSUME_FROM_MAX_OFFSET',
  'CONSUME_FROM_FIRST_OFFSET',
  'CONSUME_FROM_TIMESTAMP',
]);

export function isSameVersion(a: DataVersion, b: DataVersion): boolean {
  return (
    a.counter === b.counter && a.stateVersion === b.stateVersion && a.timestamp === b.timestamp
  );
}

/** Formats a version for a request that reads one page of a table. */
export function versionText(version: DataVersion): string {
  return dataVersion.encode(version).toString();
}
