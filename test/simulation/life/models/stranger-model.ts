/**
 * A stranger who wants the log of a group whose servers sign in to each other. It has no password, or a
 * wrong one. No broker gives it a ticket, a record or a byte on the replication port.
 */

import { RemotingClient, signing } from '../../../../network/remoting/mod.ts';
import { brokerRequests, responseCodes } from '../../../../protocol/mod.ts';
import { type Runtime, sleep } from '../../../../runtime/mod.ts';
import type { Host } from '../../host.ts';
import type { Stage } from '../stage.ts';
import { type Connect, type Model, repeat } from './model.ts';

const REQUESTS = [
  { code: brokerRequests.PREPARE_REPLICA.code, fields: { needsSnapshot: 'false' } },
  {
    code: brokerRequests.COPY_LOG_RECORD.code,
    fields: { offset: '0', epoch: '-1', epochStart: '-1' },
  },
];
/** How a replica begins: with elections, without them, and with a ticket that it has made up. */
const OPENINGS = [
  Buffer.from('00000001000000000000000000000009', 'hex'),
  Buffer.alloc(8),
  Buffer.concat([Buffer.from('T'.padEnd(33, '0')), Buffer.alloc(8)]),
];
const WAIT_MS = 500;

export class StrangerModel implements Model {
  /** Counts the refusals. */
  worked = 0;
  isSending = true;
  readonly #stage: Stage;
  readonly #runtime: Runtime;
  readonly #clients: readonly RemotingClient[];
  /** A rollback must wait for the running attempt. */
  isDrained = true;

  constructor(stage: Stage) {
    const { cluster } = stage;
    this.#stage = stage;
    this.#runtime = cluster.addHost('stranger').boot();
    const guessed = { accessKey: `${cluster.serverUser.accessKey}@broker`, secretKey: 'guessed' };
    this.#clients = [undefined, guessed].map(
      (who) => new RemotingClient(signing(this.#runtime, who)),
    );
  }

  start(connect: Connect): void {
    const { cluster } = this.#stage;
    void repeat(connect(), 600, async () => {
      const running = cluster.allMachines.filter((host) => cluster.brokerOn(host) !== undefined);
      if (!this.isSending || running.length === 0) return;
      const host = cluster.simulation.prng.pick(running);
      this.isDrained = false;
      await this.#ask(host)
        .then(() => this.#dial(host))
        .finally(() => void (this.isDrained = true));
    });
  }

  async #ask({ name }: Host): Promise<void> {
    const { cluster, complain } = this.#stage;
    const { prng } = cluster.simulation;
    const request = prng.pick(REQUESTS);
    const { code } = await prng
      .pick(this.#clients)
      .call(`${name}:10911`, request, { timeoutMs: WAIT_MS });
    if (code === responseCodes.SUCCESS) {
      complain(`${name} serves request ${request.code} of a stranger`);
    }
    if (code === responseCodes.NO_PERMISSION) this.worked++;
  }

  async #dial({ name }: Host): Promise<void> {
    const { cluster, complain } = this.#stage;
    const onData = () => complain(`${name} answers a stranger on its replication port`);
    const events = { onData, onDrain() {}, onClose() {} };
    const connection = await this.#runtime.network.dial(
      { host: name, port: 10_912 },
      events,
      WAIT_MS,
    );
    connection.write(cluster.simulation.prng.pick(OPENINGS));
    await sleep(this.#runtime.clock, WAIT_MS);
    connection.destroy();
  }
}
