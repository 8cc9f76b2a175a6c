import { expect, test } from 'vitest';
import * as admin from '../admin/mod.ts';
import { dispatcher, RemotingServer } from '../network/remoting/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';
import { simulated } from './simulation/mod.ts';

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
    for (const port of [...ports, ...ports]) {
      await connection.direct.brokerConfig(`localhost:${port}`);
    }
    expect(servers.filter(({ counts }) => counts.connectionsAccepted !== 1)).toHaveLength(0);
  }));
