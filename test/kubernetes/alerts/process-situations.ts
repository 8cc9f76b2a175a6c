/**
 * Situations of a whole process, which only a real one can be in. Its page is taken once, as if its
 * state lasted.
 */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { nameServerRequests } from '../../../protocol/mod.ts';
import { root } from '../../../tools/tree.ts';
import { gantry, optionFile } from '../../processes/gantry.ts';
import { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { OperatorProcess } from '../operator-process.ts';
import { until } from '../until.ts';
import { Recording } from './recording.ts';
import { CLUSTER } from './scraped-cluster.ts';

const HOST = '127.0.38.1';
const MINUTES = 15;

const nameServer = { ...CLUSTER, component: 'nameserver', pod: 'orders-nameserver-0' };
const operator = {
  namespace: 'mq',
  job: 'gantry-operator',
  component: 'operator',
  pod: 'operator-1',
};

export const processSituations = {
  GantryConnectionsNearLimit: async () => {
    using scratch = new Scratch();
    const file = nameServerFile(scratch);
    const command = `ulimit -n 64; exec bin/gantry nameserver -c ${file}`;
    await using _process = new Running(['bash', '-c', command], { cwd: root });
    using clients = new DisposableStack();
    for (let count = 0; count < 30; count++) {
      // A connection takes a descriptor only when the server has accepted it.
      const wire = clients.use(await Wire.connect(`${HOST}:9876`));
      await wire.success({ code: nameServerRequests.GET_BROKER_CLUSTER_INFO.code });
    }
    return lasting(nameServer, await pageOf(`${HOST}:19876`));
  },
  GantryEventLoopBlocked: async () => {
    using scratch = new Scratch();
    await using process = gantry(['nameserver', '-c', nameServerFile(scratch)]);
    await Wire.connect(`${HOST}:9876`).then((wire) => wire[Symbol.dispose]());
    return lasting(nameServer, await blockedPage(process.pid, `${HOST}:19876`));
  },
} satisfies Readonly<Record<string, () => Promise<Recording>>>;

export async function blockedOperator(): Promise<Recording> {
  using scratch = new Scratch();
  const kubeconfig = `${scratch.path}/kubeconfig`;
  writeFileSync(kubeconfig, JSON.stringify(unreachable));
  await using process = await OperatorProcess.start(kubeconfig);
  return lasting(operator, await blockedPage(process.pid, process.management));
}

/** No API server listens there. */
const unreachable = {
  'current-context': 'none',
  contexts: [{ name: 'none', context: { cluster: 'none', user: 'none' } }],
  clusters: [{ name: 'none', cluster: { server: 'http://127.0.38.2:1' } }],
  users: [{ name: 'none', user: {} }],
};

function nameServerFile({ path }: Scratch): string {
  return optionFile(`${path}/nameserver.conf`, {
    bindAddress: HOST,
    listenPort: 9876,
    managementAddress: HOST,
    managementPort: 19_876,
    kvConfigPath: `${path}/kvConfig.json`,
  });
}

/** A process opens its management port after the others. */
async function pageOf(management: string): Promise<string> {
  let page = '';
  await until(
    async () => {
      const answer = await fetch(`http://${management}/metrics`).catch(() => undefined);
      page = (await answer?.text()) ?? '';
      return page !== '';
    },
    () => `${management} does not answer`,
  );
  return page;
}

/** The process gets no time, again and again, as on an overcommitted node. */
async function blockedPage(pid: number, management: string): Promise<string> {
  // Delays are measured from the first scrape on, and from one to the next.
  await pageOf(management);
  for (let count = 0; count < 3; count++) {
    process.kill(pid, 'SIGSTOP');
    await sleep(800);
    process.kill(pid, 'SIGCONT');
    await sleep(20);
  }
  return pageOf(management);
}

function lasting(labels: Readonly<Record<string, string>>, page: string): Recording {
  const recording = new Recording();
  for (let minute = 0; minute < MINUTES; minute++) recording.scrape([{ labels, page }]);
  return recording;
}
