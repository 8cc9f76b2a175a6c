/** The metrics of tiered storage. */
import { counter, gauge } from '../../../runtime/metrics/mod.ts';

export const tierMetrics = {
  gantry_tier_requests_total: counter('Requests to the bucket of tiered storage.', ['operation']),
  gantry_tier_transferred_bytes_total: counter('Bytes that tiered storage has read and written.', [
    'operation',
  ]),
  gantry_tier_cache_lookups_total: counter(
    'Reads of tiered messages: `hits` in the cache, and `misses`.',
    ['result'],
  ),
  gantry_tier_failures_total: counter('Failed attempts to upload, read or remove tiered messages.'),
  gantry_tier_stored_bytes: gauge(
    'Bytes in tiered storage, without the objects that only backups still need.',
  ),
  gantry_tier_borrowed_files: gauge(
    'Tiered files of a restored group that are not yet copied from the original cluster.',
  ),
  gantry_tier_waiting_bytes: gauge('Bytes of the log that are not in tiered storage yet.'),
  gantry_tier_waiting_age_seconds: gauge(
    'The age of the oldest message that is not in tiered storage yet. It is high on a quiet broker, because only full files are uploaded.',
  ),
  gantry_tier_overdue_seconds: gauge(
    'For how long the oldest full file of the log has waited for its upload; 0 if none waits.',
  ),
};
