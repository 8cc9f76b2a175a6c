/**
 * Compresses large bodies beside the event loop. Later sends of the same topic wait for them, so that all
 * leave in the order of their calls.
 *
 * Bound: the running sends.
 */
import { compressAside } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { SendSettings } from './send-options.ts';
import type { SendPayload } from './send-payload.ts';

const COMPRESS_BYTES_MIN = 4096;

export class Compressor {
  readonly #runtime: Runtime;
  readonly #codec: SendSettings['compression'];
  /** For each topic with sends that wait here: resolves when the last of them has been passed on. */
  readonly #lastByTopic = new Map<string, Promise<unknown>>();

  constructor(runtime: Runtime, { compression }: SendSettings) {
    this.#runtime = runtime;
    this.#codec = compression;
  }

  /** Whether the payload may leave now, as it is. If not, call `inTurn`. */
  isReady(payload: SendPayload): boolean {
    return !this.#isLarge(payload) && !this.#lastByTopic.has(payload.topic);
  }

  /** Calls `send` after the earlier payloads of the topic. Rejects if compressing or `send` throws. */
  inTurn(payload: SendPayload, send: (ready: SendPayload) => void): Promise<void> {
    const { topic } = payload;
    const earlier = this.#lastByTopic.get(topic);
    const sent = Promise.all([this.#compress(payload), earlier]).then(([ready]) => send(ready));
    const last = Promise.allSettled([earlier, sent]).then(() => {
      if (this.#lastByTopic.get(topic) === last) this.#lastByTopic.delete(topic);
    });
    this.#lastByTopic.set(topic, last);
    return sent;
  }

  #isLarge({ body, isBatch }: SendPayload): boolean {
    return body.length >= COMPRESS_BYTES_MIN && !isBatch && this.#codec !== 'none';
  }

  async #compress(payload: SendPayload): Promise<SendPayload> {
    if (this.#codec === 'none' || !this.#isLarge(payload)) return payload;
    const { body, sysFlag } = await compressAside(this.#runtime, payload.body, this.#codec);
    if (body.length >= payload.body.length) return payload;
    return { ...payload, body, sysFlag: payload.sysFlag | sysFlag };
  }
}
