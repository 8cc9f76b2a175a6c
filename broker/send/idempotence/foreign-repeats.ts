/**
 * A producer does not know which topics are idempotent. It marks a repeat that another broker group may
 * have stored, and this group sends it back there if the topic promises one copy.
 */
import {
  Failure,
  IDEMPOTENT_TOPIC_FIELD,
  IN_DOUBT_FIELD,
  type WireFields,
} from '../../../protocol/mod.ts';
import type { Topic } from '../../tables/topics/topic.ts';

export function requireNoForeignRepeat({ isIdempotent, name }: Topic, fields: WireFields): void {
  if (!isIdempotent || fields[IN_DOUBT_FIELD] === undefined) return;
  throw new Failure(
    'NotLeaderForQueue',
    `Cannot store the message: topic ${name} is idempotent, and another broker group may have it`,
    { fields: { [IDEMPOTENT_TOPIC_FIELD]: 'true' } },
  );
}
