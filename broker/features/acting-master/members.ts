/** The brokers of this group that are alive, according to the name servers. */
import type { Clock, Timer } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Registration } from '../../replication/registration/registration.ts';

const TICK_MS = 100;
const DOUBT_MS = 1000;

export interface MembersParts {
  readonly clock: Clock;
  readonly config: Pick<BrokerConfig, 'syncBrokerMemberGroupPeriod'>;
  readonly registration: Pick<Registration, 'askForMaster' | 'findMembers'>;
}

export class Members {
  readonly #parts: MembersParts;
  #timer: Timer | undefined;
  #dueMs = Number.NEGATIVE_INFINITY;
  #doubtedMs = Number.NEGATIVE_INFINITY;
  #isAsking = false;
  /** Keyed by broker id. Undefined until a name server answers; unchanged while none answers. */
  addresses: ReadonlyMap<number, string> | undefined;

  constructor(parts: MembersParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#timer = this.#parts.clock.every(TICK_MS, () => void this.#askIfDue());
    void this.#askIfDue();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Asks the name servers again. A slave calls this if it cannot reach the master that they list. */
  doubtMaster(): void {
    const { clock, registration } = this.#parts;
    this.#dueMs = Number.NEGATIVE_INFINITY;
    if (clock.monotonicMs() - this.#doubtedMs < DOUBT_MS) return;
    this.#doubtedMs = clock.monotonicMs();
    registration.askForMaster();
  }

  othersThan(brokerId: number): string[] {
    return [...(this.addresses ?? [])].flatMap(([id, address]) => (id === brokerId ? [] : address));
  }

  async #askIfDue(): Promise<void> {
    const { clock, config, registration } = this.#parts;
    if (this.#isAsking || clock.monotonicMs() < this.#dueMs) return;
    this.#isAsking = true;
    this.#dueMs = clock.monotonicMs() + config.syncBrokerMemberGroupPeriod;
    this.addresses = (await registration.findMembers()) ?? this.addresses;
    this.#isAsking = false;
  }
}
