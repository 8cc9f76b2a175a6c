import { expect, test } from 'vitest';
import { type ConnectionEvents, DiskError, SlicedJob, visitInSlices } from '../../runtime/mod.ts';
import { Simulation } from './simulation.ts';

const seeds = [1, 2, 3, 4, 5, 6];
const PATH = '/data/file';

/** A client that is connected to a server. The server notes when bytes arrive. */
async function connected(seed: number) {
  const simulation = new Simulation(seed, { network: { lendPercent: 50, cutPercent: 0 } });
  const [client, server] = [simulation.host('client'), simulation.host('server')];
  const arrivalsMs: number[] = [];
  const events: ConnectionEvents = {
    onData: () => void arrivalsMs.push(simulation.nowMs),
    onDrain: () => undefined,
    onClose: () => undefined,
  };
  const address = { host: 'server', port: 1 };
  const { clock, network } = server.boot();
  await network.listen(address, () => events);
  const connection = await simulation.settle(client.boot().network.dial(address, events, 100));
  return { simulation, client, server, clock, connection, arrivalsMs };
}

function withFile(bytes: number) {
  const simulation = new Simulation(1);
  const host = simulation.host('node', { disk: { survival: 'all' } });
  const { clock, disk } = host.boot();
  disk.makeFolder('/data');
  const file = disk.open(PATH, 'create');
  file.write(Buffer.alloc(bytes), 0);
  const readLater = (count: number) =>
    simulation.settle(new Promise((done) => file.readLater(Buffer.alloc(count), 0, done)));
  return { simulation, host, clock, file, readLater };
}

test.each(seeds)('seed %i: timers wait for work, and keep their order', async (seed) => {
  const simulation = new Simulation(seed);
  const host = simulation.host('node');
  const { clock } = host.boot();
  const runs: string[] = [];
  const timer = (delayMs: number) =>
    clock.after(delayMs, () => {
      runs.push(`${delayMs} at ${simulation.nowMs}`);
      host.work(1000);
    });
  const timers = [1, 2, 3, 4].map(timer);
  host.work(100_000);
  expect(clock.monotonicMs()).toBe(100);
  timer(50);
  await simulation.run(10);
  timers[1]?.cancel();
  await simulation.run(200);
  expect(runs).toEqual(['1 at 100', '3 at 101', '4 at 102', '50 at 150']);
});

test.each(seeds)('seed %i: only what is written after work waits for it', async (seed) => {
  const { simulation, client, connection, arrivalsMs } = await connected(seed);
  connection.write(Buffer.from('before'));
  client.work(500_000);
  connection.write(Buffer.from('after'));
  await simulation.run(1000);
  expect(arrivalsMs).toEqual([expect.closeTo(0, -1), expect.closeTo(500, -1)]);
});

test.each([10, 1000])('input waits for one slice of work, of %i ms', async (sliceMs) => {
  const { simulation, server, clock, connection, arrivalsMs } = await connected(1);
  connection.write(Buffer.from('request'));
  new SlicedJob(clock).start(visitInSlices(Buffer.alloc(1000), () => server.work(1000), sliceMs));
  await simulation.run(2000);
  expect(arrivalsMs).toEqual([expect.closeTo(sliceMs, -1)]);
});

test('a long write arrives little by little, at the bandwidth of the link', async () => {
  const { simulation, connection, arrivalsMs } = await connected(1);
  simulation.network.faults.bytesPerSecond = 100_000;
  connection.writeAll([Buffer.alloc(200_000), Buffer.alloc(100_000)]);
  await simulation.run(5000);
  expect(arrivalsMs[0]).toBeLessThan(50);
  expect(arrivalsMs.at(-1)).toBeCloseTo(3000, -1);
});

test('syncs and reads share the bandwidth of the disk', async () => {
  const { simulation, host, clock, file, readLater } = withFile(100_000);
  host.diskFaults.bytesPerSecond = 100_000;
  file.sync(() => undefined);
  await readLater(50_000);
  expect(simulation.nowMs).toBeCloseTo(1500, -2);
  file.write(Buffer.alloc(50_000), 0);
  file.syncNow();
  expect(clock.monotonicMs()).toBeCloseTo(2000, -2);
});

test('bytes are unreadable until all of them are written again or cut off', async () => {
  const { host, file, readLater } = withFile(1000);
  host.failReads(PATH, 100, 100);
  expect(file.read(Buffer.alloc(100), 0) + file.read(Buffer.alloc(100), 200)).toBe(200);
  expect(await readLater(101)).toBeInstanceOf(DiskError);
  file.write(Buffer.alloc(50), 100);
  expect(await readLater(150)).toBeUndefined();
  expect(() => file.read(Buffer.alloc(151), 0)).toThrow(`Cannot read ${PATH}: input/output error`);
  file.resize(150);
  expect(await readLater(1000)).toBeUndefined();
});

test('a flipped bit is seen at once, and after a power cut', () => {
  const { host, file } = withFile(3);
  file.syncNow();
  host.flipBit(PATH, 1, 4);
  expect([...host.readFile(PATH)]).toEqual([0, 16, 0]);
  host.crash();
  expect(host.filesIn('/data').map((path) => [...host.readFile(path)])).toEqual([[0, 16, 0]]);
});

test('a jump moves only the wall clock', () => {
  const { host, clock } = withFile(0);
  const beforeMs = clock.wallMs();
  host.jumpClock(4 * 86_400_000);
  expect([clock.wallMs() - beforeMs, clock.monotonicMs()]).toEqual([4 * 86_400_000, 0]);
});
