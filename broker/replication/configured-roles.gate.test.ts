import { expect, test } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { haRuntimeInfo } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  decodeRecords,
  type RequestHeader,
} from '../../protocol/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import { brokerConfig, pullHeader, sendHeader } from '../../test/fakes/broker-world.ts';
import { nameServerProgram } from '../../test/simulation/clusters/servers.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { COMPACTING, put, readKeys, rollLog, setTopic } from '../../test/stores/compacted-world.ts';
import { type Broker, startBroker } from '../mod.ts';

type Requests = typeof brokerRequests;

const MASTER = '127.0.0.1:10911';
const SLAVE = '127.0.0.1:11011';
const SLAVE_NOT_AVAILABLE = 11;

interface Group {
  readonly runtime: Runtime;
  readonly startMaster: (...settings: string[]) => Promise<Broker>;
  readonly startSlave: (...settings: string[]) => Promise<Broker>;
  readonly ask: <N extends Extract<keyof Requests, string>>(
    broker: string,
    name: N,
    header: RequestHeader<Requests, N>,
    body?: Buffer,
  ) => Promise<Command>;
  readonly send: (count: number) => Promise<number[]>;
  /** What a consumer gets from the broker's queue. */
  readonly bodies: (broker: string) => Promise<string[]>;
}

/** A name server, and one machine for the brokers of a group. */
function withGroup(body: (group: Group) => Promise<void>): Promise<void> {
  return simulated(1, async (runtime, simulation) => {
    const names = simulation.host('names');
    names.start(nameServerProgram(names));
    const brokers = new Set<Broker>();
    const start = async (name: string, port: number, settings: readonly string[]) => {
      const own = [`listenPort=${port}`, `storePathRootDir=/data/${name}`, ...settings];
      const config = brokerConfig([...own, 'namesrvAddr=names:9876']);
      const broker = await startBroker(runtime, config);
      brokers.add(broker);
      return broker;
    };
    await using client = new RemotingClient(runtime, { callTimeoutMs: 60_000 });
    let sent = 0;
    const ask: Group['ask'] = (broker, name, header, content) => {
      const { code, request } = brokerRequests[name];
      return client.call(broker, { code, fields: request.encode(header as never), body: content });
    };
    await body({
      runtime,
      ask,
      startMaster: (...settings) => start('master', 10_911, settings),
      startSlave: (...settings) =>
        start('slave', 11_011, ['brokerRole=SLAVE', 'brokerId=1', ...settings]),
      send: async (count) => {
        const codes: number[] = [];
        for (let left = count; left > 0; left--) {
          const message = Buffer.from(`message ${sent++}`.padEnd(3000, '.'));
          codes.push((await ask(MASTER, 'SEND_MESSAGE', sendHeader(), message)).code);
        }
        return codes;
      },
      bodies: async (broker) => {
        const found: string[] = [];
        for (;;) {
          const reply = await ask(
            broker,
            'PULL_MESSAGE',
            pullHeader({ queueOffset: found.length }),
          );
          const records = [...decodeRecords(reply.body)];
          if (records.length === 0) return found;
          found.push(...records.map((record) => record.body.toString().replace(/\.+$/, '')));
        }
      },
    });
    for (const broker of brokers) await broker.close();
  });
}

const numbered = (count: number) => Array.from({ length: count }, (_, n) => `message ${n}`);

test('a slave gets all that its master has, and takes its place', async () => {
  await withGroup(async ({ ask, bodies, runtime, send, startMaster, startSlave }) => {
    const master = await startMaster();
    // More than one file of the log.
    await send(500);
    expect(await bodies(MASTER)).toHaveLength(500);
    const offset = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };
    await ask(MASTER, 'UPDATE_CONSUMER_OFFSET', { ...offset, commitOffset: 70 });
    const slave = await startSlave('slaveReadEnable=true');
    await sleep(runtime.clock, 40_000);
    await send(100);
    await sleep(runtime.clock, 5000);
    expect(await bodies(SLAVE)).toEqual(numbered(600));
    const statusOf = async (broker: string) =>
      haRuntimeInfo.decode((await ask(broker, 'GET_BROKER_HA_STATUS', {})).body);
    expect(await statusOf(MASTER)).toMatchObject({
      master: true,
      inSyncSlaveNums: 1,
      haConnectionInfo: [{ diff: 0, inSync: true }],
    });
    expect(await statusOf(SLAVE)).toMatchObject({
      master: false,
      haClientRuntimeInfo: { masterAddr: '127.0.0.1:10912' },
    });
    expect((await ask(SLAVE, 'QUERY_CONSUMER_OFFSET', offset)).fields).toMatchObject({
      offset: '70',
    });
    expect(await ask(SLAVE, 'SEND_MESSAGE', sendHeader(), Buffer.from('refused'))).toMatchObject({
      code: 14,
      remark: expect.stringContaining('is a slave') as string,
    });
    await master.close();
    slave.role.become(0);
    expect((await ask(SLAVE, 'SEND_MESSAGE', sendHeader(), Buffer.from('new'))).code).toBe(0);
    expect(await bodies(SLAVE)).toEqual([...numbered(600), 'new']);
  });
});

test('with SYNC_MASTER a send succeeds only if a slave has the message', async () => {
  await withGroup(async ({ runtime, send, startMaster, startSlave }) => {
    await startMaster('brokerRole=SYNC_MASTER');
    expect(await send(1)).toEqual([SLAVE_NOT_AVAILABLE]);
    await startSlave();
    await sleep(runtime.clock, 40_000);
    expect(await send(3)).toEqual([0, 0, 0]);
  });
});

test('consumers are sent to the master by a slave that may not be read from', async () => {
  await withGroup(async ({ ask, runtime, startMaster, startSlave }) => {
    await startMaster();
    await startSlave();
    await sleep(runtime.clock, 1000);
    expect(await ask(SLAVE, 'PULL_MESSAGE', pullHeader())).toMatchObject({
      code: 2,
      remark: 'this broker is a slave: read from its master',
    });
  });
});

test('a new slave gets the keys that have left the log, and copies again those that it loses', () =>
  withGroup(async ({ ask, runtime, startMaster, startSlave }) => {
    const at = (broker: string): Parameters<typeof put>[0] => ({
      runtime,
      ask: (name, header, body) => ask(broker, name, header, body),
    });
    await startMaster(...COMPACTING);
    await setTopic(at(MASTER));
    await put(at(MASTER), ['a=1', 'b=1', 'a=2']);
    await rollLog(at(MASTER));
    const slave = await startSlave(...COMPACTING, 'slaveReadEnable=true');
    await sleep(runtime.clock, 15_000);
    expect(await readKeys(at(SLAVE))).toEqual(['1 b=1', '2 a=2']);
    await slave.close();
    await runtime.disk.remove('/data/slave/compaction');
    await startSlave(...COMPACTING, 'slaveReadEnable=true');
    await sleep(runtime.clock, 15_000);
    expect(await readKeys(at(SLAVE))).toEqual(['1 b=1', '2 a=2']);
  }));
