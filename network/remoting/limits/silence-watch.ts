/**
 * Notices a broker that goes silent while it holds a long poll. A frozen broker, or one whose machine
 * is lost, closes no connection, and the poll's own timeout is half a minute. So a connection that
 * waits for an answer gets a probe after a second without input. If still no byte arrives, its calls
 * time out and it is closed.
 *
 * Silence is counted in ticks, so a pause of this process is not blamed on the broker.
 *
 * Bound: `PROBES_A_TICK`. More idle connections take turns, and their silence is noticed later.
 */
import { checkClientRequest } from '../../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { type Clock, formatAddress, NetworkError, type Timer } from '../../../runtime/mod.ts';
import type { ClientConnection } from '../client-connection.ts';
import type { Outgoing } from '../command-to-send.ts';

const TICK_MS = 500;
const QUIET_TICKS = 2;
const PROBES_A_TICK = 250;
const ANSWER_MS = 3000;
/** Only frees the probe's place among the pending calls. The ticks decide long before. */
const PROBE_LIFE_MS = 600_000;

/** A request without effect, which every broker and proxy answers for a consumer of `group`. */
export function probeOf(group: string): Outgoing {
  const body = checkClientRequest.encode({ ...checkClientRequest.fallback(), group });
  return { code: brokerRequests.CHECK_CLIENT_CONFIG.code, body };
}

export class SilenceWatch {
  readonly #clock: Clock;
  readonly #probe: Outgoing;
  readonly #answerMs: number;
  /** The connection that was probed last is last. */
  readonly #connections = new Set<ClientConnection>();
  #timer: Timer | undefined;

  constructor(clock: Clock, group: string, answerMs = ANSWER_MS) {
    this.#clock = clock;
    this.#probe = probeOf(group);
    this.#answerMs = answerMs;
  }

  /** Watches the connection until it closes. */
  add(connection: ClientConnection): void {
    if (this.#connections.has(connection)) return;
    this.#connections.add(connection);
    this.#timer ??= this.#clock.every(TICK_MS, () => this.#tick());
    connection.onClose(() => this.#remove(connection));
  }

  #remove(connection: ClientConnection): void {
    this.#connections.delete(connection);
    if (this.#connections.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #tick(): void {
    const due: ClientConnection[] = [];
    for (const connection of this.#connections) {
      if (!connection.awaitsInput) connection.silentTicks = 0;
      else if (connection.silentTicks !== QUIET_TICKS) this.#countSilence(connection);
      else if (due.length < PROBES_A_TICK) due.push(connection);
    }
    for (const connection of due) this.#sendProbe(connection);
  }

  #countSilence(connection: ClientConnection): void {
    const unansweredMs = (connection.silentTicks++ - QUIET_TICKS) * TICK_MS;
    if (unansweredMs < this.#answerMs) return;
    const message = `Cannot wait for ${formatAddress(connection.remote)}: no answer to a probe within ${this.#answerMs} ms`;
    connection.abandon(new NetworkError('TimedOut', message));
  }

  #sendProbe(connection: ClientConnection): void {
    connection.silentTicks++;
    this.#connections.delete(connection);
    this.#connections.add(connection);
    // Any input ends the silence, so the outcome does not matter.
    connection.call(this.#probe, PROBE_LIFE_MS).catch(() => undefined);
  }
}
