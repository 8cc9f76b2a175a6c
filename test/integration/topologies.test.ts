/** RocketMQ's topologies start from its files and with its commands, and every broker gets every message. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterInfo } from '../../protocol/bodies/mod.ts';
import { root } from '../../tools/tree.ts';
import { optionFile } from '../processes/gantry.ts';
import { sendFields } from '../processes/message-fields.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { surveyOf } from '../processes/survey.ts';
import { addressOf, NAME_SERVER, type Server, topologies } from '../processes/topologies.ts';
import { Wire } from '../processes/wire.ts';

const [GET_MAX_OFFSET, GET_CLUSTER, SEND_MESSAGE_V2] = [30, 106, 310];
const PATIENT = { timeout: 100_000, interval: 200 };

/** Variables keep each server on the address of its machine, so that the files need no key for it. */
function start({ script, machine, settings, files = {} }: Server, folder: string, index: number) {
  const home = `${folder}/machine-${machine}`;
  for (const [name, more] of Object.entries(files)) optionFile(`${home}/${name}`, more);
  optionFile(`${home}/${index}.conf`, settings);
  const roles = ['NAMESERVER', 'CONTROLLER', 'BROKER', 'CONTAINER'];
  const env = {
    ...Object.fromEntries(roles.map((role) => [`GANTRY_${role}_BIND_ADDRESS`, addressOf(machine)])),
    HOME: home,
    NAMESRV_ADDR: NAME_SERVER,
  };
  return new Running(['sh', join(root, 'bin', script), '-c', `${index}.conf`], { cwd: home, env });
}

/** The addresses of each group that has a master, which is the first one. */
async function findGroups(names: Wire): Promise<[string, string[]][]> {
  const { brokerAddrTable } = clusterInfo.decode((await names.success({ code: GET_CLUSTER })).body);
  return [...brokerAddrTable]
    .filter(([, { brokerAddrs }]) => brokerAddrs.has(0))
    .map(([name, { brokerAddrs }]) => [
      name,
      [...brokerAddrs].sort(([left], [right]) => left - right).map(([, address]) => address),
    ]);
}

async function call(address: string, request: Parameters<Wire['call']>[0]) {
  using wire = await Wire.connect(address);
  return await wire.call(request);
}

test.each(topologies)('$name', { timeout: 400_000 }, async ({ servers, groups }) => {
  using scratch = new Scratch();
  await using stack = new AsyncDisposableStack();
  const running: Running[] = [];
  // A slave that starts before its master would hear of it only at its next registration.
  for (const [, batch] of Map.groupBy(servers, ({ settings }) => settings['brokerId'] === 1)) {
    for (const server of batch) {
      running.push(stack.use(start(server, scratch.path, running.length)));
    }
    await Promise.all(running.map((server) => server.seen(/"Ready"/, PATIENT.timeout)));
  }
  using names = await Wire.connect(NAME_SERVER);
  const sizes = async () =>
    Object.fromEntries((await findGroups(names)).map(([name, { length }]) => [name, length]));
  await expect.poll(sizes, PATIENT).toEqual(groups);

  const message = {
    code: SEND_MESSAGE_V2,
    fields: sendFields('Orders', 0, 1),
    body: Buffer.from('x'),
  };
  const question = { code: GET_MAX_OFFSET, fields: { topic: 'Orders', queueId: 0 } };
  for (const [group, addresses] of await findGroups(names)) {
    // On a slow machine, controllers may elect another master in the meantime.
    const send = async () => {
      const [master] = new Map(await findGroups(names)).get(group) ?? [];
      return master && (await call(master, message)).code;
    };
    await expect.poll(send, PATIENT).toBe(0);
    for (const address of addresses) {
      const stored = async () => Number((await call(address, question)).fields['offset']);
      await expect.poll(stored, PATIENT).toBeGreaterThan(0);
    }
  }
  await expect.poll(async () => (await surveyOf(NAME_SERVER)).kinds, PATIENT).toEqual([]);
  for (const server of running.toReversed()) {
    expect(await server.stop('SIGTERM', PATIENT.timeout), server.tail()).toMatchObject({ code: 0 });
  }
});

test('a controller in a name server has its own options and metrics, and needs no leader', async () => {
  using scratch = new Scratch();
  const controllerDLegerPeers = `n0-${addressOf(1)}:9878;n1-${addressOf(2)}:9878`;
  const ofEach = { electionMs: 600, externalListenPort: 9877 };
  const settings = { enableControllerInNamesrv: true, controllerDLegerPeers, ...ofEach };
  await using server = start({ script: 'mqnamesrv', machine: 1, settings }, scratch.path, 0);
  await server.seen(/"Ready"/, PATIENT.timeout);
  const page = await (await fetch(`http://${addressOf(1)}:8090/metrics`)).text();
  expect(page).toMatch(/^gantry_nameserver_brokers 0$/m);
  expect(page).toMatch(/^gantry_controller_\w+\{node_type="controller"\}/m);
});
