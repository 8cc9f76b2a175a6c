/** The test kit as it is built. Its servers start several times faster than from the sources. */
import type { Log, ReceivedMessage } from '../../../client/mod.ts';
import type * as kit from '../../../testing/mod.ts';

export const BUILT_KIT = new URL('../../../dist/testing.js', import.meta.url).href;

const built = (await import(BUILT_KIT)) as typeof kit;

/** On a busy machine, a consumer may need far more than the usual second. */
export const startTestCluster: typeof kit.startTestCluster = (options) =>
  built.startTestCluster({ handlerWaitMs: 10_000, ...options });

export const bodiesOf = (messages: readonly ReceivedMessage[]): string[] =>
  messages.map(({ body }) => body.toString());

const ignore = (): void => undefined;
/** For clients whose handlers fail on purpose. */
export const log: Log = { info: ignore, warn: ignore, error: ignore, with: () => log };
