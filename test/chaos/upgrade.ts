/**
 * One broker with `replicas: 1, durability: Async` becomes `replicas: 3, durability: Quorum`, under
 * load and on starved servers; then its master fails. The steps and their order are the operator's:
 * `operator/workloads/brokerset/scaling/replicas.ts` and `operator/workloads/brokerset/broker-conf.ts`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { brokerRequests } from '../../protocol/mod.ts';
import { faults } from '../cluster/faults.ts';
import { countInSync } from '../cluster/logged-state.ts';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import type { ProcessServer } from '../cluster/process-server.ts';
import type { Settings } from '../cluster/spec.ts';
import { Wire } from '../processes/wire.ts';
import { FullLoad } from './full-load.ts';
import { GROUP, specOf, targetIn } from './group.ts';
import { Models } from './models.ts';
import { type Outcome, settle } from './outcome.ts';

/** Messages a second. */
const RATE = 2000;
/** Each server runs and is paused in turn, each time for up to this long. */
const SLICE_MS_MAX = 150;
const CALM_MS_MAX = 300;

const ALONE = ['enableControllerMode=false', 'controllerAddr=', 'groupAddress='];
const ASYNC = ['allAckInSyncStateSet=false', 'minInSyncReplicas=1'];
/** The minimum is raised only when the group has reached it. */
const GROWING = ['allAckInSyncStateSet=true', 'minInSyncReplicas=1'];
const QUORUM = ['allAckInSyncStateSet=true', 'minInSyncReplicas=2'];

export interface Upgrade {
  /** Whether the one broker had controllers. If not, it is restarted with them first. */
  readonly hadControllers: boolean;
  /** A frozen master goes on when it has a successor, with senders that still wait for it. */
  readonly fault: 'master frozen' | 'master killed';
}

export async function upgrade({ hadControllers, fault }: Upgrade): Promise<Outcome> {
  const spec = specOf({ settings: ['totalReplicas=1'] });
  await using cluster = await ProcessCluster.make(spec, { hasGroupAddresses: true });
  const first = cluster.server(`${GROUP}0`);
  const elected = first.settings;
  first.configure([...ASYNC, ...(hadControllers ? [] : ALONE)]);
  for (const server of cluster.servers) if (server.role !== 'broker') server.start();
  first.start();
  let address = hadControllers ? cluster.groupAddressOf(GROUP) : first.address;
  await using load = new FullLoad(() => address, RATE);
  await using models = new Models(cluster, { forgetsLocks: !hadControllers });
  await Promise.all([load.resumed(), models.started()]);
  address = cluster.groupAddressOf(GROUP);
  first.configure(elected);
  {
    await using _ = starveAll(cluster.servers);
    await grow(cluster, first, hadControllers);
    await sleep(Math.random() * CALM_MS_MAX);
    const master = cluster.requireMaster(GROUP);
    await faults[fault].strike(targetIn(cluster));
    await cluster.until(() =>
      (cluster.findMaster(GROUP) ?? master) === master ? 'the master stays' : undefined,
    );
    master.thaw();
  }
  await cluster.heal();
  await load.resumed();
  return await settle(cluster, load, models);
}

/** Ends when the group has three brokers in sync, and all have the settings of `Quorum`. */
async function grow(
  cluster: ProcessCluster,
  first: ProcessServer,
  hadControllers: boolean,
): Promise<void> {
  const brokers = cluster.brokersOf(GROUP);
  const untilInSync = (count: number): Promise<void> =>
    cluster.until(() => {
      const master = cluster.findMaster(GROUP);
      return master && countInSync(master) >= count ? undefined : `not ${count} in sync`;
    });
  for (const broker of brokers) broker.configure(GROWING);
  if (!hadControllers) await first.stop();
  first.start();
  await untilInSync(1);
  for (const broker of brokers) broker.start();
  if (hadControllers) await sendSettings(first, GROWING);
  await untilInSync(2);
  for (const broker of brokers) broker.configure(QUORUM);
  for (const broker of brokers) await sendSettings(broker, QUORUM);
  await untilInSync(3);
}

async function sendSettings(broker: ProcessServer, settings: Settings): Promise<void> {
  using wire = await Wire.connect(broker.address);
  const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
  await wire.success({ code, body: Buffer.from(settings.join('\n')) });
}

function starveAll(servers: readonly ProcessServer[]): AsyncDisposable {
  const end = new AbortController();
  const loops = servers.map(async (server) => {
    while (!end.signal.aborted) {
      await server.pause(Math.random() * SLICE_MS_MAX);
      await sleep(Math.random() * SLICE_MS_MAX);
    }
  });
  return {
    async [Symbol.asyncDispose]() {
      end.abort();
      await Promise.all(loops);
    },
  };
}
