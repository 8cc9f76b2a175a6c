/** Real servers in a simulation, with the topic `orders`, for tests of the client library. */

import {
  Admin,
  type ClientOptions,
  type Log,
  Reader,
  type Runtime,
  type TopicRequest,
} from '../../client/mod.ts';
import { ADMIN } from '../cluster/spec.ts';
import { NAME_SERVER } from '../simulation/clusters/specs.ts';
import type { ClosedCluster } from './closed-cluster.ts';
import { withClosedCluster } from './closed-cluster.ts';

export interface ClientWorld {
  readonly cluster: ClosedCluster;
  /** For clients; what they log as warnings is in `warnings`. */
  readonly runtime: Runtime;
  readonly warnings: string[];
  /** The options of a client that may do everything. */
  readonly asAdmin: ClientOptions;
  readonly createTopic: (topic: string, more?: Partial<TopicRequest>) => Promise<void>;
  /** Kills the master, and starts it again when the other broker is elected. */
  readonly failOver: () => Promise<void>;
  /** The bodies of a group's dead letters. */
  readonly deadLetters: (group: string) => Promise<string[]>;
}

export function withClientWorld(
  brokers: readonly string[],
  body: (world: ClientWorld) => Promise<void>,
): Promise<void> {
  return withClosedCluster({ brokers }, async (cluster) => {
    const warnings: string[] = [];
    const note = (sentence: string) => void warnings.push(sentence);
    const log: Log = { info: () => undefined, warn: note, error: note, with: () => log };
    const runtime = { ...cluster.plain, log };
    const asAdmin = { nameServers: NAME_SERVER, credentials: ADMIN };
    const createTopic = async (topic: string, more: Partial<TopicRequest> = {}) => {
      await using admin = Admin.start(runtime, asAdmin);
      await admin.putTopic({
        topic,
        broker: cluster.master,
        readQueues: 1,
        writeQueues: 1,
        ...more,
      });
      await cluster.sleep(1000);
    };
    const failOver = async () => {
      const former = cluster.masterHost;
      former.kill();
      const isMaster = (host: typeof former) => cluster.brokerOn(host)?.role.isMaster;
      while (!cluster.brokerHosts.some((host) => host !== former && isMaster(host))) {
        await cluster.sleep(200);
      }
      former.restart();
    };
    const deadLetters = async (group: string) => {
      const bodies: string[] = [];
      await using _reader = await Reader.start(runtime, {
        ...asAdmin,
        topic: `%DLQ%${group}`,
        startFrom: 'first',
        onMessage: ({ body }) => void bodies.push(body.toString()),
      });
      await cluster.sleep(500);
      return bodies;
    };
    await createTopic('orders');
    await body({ cluster, runtime, warnings, asAdmin, createTopic, failOver, deadLetters });
  });
}
