/** The metrics of encryption keys. */
import { gauge } from '../../../runtime/metrics/mod.ts';

export const keyMetrics = {
  gantry_encryption_key_position: gauge(
    'The position of a key in the key file. The one at 1 encrypts; `none` is plain text.',
    ['key'],
  ),
  gantry_encryption_key_missing: gauge(
    '1 if `passwords`, `backups` or the `tier` need a key that this broker lacks, and that is not given up. For passwords also if it has no key file while another group encrypts.',
    ['data'],
  ),
  gantry_encryption_key_needed: gauge(
    '1 if the `passwords` of this broker or the `backups` of its group need the key. Drop a key only when it is 0 on all brokers.',
    ['key', 'data'],
  ),
};
