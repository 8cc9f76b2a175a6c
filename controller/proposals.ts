/**
 * The leader's access to the replicated state. The commands of each broker group go to Raft one
 * after another, so a decision is applied to exactly the state from which it was made.
 *
 * Every method rejects with a `Failure` if this controller is not the leader.
 */
import { Failure } from '../protocol/mod.ts';
import { type RaftNode, RaftRefusal } from '../raft/mod.ts';
import type { Outcome } from './broker-groups.ts';
import type { BrokerGroup, Command } from './commands.ts';

type Propose = (command: Command) => Promise<Outcome>;

export class Proposals {
  readonly #node: RaftNode;
  /** The end of the last task, by the name of its group. */
  readonly #last = new Map<string, Promise<unknown>>();

  constructor(node: RaftNode) {
    this.#node = node;
  }

  /** Waits until this controller has applied every committed command. */
  catchUp(): Promise<void> {
    return this.#node.readBarrier().catch(throwNotLeader);
  }

  /** Also rejects if the command is refused. */
  async propose(command: Command): Promise<BrokerGroup> {
    return orThrow(await this.#inTurn(command.brokerName, () => this.#propose(command)));
  }

  /** Runs `decide` when the state of the group is current. It may propose one command, at once. */
  decide(brokerName: string, decide: (propose: Propose) => Promise<Outcome>): Promise<Outcome> {
    return this.#inTurn(brokerName, () => this.catchUp().then(() => decide(this.#propose)));
  }

  readonly #propose: Propose = async (command) => {
    const data = Buffer.from(JSON.stringify(command));
    return (await this.#node.propose(data).catch(throwNotLeader)) as Outcome;
  };

  #inTurn(brokerName: string, task: () => Promise<Outcome>): Promise<Outcome> {
    const result = this.#last.get(brokerName)?.then(task) ?? task();
    const forget = (): void => {
      if (this.#last.get(brokerName) === ended) this.#last.delete(brokerName);
    };
    const ended = result.then(forget, forget);
    this.#last.set(brokerName, ended);
    return result;
  }
}

export function orThrow(outcome: Outcome): BrokerGroup {
  if (outcome instanceof Failure) throw outcome;
  return outcome;
}

function throwNotLeader(cause: unknown): never {
  if (!(cause instanceof RaftRefusal)) throw cause;
  throw new Failure('NotControllerLeader', 'The controller is not in leader state', { cause });
}
