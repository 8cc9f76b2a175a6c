import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readText, replaceFile } from '../../runtime/mod.ts';
import { Simulation } from '../../test/simulation/mod.ts';
import { ExpiryClock } from './expiry-clock.ts';

const HOUR_MS = 3_600_000;
const KEPT_HOURS = 72;

/** A broker that only stamps messages, and whose clocks the test moves. */
class World {
  readonly runtime = new Simulation(1).host('broker').boot();
  readonly messages: { stampMs: number; realMs: number }[] = [];
  realMs = 0;
  errorMs = 0;
  isReplica = false;
  expiry = this.#open();

  store(clock: Pick<ExpiryClock, 'wallMs'> = this.expiry): void {
    const stampMs = Math.max(clock.wallMs(), this.messages.at(-1)?.stampMs ?? 0);
    this.messages.push({ stampMs, realMs: this.realMs });
  }

  run(hours: number): void {
    this.realMs += hours * HOUR_MS;
  }

  jump(hours: number): void {
    this.errorMs += hours * HOUR_MS;
  }

  restart(downHours: number, jumpHours = 0): void {
    this.expiry.save();
    this.crash(downHours, jumpHours);
  }

  crash(downHours: number, jumpHours = 0): void {
    this.run(downHours);
    this.jump(jumpHours);
    this.expiry = this.#open();
  }

  /** A program without this clock stores a message every hour. */
  runOther(hours: number): void {
    for (let hour = 0; hour < hours; hour++) {
      this.run(1);
      this.store(this.runtime.clock);
    }
  }

  rollBack(hours: number, jumpHours = 0): void {
    this.expiry.save();
    this.runOther(hours);
    this.crash(0, jumpHours);
  }

  /** A new replica with another clock follows for some time, and is elected. */
  elect(afterHours: number, jumpHours: number): void {
    const time = this.expiry.read();
    this.restart(0, jumpHours);
    this.isReplica = true;
    this.expiry.adopt(time);
    this.run(afterHours);
    this.messages.push({ stampMs: time.nowMs + afterHours * HOUR_MS, realMs: this.realMs });
    this.expiry.read();
    this.isReplica = false;
  }

  /** The real ages of the messages that have expired, in hours. */
  get expired(): number[] {
    const cutoffMs = this.expiry.cutoffMs(KEPT_HOURS * HOUR_MS);
    const expired = this.messages.filter(({ stampMs }) => stampMs < cutoffMs);
    return expired.map(({ realMs }) => (this.realMs - realMs) / HOUR_MS);
  }

  #open(): ExpiryClock {
    const { clock, disk } = this.runtime;
    clock.monotonicMs = () => this.realMs;
    clock.wallMs = () => 2 ** 40 + this.realMs + this.errorMs;
    disk.makeFolder('/store');
    return new ExpiryClock(this.runtime, '/store', () => this.messages.at(-1)?.stampMs ?? 0, {
      isReplica: () => this.isReplica,
    });
  }
}

test('whatever the clocks do, nothing expires early, and all expires in the end', async () => {
  const [hours, jump] = [fc.nat(100), fc.integer({ min: -200, max: 200 })];
  const names = fc.constantFrom('store', 'run', 'jump', 'restart', 'crash', 'rollBack', 'elect');
  const step = fc.tuple(names, hours, jump);
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
      const world = new World();
      for (const [name, passed, jumped] of steps) {
        if (name === 'jump') world.jump(jumped);
        else if (name === 'store') world.store();
        else world[name](passed, jumped);
        expect(Math.min(...world.expired)).toBeGreaterThanOrEqual(KEPT_HOURS);
      }
      world.run(KEPT_HOURS + 1 + 200 * steps.length);
      expect(world.expired).toHaveLength(world.messages.length);
    }),
  );
});

test('a broker that is down most of the time counts the hours that it runs', () => {
  const world = new World();
  world.store();
  for (let hours = 0; hours < 400; hours += 8) {
    expect(world.expired).toHaveLength(hours > KEPT_HOURS ? 1 : 0);
    world.run(8);
    world.restart(100);
  }
  expect(world.expiry.read().gaps).toHaveLength(32);
});

test('with a damaged file, the time goes on from the newest record', () => {
  const world = new World();
  const { disk } = world.runtime;
  world.store();
  world.expiry.save();
  const text = readText(disk, '/store/gantry-time');
  world.expiry.save = () => replaceFile(disk, '/store/gantry-time', text.replace(' 1', ' 9'));
  world.restart(0, 100);
  expect(world.expired).toEqual([]);
});

test('the time of a rollback counts as age', () => {
  const world = new World();
  world.rollBack(100);
  expect(Math.min(...world.expired)).toBe(KEPT_HOURS + 1);
});

test('a new replica of a master that tells no time knows the age of what it copies', () => {
  const world = new World();
  world.isReplica = true;
  world.runOther(100);
  for (const message of world.messages.splice(0)) {
    world.messages.push(message);
    world.expiry.save();
  }
  expect(Math.min(...world.expired)).toBe(KEPT_HOURS + 1);
});
