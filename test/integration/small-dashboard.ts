/** One broker with a dashboard, which all tests of a file share. */
import { afterAll, beforeAll, expect } from 'vitest';
import { Producer } from '../../client/mod.ts';
import { Api, serveDashboard } from '../processes/dashboard.ts';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import { expectKnownCommand } from '../processes/known-command.ts';
import { Scratch } from '../processes/scratch.ts';

/** `network` is the first three numbers of a loopback address. */
export function useSmallDashboard(network: string) {
  const [nameServer, broker] = [`${network}.1:9876`, `${network}.2:10911`];
  const address = `${network}.3:8082`;
  const api = new Api(address);
  const stack = new AsyncDisposableStack();
  const folder = stack.use(new Scratch()).path;

  beforeAll(async () => {
    stack.use(await startNameServer(nameServer, `${folder}/names`));
    const options = { recallMessageEnable: true };
    stack.use(
      await startBroker({ address: broker, folder: `${folder}/broker`, nameServer, options }),
    );
    stack.use(await serveDashboard({ address, folder, nameServer }));
  });
  afterAll(() => stack.disposeAsync());

  /** Also checks that the command line knows the command and all its options. */
  const act = async (action: string, input: object) => {
    const result = await api.act(action, input);
    for (const line of result.preview.command.split('\n')) expectKnownCommand(line);
    return result;
  };

  const createTopic = async (topic: string, queues = 1): Promise<void> => {
    await act('create-topic', { topic, readQueues: queues, writeQueues: queues });
    await expect.poll(() => api.call('/actions/send-message', { topic, body: 'b' })).toBeDefined();
  };

  const send = async (topic: string, bodies: readonly string[]): Promise<void> => {
    await using producer = Producer.start({ nameServers: nameServer });
    for (const body of bodies) {
      await producer.send({ topic, body, keys: body.replaceAll(' ', '_') });
    }
  };

  return { address, nameServer, broker, folder, api, act, createTopic, send };
}
