/** The gRPC example of the README, against the proxy of `gantry up`. */
import { expect, test } from 'vitest';
import { gantry } from '../processes/gantry.ts';
import { runGrpcExample } from '../processes/grpc-example.ts';
import { LocalCluster } from '../processes/local-cluster.ts';

const NAME_SERVER = '127.0.63.40:19876';
const PROXY = '127.0.63.40:18081';

test('the example sends and receives at the endpoint that `up` prints', async () => {
  await using cluster = await LocalCluster.up(NAME_SERVER);
  await using create = gantry(['admin', 'topic', 'create', 'Hello', '-n', NAME_SERVER]);
  await create.done();
  const output = await cluster.run(['up', '--proxy', PROXY]);
  expect(/^gRPC endpoints +(\S+)$/m.exec(output)?.[1]).toBe(PROXY);
  expect(await runGrpcExample(PROXY)).toBe('received: hi from gRPC\n');
  await expect(cluster.run(['up', '--proxy', NAME_SERVER])).rejects.toThrow(
    'choose another address: --proxy',
  );
  await expect(cluster.run(['up', '--proxy', '8081'])).rejects.toThrow('expected host:port');
});
