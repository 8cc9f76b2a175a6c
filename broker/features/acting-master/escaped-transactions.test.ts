import { expect, test } from 'vitest';
import type { ActingWorld } from '../../../test/fakes/acting-world.ts';
import { withActingPair } from '../../../test/fakes/acting-world.ts';
import { ACTING, MASTER, OTHER } from '../../../test/simulation/clusters/acting-pair.ts';

/** The master takes sends before it knows what has escaped, and checks nothing until then. */
const settings = { both: ACTING, master: ['skipPreOnline=true', 'transactionCheckInterval=20000'] };
const HEARTBEAT = JSON.stringify({ clientID: 'c', producerDataSet: [{ groupName: 'senders' }] });
const COMMIT = { producerGroup: 'senders', commitOrRollback: 8, fromTransactionCheck: true };

function sendHalf(world: ActingWorld) {
  return world.send('open', { TRAN_MSG: 'true', PGROUP: 'senders' }, { sysFlag: 4 });
}

/** A producer connects to these brokers and commits whatever they ask for. */
async function commitAt(world: ActingWorld, brokers: readonly string[]): Promise<void> {
  world.onRequest = ({ fields }) => {
    const broker = fields['bname'] === 'b' ? OTHER : MASTER;
    void world.ask(broker, 'END_TRANSACTION', { ...fields, ...COMMIT });
  };
  for (const broker of brokers) await world.ask(broker, 'HEART_BEAT', {}, HEARTBEAT);
  await world.sleep(60_000);
}

test('a transaction that has escaped and come back is checked by the master', () =>
  withActingPair(settings, async (world) => {
    await sendHalf(world);
    await world.killMaster();
    await world.sleep(20_000);
    world.slave.kill();
    world.master.restart();
    await world.sleep(2000);
    // As a slave of the other group does when its master is down.
    await sendHalf(world);
    world.slave.restart();
    await commitAt(world, [MASTER]);
    expect(await world.bodies(MASTER)).toEqual(['open']);
  }));

test('a transaction that its producer has sent twice escapes once, with both copies', () =>
  withActingPair({ both: ACTING }, async (world) => {
    await sendHalf(world);
    await sendHalf(world);
    await world.killMaster();
    await world.sleep(5000);
    world.master.restart();
    await world.sleep(4000);
    await commitAt(world, [MASTER, OTHER]);
    expect([await world.bodies(MASTER), await world.bodies(OTHER)]).toEqual([[], ['open']]);
  }));
