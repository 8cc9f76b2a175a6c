import { expect, test } from 'vitest';
import { formatAddress, NetworkError, type Runtime, sleep } from '../../../runtime/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { FakeAddressServer } from '../../../test/wire/address-server.ts';
import { askAddressServer } from './address-server.ts';
import { lookUpAll, NameServerWatch } from './name-server-watch.ts';

function inWorld(body: (runtime: Runtime, server: FakeAddressServer) => Promise<void>) {
  const simulation = new Simulation(1);
  const server = FakeAddressServer.listen(simulation.host('lists').boot(), 'lists');
  const runtime = simulation.host('asking').boot();
  return simulation.settle(
    server.then((listening) => body(runtime, listening)),
    3_600_000,
  );
}

const ask = (runtime: Runtime, subgroup = '') =>
  askAddressServer(runtime, { domain: 'lists', subgroup });

test("the request is RocketMQ's, and the first line of the answer counts", () =>
  inWorld(async (runtime, server) => {
    server.list(' a:1;b:2\r\nc:3');
    expect((await ask(runtime)).map(formatAddress)).toEqual(['a:1', 'b:2']);
    await ask(runtime, 'shop');
    expect(server.requests).toEqual([
      'GET /rocketmq/nsaddr HTTP/1.1',
      'GET /rocketmq/shop HTTP/1.1',
    ]);
  }));

test('an answer may come in chunks', () =>
  inWorld(async (runtime, server) => {
    const chunks = '2\r\na:\r\n1\r\n1\r\n0\r\n\r\n';
    server.answer = `HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}`;
    expect((await ask(runtime)).map(formatAddress)).toEqual(['a:1']);
  }));

test.each([
  ['HTTP/1.1 404 Not Found\r\n\r\na:1', 'its status is 404'],
  ['a:1', 'Parse Error'],
  ['HTTP/1.1 200 OK\r\n\r\n', 'expected addresses'],
  ['HTTP/1.1 200 OK\r\n\r\na:1;<html>', 'expected addresses'],
  ['HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\na:98', 'the answer is cut'],
  [`HTTP/1.1 200 OK\r\n\r\n${'a:1;'.repeat(5000)}`, 'the answer has over'],
  [undefined, 'it did not end within'],
])('a wrong answer is refused (%#)', (answer, why) =>
  inWorld(async (runtime, server) => {
    server.answer = answer;
    await expect(ask(runtime)).rejects.toThrow(why);
  }),
);

test('a watch reports only changes, tries again soon at first, and keeps its list after a failure', () =>
  inWorld(async (runtime, server) => {
    const seen: string[] = [];
    const source = { periodMs: 60_000, find: () => ask(runtime) };
    const watch = new NameServerWatch(runtime, source, (list) => {
      seen.push(list.map(formatAddress).join(';'));
    });
    await sleep(runtime.clock, 500);
    server.list('a:1;b:1');
    await sleep(runtime.clock, 5000);
    expect(seen).toEqual(['a:1;b:1']);
    for (const list of ['b:1;a:1', '', 'c:1']) {
      server.list(list);
      await sleep(runtime.clock, 61_000);
    }
    watch.stop();
    server.list('d:1');
    await sleep(runtime.clock, 120_000);
    expect(seen).toEqual(['a:1;b:1', 'c:1']);
  }));

test('a name that cannot be looked up keeps its addresses', () =>
  inWorld(async (runtime) => {
    const table = new Map([
      ['x', ['a', 'b']],
      ['y', ['c']],
    ]);
    const lookUp = async (name: string) =>
      table.get(name) ?? Promise.reject(new NetworkError('UnknownHost', 'unknown'));
    const network = Object.assign(runtime.network, { lookUp });
    const names = ['x', 'y'].map((host, index) => ({ host, port: index + 1 }));
    const find = lookUpAll({ ...runtime, network }, names);
    await find();
    table.set('y', ['d']).delete('x');
    expect((await find()).map(formatAddress)).toEqual(['a:1', 'b:1', 'd:2']);
    table.clear();
    await expect(find()).rejects.toThrow('unknown');
  }));
