/** The parts that every broker of a group has, whoever chooses its role. Only this folder sees them. */
import { RemotingClient, withinGroup } from '../../network/remoting/mod.ts';
import type { Address } from '../../runtime/mod.ts';
import type { BrokerRole } from '../storing/role.ts';
import { ReplicaCore } from './core.ts';
import type { Epochs } from './epochs.ts';
import { Follower } from './follower.ts';
import type { LinkParts } from './link.ts';
import { ReplicaState } from './state/replica-state.ts';

const CONNECT = { connectTimeoutMs: 500 };

export interface MemberParts extends LinkParts {
  readonly address: Address;
  readonly role: BrokerRole;
  /** Whether a name server has this broker in its routes. */
  readonly isListed: () => boolean;
}

/** Each part changes its own fields. Others call its methods. */
export interface Member extends MemberParts {
  /** Whether another broker can become the master while this broker still believes that it is master. */
  readonly hasElections: boolean;
  readonly core: Readonly<ReplicaCore>;
  readonly state: ReplicaState;
  readonly epochs: Epochs;
  /** Runs while this broker is a slave. */
  readonly follower: Readonly<Follower>;
  readonly lifetime: Lifetime;
  /** For short requests to the controllers and the other brokers. */
  readonly client: RemotingClient;
}

export function openMember(parts: MemberParts): Member {
  const { config, logKind, runtime, store } = parts;
  const hasElections = logKind.protocol.hasEpochs;
  // Configured roles count as a single election, in epoch 0.
  const core = new ReplicaCore(config, hasElections ? undefined : 0);
  const state = new ReplicaState(runtime, config.storePathRootDir, store);
  const follower = new Follower(parts, state);
  const hasNoRecord = store.minOffset > 0 && store.minOffset === store.writtenEnd;
  if (store.facts().lacksStart || hasNoRecord) follower.noteLostTables();
  const lifetime = new Lifetime(parts);
  const client = lifetime.createClient();
  return { ...parts, hasElections, core, state, epochs: state.epochs, follower, lifetime, client };
}

/** Owns the timers, clients and ports of the elections, and ends them together. */
export class Lifetime {
  readonly #parts: LinkParts;
  readonly #ends: (() => Promise<void> | void)[] = [];
  #isStopped = false;

  constructor(parts: LinkParts) {
    this.#parts = parts;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** After the stop, `end` runs at once. */
  atStop(end: () => Promise<void> | void): void {
    if (this.#isStopped) void end();
    else this.#ends.push(end);
  }

  every(periodMs: number, run: () => void): void {
    const timer = this.#parts.runtime.clock.every(periodMs, run);
    this.atStop(() => timer.cancel());
  }

  createClient(): RemotingClient {
    const { config, runtime } = this.#parts;
    const client = new RemotingClient(withinGroup(runtime, config), CONNECT);
    this.atStop(() => client.close());
    return client;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#ends.splice(0).map(async (end) => await end()));
  }
}
