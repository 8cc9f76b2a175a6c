/**
 * Finds a successor for a master that reaches no name server, because clients do not find it.
 *
 * If no replica reaches one either, the master stays: clients still have their routes, and could not
 * learn of a new master.
 */
import { kvTable } from '../../protocol/bodies/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import type { RemotingClient } from '../../remoting/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import { requireExpected } from './controllers.ts';
import type { FindOthers, OtherBroker } from './group-membership.ts';

/** In the runtime info of a broker with controllers: its id, while a name server knows it. */
export const LISTED_ID = 'listedBrokerId';
/** Longer than a broker may take to register with a name server that has returned. */
const ASK_MS = 15_000;
/** A new master registers within this time. */
const GRACE_MS = 3000;
const NONE: readonly number[] = [];

export interface UnlistedMasterParts {
  readonly clock: Clock;
  readonly client: RemotingClient;
  readonly findOthers: FindOthers;
  readonly isUnlistedMaster: () => boolean;
  /** These replicas were known to a name server at two checks in a row, and the master was not. */
  readonly onSuccessors: (ids: readonly number[]) => void;
}

export class UnlistedMaster {
  readonly #parts: UnlistedMasterParts;
  #nextMs = 0;
  #listed = NONE;

  constructor(parts: UnlistedMasterParts) {
    this.#parts = parts;
  }

  /** Call it at each tick. */
  check(): void {
    const { clock, isUnlistedMaster } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (!isUnlistedMaster()) {
      this.#listed = NONE;
      this.#nextMs = nowMs + GRACE_MS;
    } else if (nowMs >= this.#nextMs) {
      this.#nextMs = nowMs + ASK_MS;
      this.#ask().catch(requireExpected);
    }
  }

  async #ask(): Promise<void> {
    const { findOthers, isUnlistedMaster, onSuccessors } = this.#parts;
    const others = (await findOthers()) ?? [];
    const listed = (await Promise.all(others.map((other) => this.#listedIdOf(other)))).flat();
    if (!isUnlistedMaster()) return;
    const successors = listed.filter((id) => this.#listed.includes(id));
    this.#listed = listed;
    if (successors.length > 0) onSuccessors(successors);
  }

  async #listedIdOf({ address, isDead }: OtherBroker): Promise<number[]> {
    if (isDead) return [];
    try {
      const { GET_BROKER_RUNTIME_INFO: row } = brokerRequests;
      const { body } = await this.#parts.client.request(address, row, { header: {} });
      const id = kvTable.decode(body).table.get(LISTED_ID);
      return id === undefined ? [] : [Number(id)];
    } catch (error) {
      requireExpected(error);
      return [];
    }
  }
}
