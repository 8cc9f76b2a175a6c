/** What clients see of the live options about accepting and saving messages. */

import { RemotingServer } from '../../network/remoting/mod.ts';
import { decodeRecords, nameServerRequests, parseProperties } from '../../protocol/mod.ts';
import { readBytes, sleep } from '../../runtime/mod.ts';
import { pullHeader, STORE, sendHeader } from '../fakes/broker-world.ts';
import type { Experiment, OptionWorld as World } from './option-world.ts';

let names = 0;
let registrations = 0;

export const sendingExperiments: Readonly<Record<string, Experiment>> = {
  accessLogOnly: {
    given: [
      'authenticationEnabled=true',
      'innerClientAuthenticationCredentials={"accessKey":"a","secretKey":"b"}',
      'accessLogOnly=true',
    ],
    to: 'false',
    observe: (world) => world.send(),
    before: 0,
    after: 16,
  },
  traceOn: inEachMessage('TRACE_ON', 'true', 'false'),
  regionId: inEachMessage('MSG_REGION', 'DefaultRegion', 'north'),
  startAcceptSendRequestTimeStamp: {
    to: '8000000000000',
    observe: (world) => world.send(),
    before: 0,
    after: 1,
  },
  flushIntervalCommitLog: {
    given: ['flushDiskType=ASYNC_FLUSH', 'flushIntervalCommitLog=900'],
    to: '1',
    observe: async (world) => {
      await sleep(world.runtime.clock, 2000);
      await world.send({ topic: 'broker-a' });
      await sleep(world.runtime.clock, 100);
      const { body } = await world.ask('GET_BROKER_RUNTIME_INFO', {});
      return /"remainHowManyDataToFlush":"0 B"/.test(body.toString());
    },
    before: false,
    after: true,
  },
  timerFlushIntervalMs: {
    to: '10',
    observe: async (world) => {
      const { clock, disk } = world.runtime;
      const saved = () => readBytes(disk, `${STORE}/config/timercheck`);
      await sleep(clock, 3000);
      const before = saved();
      await world.send({ properties: 'TIMER_DELAY_SEC\u0001600\u0002' });
      await sleep(clock, 300);
      return !saved().equals(before);
    },
    before: false,
    after: true,
  },
  registerBrokerTimeoutMills: {
    given: ['namesrvAddr=silent:9876', 'registerBrokerTimeoutMills=60000'],
    prepare: startSilentNameServer,
    to: '100',
    observe: async (world) => {
      await sleep(world.runtime.clock, 61_000);
      const before = registrations;
      await sleep(world.runtime.clock, 180_000);
      return registrations - before > 4;
    },
    before: false,
    after: true,
  },
  topicsMax: {
    to: '1',
    observe: (world) => world.send({ topic: `topic-${names++}` }),
    before: 0,
    after: 16,
  },
  consumerGroupsMax: {
    prepare: (world) => world.send(),
    to: '1',
    observe: (world) => world.pull({ consumerGroup: `group-${names++}` }),
    before: 0,
    after: 16,
  },
};

/** For an option that is in the answer to a send, and in a property of the stored message. */
function inEachMessage(name: string, before: string, after: string): Experiment {
  const observe = async (world: World) => {
    const { fields } = await world.ask('SEND_MESSAGE_V2', sendHeader(), Buffer.from('a'));
    const queueOffset = Number(fields['queueOffset']);
    const [record] = decodeRecords(
      (await world.ask('PULL_MESSAGE', pullHeader({ queueOffset }))).body,
    );
    return [fields[name], parseProperties(record?.properties ?? '').get(name)];
  };
  return { to: after, observe, before: [before, before], after: [after, after] };
}

function startSilentNameServer({ simulation }: World): Promise<unknown> {
  const dispatch = ({ code }: { readonly code: number }): void => {
    if (code === nameServerRequests.REGISTER_BROKER.code) registrations++;
  };
  return RemotingServer.listen(
    simulation.host('silent').boot(),
    { address: { host: '0.0.0.0', port: 9876 } },
    { dispatcher: { knows: () => true, dispatch } },
  );
}
