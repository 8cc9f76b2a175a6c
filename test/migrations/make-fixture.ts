/**
 * Makes `fixtures/RELEASE.tar.zst` with the real servers of a release. Run it once for each new format.
 * Usage: node test/migrations/make-fixture.ts RELEASE CHECKOUT
 *
 *     killed/store    a broker without replicas, after SIGKILL
 *     stopped/store   a broker after SIGTERM, which a controller had elected if the release has one
 *     controller      the Raft log of that controller
 *     made            the time at the end, in milliseconds
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { zstdCompressSync } from 'node:zlib';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { startController, waitForMaster } from '../processes/controller.ts';
import { startBroker } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';
import { GroupClient } from '../simulation/life/group-client.ts';
import { contentsOf, hasController, RELEASES, type Release, SETTINGS } from './contents.ts';

const BROKER = '127.0.74.1:10911';
const CONTROLLER = '127.0.74.2:9878';
/** Offsets and acknowledgements may be lost in a crash until they are saved. */
const SAVED_MS = 12_000;

const [name, checkout] = process.argv.slice(2);
const release = RELEASES.find((known) => known === name);
if (release === undefined || checkout === undefined) {
  throw new Error(
    `Cannot make a fixture: expected one of ${RELEASES.join(', ')}, and its checkout`,
  );
}
await makeFixture(release, checkout);

async function makeFixture(release: Release, checkout: string): Promise<void> {
  using scratch = new Scratch();
  const parts = ['made', 'killed/store', 'stopped/store'];
  const place = { address: BROKER, checkout, options: SETTINGS };
  {
    await using broker = await startBroker({ ...place, folder: `${scratch.path}/killed` });
    await fill(release);
    await sleep(SAVED_MS);
    await broker.process.stop('SIGKILL');
  }
  await using servers = new AsyncDisposableStack();
  const elected = { enableControllerMode: true, controllerAddr: CONTROLLER };
  if (hasController(release)) {
    servers.use(startController(CONTROLLER, `${scratch.path}/controller`, checkout));
    parts.push('controller');
  }
  const options = { ...SETTINGS, ...(hasController(release) && elected) };
  const folder = `${scratch.path}/stopped`;
  const broker = servers.use(await startBroker({ ...place, folder, options }));
  if (hasController(release)) await waitForMaster(CONTROLLER, 'broker-a', 1);
  await fill(release);
  await broker.process.stop();
  await servers.disposeAsync();

  writeFileSync(`${scratch.path}/made`, String(Date.now()));
  const flags = ['--sparse', '--hole-detection=raw', '--sort=name', '--owner=0', '--group=0'];
  const archive = execFileSync('tar', ['-c', ...flags, '-C', scratch.path, ...parts], {
    maxBuffer: 2 ** 28,
  });
  writeFileSync(`${import.meta.dirname}/fixtures/${release}.tar.zst`, zstdCompressSync(archive));
}

async function fill(release: Release): Promise<void> {
  const runtime = nodeRuntime();
  await using remoting = new RemotingClient(runtime);
  const client = new GroupClient(runtime, () => [BROKER]);
  client.path = remoting;
  for (const { write } of contentsOf(release)) await write(client);
}
