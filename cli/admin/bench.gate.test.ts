import { expect, test } from 'vitest';
import type { LoadResult } from '../../admin/mod.ts';
import { Admin } from '../../client/mod.ts';
import { type AdminWorld, withAdminWorld } from '../../test/fakes/admin-world.ts';
import { BROKER_A, NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { bench } from './bench.ts';

const agree = () => Promise.resolve();

async function expectNoTopic({ runtime }: AdminWorld): Promise<void> {
  await using admin = Admin.start(runtime, { nameServers: NAME_SERVER });
  expect((await admin.topics()).filter((name) => name.startsWith('gantry-bench'))).toEqual([]);
}

test('it keeps the given rate, reads every message back, and leaves no topic', () =>
  withAdminWorld(1, async (world) => {
    const options = { count: 500, rate: 250, size: 100 };
    const result = await world.json<LoadResult>((it) => bench(it, options, agree));
    expect(result).toMatchObject({ sent: 500, received: 500, failed: 0 });
    expect(result.perSecond).toBeCloseTo(250, -1);
    expect(result.delivery?.p50Ms).toBeGreaterThan(0);
    await expectNoTopic(world);
  }));

test('Ctrl-C ends it with the figures so far', () =>
  withAdminWorld(1, async (world) => {
    const terminal = world.terminal();
    world.runtime.clock.after(2000, () => terminal.interrupt());
    await bench(terminal, { rate: 10 }, agree);
    expect(terminal.printed.join('\n')).toMatch(/^1\d messages\/s.*acknowledged +[12]\d /s);
    await expectNoTopic(world);
  }));

test('refused sends end it early, with the reason', () =>
  withAdminWorld(1, async (world) => {
    await using admin = Admin.start(world.runtime, { nameServers: NAME_SERVER });
    await admin.updateBrokerConfig(BROKER_A, { maxMessageSize: '2048' });
    const options = { broker: 'broker-a', size: 3000, inFlight: 4 };
    await expect(bench(world.terminal(), options, agree)).rejects.toThrow(
      /^Sends that failed: \d\. The first: .*2048/,
    );
    await expectNoTopic(world);
  }));

test('it asks first, and names the disk space that it takes', () =>
  withAdminWorld(1, async (world) => {
    const refuse = (what: string) => Promise.reject(new Error(what));
    await expect(bench(world.terminal(), {}, refuse)).rejects.toThrow('196 MiB stay');
    await expect(bench(world.terminal(), { size: 4 }, agree)).rejects.toThrow('at least 8');
  }));
