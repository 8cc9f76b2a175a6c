import { expect, test } from 'vitest';
import type { Pod } from '../pods/pods.ts';
import { exposeProxy } from './proxy-address.ts';

const host = '127.0.0.1';
const OWN = '127.70.3.3';
const pods = [{ name: 'it', role: 'proxy' }] as Pod[];
const networks = { it: { address: OWN, host: OWN, ports: { 8080: 8080, 8081: 8081 } } };
const usual: Parameters<typeof exposeProxy>[2] = {
  given: undefined,
  nameServer: { host, port: 9876 },
  before: {},
  isFree: () => Promise.resolve(true),
};
const taken = (used: number): Partial<typeof usual> => ({
  isFree: ({ port }) => Promise.resolve(port !== used),
});

test.each([
  ['in a new cluster', [host, 8081, 8080], {}, 0],
  ['beside the usual cluster', [OWN, 8081, 8080], { nameServer: { host, port: 9877 } }, 0],
  ['that ran before', [OWN, 8081, 8080], { before: networks }, 0],
  ['with --proxy', [host, 9001, 9000], { before: networks, given: { host, port: 9001 } }, 0],
  [
    'that runs at --proxy',
    [OWN, 8081, 8080],
    { given: { host: OWN, port: 8081 }, ...taken(8080) },
    0,
  ],
  ['whose gRPC port is taken', [OWN, 8081, 8080], taken(8081), 1],
  ['whose remoting port is taken', [host, 8081, 0], taken(8080), 1],
])('a proxy %s listens on %j', async (_when, expected, choice, noteCount) => {
  const exposed = await exposeProxy(networks, pods, { ...usual, ...choice });
  const network = exposed.networks['it'];
  expect([network?.host, network?.ports[8081], network?.ports[8080]]).toEqual(expected);
  expect(exposed.notes).toHaveLength(noteCount);
});

test('--proxy without a proxy is reported', async () => {
  const { notes } = await exposeProxy({}, [], { ...usual, given: { host, port: 9001 } });
  expect(notes).toEqual(['--proxy has no effect: the manifest has no proxy']);
});
