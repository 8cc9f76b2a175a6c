/** A log that drops all lines. */
import type { Log } from '../../runtime/mod.ts';

export const silentLog: Log = {
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  with: () => silentLog,
};
