/**
 * A log that writes warnings and errors to `console`, where an application can redirect them. Other
 * entries are dropped.
 */
import type { Facts, Log } from '../log.ts';

export function consoleLog(common: Facts = {}): Log {
  return {
    info: () => undefined,
    warn: (sentence, facts) => console.warn(sentence, { ...common, ...facts }),
    error: (sentence, facts) => console.error(sentence, { ...common, ...facts }),
    with: (facts) => consoleLog({ ...common, ...facts }),
  };
}
