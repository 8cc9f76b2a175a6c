/**
 * What four kinds of changes cost, at a usual size and at ten times that size. Tables and members are
 * simulated, and counted in bytes. Transactions and dead letters are timed on a real name server and
 * broker, at the ports 9876 and 10911 of this machine. Arguments choose parts; without any, all run.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { countTransactions } from '../../admin/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import {
  beginTransactions,
  makeDeadLetters,
  resendAll,
  watchCommand,
} from '../costs/admin-commands.ts';
import { restartMembers } from '../costs/restarted-members.ts';
import { changes, LargeTables } from '../costs/saved-changes.ts';
import { AdminWorld } from '../fakes/admin-world.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';

const GANTRY = fileURLToPath(new URL('../../dist/main.js', import.meta.url));
const NAME_SERVER = '127.0.0.1:9876';
const ROUND_TRIP_MS = 5;
const runtime = nodeRuntime();

const parts: Record<string, (scale: number) => Promise<void>> = {
  async tables(scale) {
    const tables = new LargeTables(9900 * scale);
    await tables.start();
    for (const [name, change] of Object.entries(changes)) {
      await tables.bytesOf(change, 'mark1');
      const bytes = await tables.bytesOf(change, 'mark2');
      console.log(`one ${name}, with ${9900 * scale} entries: ${bytes} bytes written`);
    }
  },

  async members(scale) {
    const members = 1000 * scale;
    const { listBytes, notices } = await restartMembers({
      members,
      restarts: 20,
      stepMs: 250,
      quietMs: 1_200_000,
    });
    const lists = `${(listBytes / 1e6).toFixed(0)} MB of lists`;
    console.log(`20 restarts among ${members} members: ${notices} notices, ${lists}`);
  },

  transactions: (scale) =>
    withServers(async (world) => {
      await beginTransactions(world, 150_000 * scale);
      const { answerBytes, durationMs, result } = await watchCommand(world, 0, countTransactions);
      const costs = `${durationMs.toFixed(0)} ms, ${answerBytes} bytes`;
      console.log(`${150_000 * scale} open transactions: counted ${result[0]?.open}; ${costs}`);
    }),

  letters: (scale) =>
    withServers(async (world) => {
      await makeDeadLetters(world, 1000 * scale);
      const { durationMs, result } = await watchCommand(world, ROUND_TRIP_MS, resendAll);
      const sent = result.filter(({ outcome }) => outcome === 'sent').length;
      const rate = ((1000 * sent) / durationMs).toFixed(0);
      console.log(`${1000 * scale} dead letters: ${sent} sent again, ${rate} a second`);
    }),
};

async function withServers(body: (world: AdminWorld) => Promise<void>): Promise<void> {
  using scratch = new Scratch();
  await using stack = new AsyncDisposableStack();
  const broker = ['brokerName=broker-a', 'brokerIP1=127.0.0.1', `namesrvAddr=${NAME_SERVER}`];
  for (const settings of [
    ['nameserver', `kvConfigPath=${scratch.path}/kv.json`],
    ['broker', ...broker, `storePathRootDir=${scratch.path}/store`],
  ]) {
    const local = ['bindAddress=127.0.0.1', 'managementPort=0'];
    const server = new Running([process.execPath, GANTRY, ...settings, ...local]);
    stack.defer(async () => void (await server.stop('SIGKILL')));
    await server.seen(/started/);
  }
  await sleep(1000);
  await using world = new AdminWorld(runtime, NAME_SERVER, '127.0.0.1:10911');
  await body(world);
}

const chosen = process.argv.slice(2);
for (const [name, measure] of Object.entries(parts)) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  for (const scale of [1, 10]) await measure(scale);
}
