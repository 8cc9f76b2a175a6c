import { expect, test } from 'vitest';
import { brokerRequests } from '../protocol/mod.ts';
import { dispatcher, RemotingServer } from '../remoting/mod.ts';
import { simulated } from '../simulation/mod.ts';
import { withAdminWorld } from '../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../test/fakes/real-cluster.ts';
import * as admin from './mod.ts';

test('one connection serves operations at the same time, each with its own progress', () =>
  withAdminWorld(1, async ({ runtime }) => {
    await using connection = admin.connect(runtime, { nameServers: [NAME_SERVER] });
    const create = async (topic: string, broker: string): Promise<string[]> => {
      const steps: string[] = [];
      const onProgress = (step: string): void => void steps.push(step);
      await admin.createTopic({ ...connection, onProgress }, topic, { broker });
      return steps;
    };
    expect(await Promise.all([create('A', 'broker-a'), create('B', 'broker-b')])).toEqual([
      ['Telling broker-a at 127.0.0.1:10911'],
      ['Telling broker-b at 127.0.0.1:11011'],
    ]);
  }));

test('600 brokers that are asked again and again are connected once', () =>
  simulated(1, async (runtime) => {
    const handlers = { GET_BROKER_CONFIG: () => ({ body: Buffer.from('a=b') }) };
    const parts = { dispatcher: dispatcher(runtime, brokerRequests, handlers) };
    const ports = Array.from({ length: 600 }, (_, at) => 20_000 + at);
    const servers = await Promise.all(
      ports.map((port) =>
        RemotingServer.listen(runtime, { address: { host: '0.0.0.0', port } }, parts),
      ),
    );
    await using connection = admin.connect(runtime, { nameServers: [NAME_SERVER] });
    for (const port of [...ports, ...ports])
      await connection.direct.brokerConfig(`localhost:${port}`);
    expect(servers.filter(({ counts }) => counts.connectionsAccepted !== 1)).toHaveLength(0);
  }));
