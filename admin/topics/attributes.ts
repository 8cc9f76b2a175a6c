/** The settings of a topic that brokers keep as attributes. */

export const MESSAGE_TYPES = [
  'NORMAL',
  'FIFO',
  'DELAY',
  'TRANSACTION',
  'PRIORITY',
  'LITE',
] as const;

/** A setting that is left out stays unchanged. */
export interface AttributeSettings {
  readonly messageType?: string | undefined;
  readonly idempotent?: boolean | undefined;
  /** Can be set only when the topic is created. */
  readonly compacted?: boolean | undefined;
  /** 0 means the broker's default retention time. */
  readonly retentionHours?: number | undefined;
  /** For a parent topic: the time after which its lite topics expire. 0 means never. */
  readonly liteExpirationMinutes?: number | undefined;
}

/** How a topic's messages are removed, if the topic does not use the broker's default. */
export interface Cleanup {
  readonly isCompacted?: boolean;
  readonly retentionHours?: number;
}

/** An undefined value in the result removes the attribute. */
export function attributesOf(settings: AttributeSettings): Record<string, string | undefined> {
  const given = Object.entries({
    'message.type': settings.messageType,
    'message.idempotent': settings.idempotent,
    'cleanup.policy': settings.compacted === true ? 'COMPACTION' : undefined,
    'retention.hours': settings.retentionHours,
    'lite.topic.expiration': settings.liteExpirationMinutes,
  }).filter(([, value]) => value !== undefined);
  return Object.fromEntries(
    given.map(([name, value]) => [name, value === 0 ? undefined : String(value)]),
  );
}

export function cleanupOf(attributes: ReadonlyMap<string, string>): Cleanup {
  if (attributes.get('cleanup.policy') === 'COMPACTION') return { isCompacted: true };
  const retentionHours = Number(attributes.get('retention.hours'));
  return retentionHours > 0 ? { retentionHours } : {};
}

/** 0 if the topic's lite topics do not expire. */
export function liteExpirationOf(attributes: ReadonlyMap<string, string>): number {
  return Math.max(0, Number(attributes.get('lite.topic.expiration')) || 0);
}
