/**
 * The broker groups that the proxy cannot reach, so that receives go to the other groups. A group is
 * probed in the background, and its outage ends with its first answer. A changed route could not tell
 * that, because a new master may have the address of the old one.
 *
 * Bound: one probe at a time for each broker group. Probes end if no receive has asked for `UNUSED_MS`.
 */

import { probeOf, type RemotingClient } from '../../network/remoting/mod.ts';
import { TOOLS_GROUP } from '../../protocol/mod.ts';
import { type Clock, type InternalErrors, sleep } from '../../runtime/mod.ts';
import { ignoreFailure } from '../api/status.ts';
import { isUnavailable, type Masters } from './masters.ts';

const PROBE = probeOf(TOOLS_GROUP);
/** Probes take these limits in turn. Short ones find a new master soon, and the long one a slow master. */
const ANSWER_LIMITS_MS = [1000, 1000, 1000, 3000];
const PAUSE_MS = 250;
const UNUSED_MS = 60_000;

export interface OutagesParts {
  readonly clock: Clock;
  readonly internalErrors: InternalErrors;
  readonly masters: Pick<Masters, 'requireAddress'>;
  /** Only for probes, because a late answer closes the connection. */
  readonly remoting: RemotingClient;
}

export class Outages {
  readonly #parts: OutagesParts;
  /** For each group that is down, when a receive has last asked about it. */
  readonly #askedMs = new Map<string, number>();
  #isClosed = false;

  constructor(parts: OutagesParts) {
    this.#parts = parts;
  }

  /** The groups that are not down, or all groups if each is down. */
  reachableOf(brokerNames: readonly string[]): readonly string[] {
    if (this.#askedMs.size === 0) return brokerNames;
    const nowMs = this.#parts.clock.monotonicMs();
    for (const name of brokerNames) if (this.#askedMs.has(name)) this.#askedMs.set(name, nowMs);
    const reachable = brokerNames.filter((name) => !this.#askedMs.has(name));
    return reachable.length > 0 ? reachable : brokerNames;
  }

  begin(brokerName: string): void {
    if (this.#askedMs.has(brokerName)) return;
    const { clock, internalErrors } = this.#parts;
    this.#askedMs.set(brokerName, clock.monotonicMs());
    const probing = this.#awaitAnswer(brokerName).finally(() => this.#askedMs.delete(brokerName));
    internalErrors.watch('a probe of a broker group', probing);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#parts.remoting.close();
  }

  async #awaitAnswer(brokerName: string): Promise<void> {
    const { clock } = this.#parts;
    const isWanted = (): boolean =>
      !this.#isClosed && clock.monotonicMs() - (this.#askedMs.get(brokerName) ?? 0) < UNUSED_MS;
    for (let turn = 0; isWanted(); turn++) {
      const timeoutMs = ANSWER_LIMITS_MS[turn % ANSWER_LIMITS_MS.length] as number;
      if (await this.#answers(brokerName, timeoutMs)) return;
      await sleep(clock, PAUSE_MS);
    }
  }

  /** A refusal is an answer too. */
  async #answers(brokerName: string, timeoutMs: number): Promise<boolean> {
    const { masters, remoting } = this.#parts;
    try {
      const address = await masters.requireAddress(brokerName, 'reader');
      await remoting.call(address, PROBE, { timeoutMs });
      return true;
    } catch (error) {
      ignoreFailure(error);
      return !isUnavailable(error);
    }
  }
}
