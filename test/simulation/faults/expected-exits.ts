/**
 * A process may exit by itself for two reasons: the disk is too full to start, or a sync failed, so
 * that the content of the disk is unknown. Any other exit is a bug.
 */
import { AssertionError, DiskError } from '../../../runtime/mod.ts';

export function isExpected(error: unknown, when: 'start' | 'later'): boolean {
  if (error instanceof AssertionError) return error.message.startsWith('Expected syncs to work');
  return when === 'start' && error instanceof DiskError && error.code === 'NoSpace';
}
