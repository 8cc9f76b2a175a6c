import { expect, test } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { nameServerRequests } from '../protocol/mod.ts';
import { type Runtime, sleep } from '../runtime/mod.ts';
import { nameServerProgram } from '../test/simulation/clusters/servers.ts';
import { forbidGlobals } from '../test/simulation/core/forbidden-globals.ts';
import { Simulation } from '../test/simulation/mod.ts';
import { replay, slices } from '../test/simulation/seeds.ts';

const ADDRESS = 'nameserver:9876';
const NAMESPACE = 'settings';

/** Writes one key after the other, as fast as they are acknowledged; keeps what was. */
async function write(runtime: Runtime, acknowledged: Map<string, string>): Promise<void> {
  const client = new RemotingClient(runtime, { callTimeoutMs: 300, connectTimeoutMs: 100 });
  for (let count = 0; ; count++) {
    const key = `key-${count % 7}`;
    const value = `value-${count}`;
    // Until it is answered, either the old or the new value may be there.
    acknowledged.delete(key);
    try {
      const header = { namespace: NAMESPACE, key, value };
      await client.request(ADDRESS, nameServerRequests.PUT_KV_CONFIG, { header });
      acknowledged.set(key, value);
    } catch {
      await sleep(runtime.clock, 20);
    }
  }
}

async function run(seed: number): Promise<{ lost: string[]; written: number }> {
  using _ = forbidGlobals();
  const simulation = new Simulation(seed);
  const server = simulation.host('nameserver');
  server.start(nameServerProgram(server));
  const acknowledged = new Map<string, string>();
  const writer = simulation.host('writer');
  writer.start((runtime) => write(runtime, acknowledged));
  for (let cuts = 0; cuts < 3; cuts++) {
    await simulation.run(simulation.prng.between(20, 200));
    if (simulation.prng.chance(1, 2)) simulation.network.resetAny();
    server.crash();
    await simulation.run(simulation.prng.between(1, 100));
    server.restart();
  }
  writer.kill();
  await simulation.run(100);
  const client = new RemotingClient(simulation.host('reader').boot());
  const lost: string[] = [];
  for (const [key, value] of acknowledged) {
    const header = { namespace: NAMESPACE, key };
    const reply = await simulation.settle(
      client.request(ADDRESS, nameServerRequests.GET_KV_CONFIG, { header, outcomes: [22] }),
    );
    if (reply.header.value !== value) lost.push(`${key}: ${value}, is ${reply.header.value}`);
  }
  return { lost, written: acknowledged.size };
}

test.each(slices({ quick: 10, gate: 40, search: 1000 }, 40))(
  'seeds %s: a key that a name server has taken survives power cuts',
  async (_, slice) => {
    const failures: string[] = [];
    let written = 0;
    for (const seed of slice) {
      const outcome = await run(seed);
      if (outcome.lost.length > 0) failures.push(`${outcome.lost.join(', ')}; ${replay(seed)}`);
      written += outcome.written;
    }
    expect(failures).toEqual([]);
    expect(written).toBeGreaterThan(slice.length);
  },
);
