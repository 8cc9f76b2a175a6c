/** A simulated DLedger group, and requests to its brokers. */
import { brokerRequests, decodeRecords, responseCodes } from '../../protocol/mod.ts';
import { DledgerCluster } from '../simulation/life/dledger-cluster.ts';
import { GroupClient } from '../simulation/life/group-client.ts';
import type { Host } from '../simulation/mod.ts';
import { pullHeader } from './broker-world.ts';

const TOPIC = 'orders';

export class DledgerWorld extends DledgerCluster {
  #target = '';
  readonly #client = new GroupClient(this.simulation.host('client').boot(), () => [this.#target]);

  static async of(members: number): Promise<DledgerWorld> {
    const world = new DledgerWorld(1, members);
    await world.begin();
    return world;
  }

  get roles(): [master: Host, one: Host, other: Host] {
    return [this.master, ...this.replicas()] as [Host, Host, Host];
  }

  /** Whether any broker has logged a sentence with this text. */
  hasLogged(text: string): boolean {
    return [...this.simulation.history.sentences.keys()].some((sentence) =>
      sentence.includes(text),
    );
  }

  clientOf(host: Host): GroupClient {
    this.#target = `${host.name}:10911`;
    return this.#client;
  }

  /** Resolves with the queue offset if the broker acknowledges the message. */
  send(body: string, host = this.master): Promise<number | undefined> {
    return this.simulation.settle(this.clientOf(host).send(TOPIC, body));
  }

  /** All messages that the broker serves, as `body@log offset`, with at most ten letters of the body. */
  async served(host = this.master): Promise<string[]> {
    const found: string[] = [];
    for (;;) {
      const header = brokerRequests.PULL_MESSAGE.request.encode(
        pullHeader({ topic: TOPIC, queueOffset: found.length }),
      );
      const answer = await this.simulation.settle(this.clientOf(host).ask('PULL_MESSAGE', header));
      if (answer?.code !== responseCodes.SUCCESS) return found;
      for (const { body, logOffset } of decodeRecords(answer.body)) {
        found.push(`${body.toString('utf8', 0, 10)}@${logOffset}`);
      }
    }
  }
}
