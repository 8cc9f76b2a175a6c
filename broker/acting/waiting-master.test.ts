/** A master that has lost data waits for its slave, and does no harm meanwhile. */
import { expect, test } from 'vitest';
import { responseCodes } from '../../protocol/mod.ts';
import { ACTING, AUTO_SYNC, MASTER } from '../../simulation/clusters/acting-pair.ts';
import { ActingWorld, QUEUE } from '../../test/fakes/acting-world.ts';

const SYNC_PAIR = { both: [...ACTING, ...AUTO_SYNC], master: ['brokerRole=SYNC_MASTER'] };
const isReady = (world: ActingWorld) => world.brokers.get(world.master)?.ready();

/** Returns the disk that the master had before. */
async function startOnEmptyDisk(world: ActingWorld) {
  await world.send('kept');
  await world.sleep(6000);
  await world.killMaster();
  const disk = world.master.snapshot();
  world.master.replaceDisk();
  world.master.restart();
  await world.sleep(3000);
  expect(isReady(world)).toBe(false);
  return disk;
}

test('a master that gets its right disk back does not wait for the verdict on the wrong one', () =>
  ActingWorld.run({ both: ACTING }, async (world) => {
    const disk = await startOnEmptyDisk(world);
    world.master.kill();
    world.master.replaceDisk(disk);
    world.master.restart();
    await world.sleep(2000);
    world.slave.kill();
    await world.sleep(3000);
    expect(isReady(world)).toBe(true);
  }));

test('a slave of another group at the address of the awaited slave does not follow the master', () =>
  ActingWorld.run({ both: ACTING }, async (world) => {
    await startOnEmptyDisk(world);
    world.other.kill();
    world.slave.kill();
    world.slave.replaceDisk();
    world.startBroker(world.slave, ['brokerName=b', 'brokerRole=SLAVE', 'brokerId=1', ...ACTING]);
    await world.sleep(3000);
    expect(isReady(world)).toBe(false);
  }));

test('a waiting master takes no retry, which a failover by hand would remove', () =>
  ActingWorld.run(SYNC_PAIR, async (world) => {
    const { msgId = '' } = (await world.send('failed')).fields;
    await world.sleep(6000);
    const before = world.master.snapshot();
    await world.send('only at the slave');
    await world.killMaster();
    world.master.crash();
    world.master.replaceDisk(before);
    world.master.restart();
    await world.sleep(3000);
    const offset = Number.parseInt(msgId.slice(-16), 16);
    const retry = { offset, group: QUEUE.consumerGroup, delayLevel: 0, unitMode: false };
    const { code } = await world.ask(MASTER, 'CONSUMER_SEND_MSG_BACK', retry);
    expect(code).toBe(responseCodes.SERVICE_NOT_AVAILABLE);
  }));

test('a master with a new disk waits for a slave that the restarted name server does not know yet', () =>
  ActingWorld.run(SYNC_PAIR, async (world) => {
    await world.send('kept');
    await world.killMaster();
    world.slave.pause(5000);
    world.names.kill();
    world.names.restart();
    world.master.replaceDisk();
    world.master.restart();
    await world.sleep(3000);
    expect(isReady(world)).toBe(false);
    await world.sleep(30_000);
    expect(isReady(world)).toBe(false);
  }));
