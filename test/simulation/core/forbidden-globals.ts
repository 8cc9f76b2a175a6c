/**
 * Makes time, randomness and timers of the process throw: a simulation takes them from its
 * `Runtime`.
 */
import { webcrypto } from 'node:crypto';

/** The real function, for the simulator itself; the global one may be replaced. */
export const nextLoopTurn = setImmediate;

const ambient: readonly (readonly [object, string])[] = [
  [Date, 'now'],
  [Math, 'random'],
  [performance, 'now'],
  [globalThis, 'setTimeout'],
  [globalThis, 'setInterval'],
  [globalThis, 'setImmediate'],
  [webcrypto, 'getRandomValues'],
  [webcrypto, 'randomUUID'],
];

/**
 * Until it is disposed of, code that bypasses the `Runtime` throws: its run could not be repeated.
 */
export function forbidGlobals(): Disposable {
  const saved = ambient.map(([owner, name]) => Object.getOwnPropertyDescriptor(owner, name));
  for (const [owner, name] of ambient) {
    const value = (): never => {
      throw new Error(`Cannot use ${name} inside a simulation: take it from the Runtime`);
    };
    Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  }
  return {
    [Symbol.dispose]() {
      ambient.forEach(([owner, name], index) => {
        const descriptor = saved[index];
        if (descriptor === undefined) Reflect.deleteProperty(owner, name);
        else Object.defineProperty(owner, name, descriptor);
      });
    },
  };
}
