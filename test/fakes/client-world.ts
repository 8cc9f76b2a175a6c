/** Real servers in a simulation, with the topic `orders`, for tests of the client library. */
import { Admin, type ClientOptions, type Log, type Runtime } from '../../client/mod.ts';
import { ADMIN, ClosedCluster, NAME_SERVER } from './closed-cluster.ts';

export interface ClientWorld {
  readonly cluster: ClosedCluster;
  /** For clients; what they log as warnings is in `warnings`. */
  readonly runtime: Runtime;
  readonly warnings: string[];
  /** The options of a client that may do everything. */
  readonly asAdmin: ClientOptions;
  readonly createTopic: (topic: string) => Promise<void>;
}

export function withClientWorld(
  brokers: readonly string[],
  body: (world: ClientWorld) => Promise<void>,
): Promise<void> {
  return ClosedCluster.run({ brokers }, async (cluster) => {
    const warnings: string[] = [];
    const note = (sentence: string) => void warnings.push(sentence);
    const log: Log = { info: () => undefined, warn: note, error: note, with: () => log };
    const runtime = { ...cluster.plain, log };
    const asAdmin = { nameServers: NAME_SERVER, credentials: ADMIN };
    const createTopic = async (topic: string) => {
      await using admin = Admin.start(runtime, asAdmin);
      await admin.putTopic({ topic, broker: cluster.master, readQueues: 1, writeQueues: 1 });
      await cluster.sleep(1000);
    };
    await createTopic('orders');
    await body({ cluster, runtime, warnings, asAdmin, createTopic });
  });
}
