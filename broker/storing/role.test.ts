import { expect, test } from 'vitest';
import { decodeRecords } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../test/fakes/broker-world.ts';

async function bodies({ ask }: BrokerWorld): Promise<string[]> {
  const { body } = await ask('PULL_MESSAGE', pullHeader({ topic: 'orders' }));
  return [...decodeRecords(body)].map((record) => record.body.toString());
}

test('a broker that becomes a slave refuses sends and stops delivering delayed messages until it is a master again', async () => {
  await withBroker(['slaveReadEnable=true'], async (world) => {
    const { ask, broker, runtime } = world;
    const send = (body: string, properties = '') =>
      ask('SEND_MESSAGE', sendHeader({ properties }), Buffer.from(body));
    await send('at once');
    expect((await send('later', 'DELAY\u00012\u0002')).code).toBe(0);

    broker.role.become(2);
    for (const name of ['SEND_MESSAGE', 'SEND_MESSAGE_V2'] as const) {
      expect(await ask(name, sendHeader(), Buffer.from('refused'))).toMatchObject({
        code: 14,
        remark: expect.stringContaining('this broker is a slave') as string,
      });
    }
    await sleep(runtime.clock, 10_000);
    expect(await bodies(world)).toEqual(['at once']);

    broker.role.become(0);
    await sleep(runtime.clock, 100);
    expect(await bodies(world)).toEqual(['at once', 'later']);
    expect((await send('again')).code).toBe(0);
  });
});
