/** The settings of a topic that brokers keep as attributes. */

export const MESSAGE_TYPES = [
  'NORMAL',
  'FIFO',
  'DELAY',
  'TRANSACTION',
  'PRIORITY',
  'LITE',
] as const;

/** An absent setting stays unchanged. */
export interface AttributeSettings {
  readonly messageType?: string | undefined;
  readonly idempotent?: boolean | undefined;
  /** Only for a new topic. */
  readonly compacted?: boolean | undefined;
  /** 0: as long as the broker keeps other messages. */
  readonly retentionHours?: number | undefined;
  /** For the parent of lite topics; 0: they do not expire. */
  readonly liteExpirationMinutes?: number | undefined;
}

/** How a topic's messages are removed, if this differs from other topics. */
export interface Cleanup {
  readonly isCompacted?: boolean;
  readonly retentionHours?: number;
}

/** An undefined value removes the attribute. */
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
