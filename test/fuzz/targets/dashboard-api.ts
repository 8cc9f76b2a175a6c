/**
 * The HTTP API of the dashboard, in front of a simulated cluster, and the files that it reads. No
 * request may get the answer for a bug. Previews are never confirmed, so the cluster stays as it is.
 */

import { notEqual } from 'node:assert/strict';
import { allRoutes } from '../../../dashboard/all-routes.ts';
import { openCluster } from '../../../dashboard/cluster-access.ts';
import { dashboardSchema } from '../../../dashboard/config.ts';
import { createServer } from '../../../dashboard/http/server.ts';
import { Accounts } from '../../../dashboard/login/accounts.ts';
import { makeParts } from '../../../dashboard/main.ts';
import { dashboardMetrics } from '../../../dashboard/metrics.ts';
import { pathFieldsOf, type Route } from '../../../dashboard/routes/route.ts';
import { Managed } from '../../../dashboard/state/managed.ts';
import { ConfigError, loadConfig } from '../../../runtime/config/mod.ts';
import { meter } from '../../../runtime/metrics/mod.ts';
import { replaceFile, sleep } from '../../../runtime/mod.ts';
import { AdminWorld } from '../../fakes/admin-world.ts';
import { SimulatedCluster } from '../../simulation/clusters/simulated-cluster.ts';
import { BROKER_A, NAME_SERVER, singleBrokers } from '../../simulation/clusters/specs.ts';
import { Simulation } from '../../simulation/mod.ts';
import type { Parser, Parsers } from '../parser.ts';

interface Schema {
  readonly type?: string;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

/** The HTTP server refuses longer headers. */
const HEADER_BYTES_MAX = 65_536;
const FILE_BYTES_MAX = 16_384;
const ACCOUNTS =
  'accounts:\n- { name: kim, password: secret, role: admin }\nclaims: [{ value: a, role: viewer, names: [a*] }]';
const LOGIN = '{"name":"kim","password":"secret"}';
const TEXTS: Readonly<Record<string, string>> = {
  topic: 'orders',
  group: 'g',
  brokerName: 'broker-a',
  broker: 'broker-a',
  cluster: 'DefaultCluster',
  server: BROKER_A,
  cursor: 'broker-a=1',
  sql: "own = 'a'",
  key: 'fileReservedTime',
  value: '50',
  resource: 'Topic:orders',
  to: 'last',
  sourceIps: '192.0.2.0/24',
};

const cluster = new SimulatedCluster(singleBrokers(1));
const { runtime, simulation } = cluster;
const host = { name: 'node', address: '127.0.0.1', homeFolder: '/home', environment: {} };
const { config } = loadConfig(dashboardSchema, {
  host,
  assignments: [`namesrvAddr=${NAME_SERVER}`, 'accountsPath=/accounts'],
});
replaceFile(runtime.disk, '/accounts', ACCOUNTS);
replaceFile(runtime.disk, '/page/index.html', 'page');
const parts = makeParts(runtime, config);
const routes = allRoutes(() => parts);
const { callOf } = await cluster.run(fillCluster);
const server = await createServer({
  ...parts,
  callOf,
  routes,
  version: '1',
  pageFolder: '/page',
  metrics: meter(dashboardMetrics),
});
await server.ready();
const proof = await parts.sessions.requirePassword('kim', 'secret', '127.0.0.1');

async function fillCluster() {
  const world = new AdminWorld(runtime);
  await world.createTopic('orders');
  await world.send('orders', ['a', 'b']);
  await world.sendLater('orders', 'a', 86_400);
  await world.popClient({}).pop();
  for (const message of await world.stored('orders')) await world.giveUp('g', message);
  await sleep(runtime.clock, 1000);
  return openCluster(runtime, config, undefined);
}

function sampleOf(schema: Schema, field: string): unknown {
  const { type, items = {}, minimum = 0, properties = { a: {} } } = schema;
  if (type === 'integer') return minimum;
  if (type === 'boolean') return true;
  if (type === 'array') return [sampleOf(items, field)];
  if (type !== 'object') return schema.enum?.[0] ?? TEXTS[field] ?? 'a';
  return Object.fromEntries(
    Object.entries(properties).map(([name, one]) => [name, sampleOf(one, name)]),
  );
}

/** With the required fields, and with each other field. The body follows the address in a new line. */
function requestsOf(route: Route): string[] {
  const schema = route.input as Schema;
  const all = sampleOf(schema, '') as Record<string, string>;
  const path = route.path.replace(/:(\w+)/g, (_, field: string) => String(all[field]));
  const requests = ['', ...Object.keys(all)].map((added) => {
    const fields = Object.entries(all).filter(
      ([field]) =>
        (field === added || schema.required?.includes(field)) &&
        !pathFieldsOf(route).includes(field),
    );
    return route.method === 'GET'
      ? `${path}?${new URLSearchParams(fields).toString()}`
      : `${path}\n${JSON.stringify(Object.fromEntries(fields))}`;
  });
  return [...new Set(requests)];
}

async function send(method: Route['method'], text: string, headers: Record<string, string>) {
  const [path = ''] = text.split('\n', 1);
  // The request goes to the server in memory, without a socket. A bug fails the simulation.
  const { statusCode } = await simulation.settle(
    server.inject({
      method,
      url: `/api/${path.slice(1, HEADER_BYTES_MAX)}`,
      headers: { 'content-type': 'application/json', ...headers },
      payload: text.slice(path.length + 1),
    }),
  );
  notEqual(statusCode, 500);
}

function requests(method: Route['method'], ...more: string[]): Parser {
  // A stream of events lasts half a minute.
  const own = routes.filter((route) => route.method === method && !/events|tail/.test(route.path));
  return {
    samples: [...own.flatMap(requestsOf), ...more],
    refusals: [],
    slowness: 10,
    read(input) {
      // A new session, because an earlier input may have logged out.
      const session = parts.sessions.begin(proof);
      return send(method, input.toString(), { cookie: `gantry-session-80=${session}` }).finally(
        () => parts.sessions.end(session),
      );
    },
  };
}

export const parsers: Parsers = {
  get: requests('GET', '/openapi.json'),
  post: requests('POST', `/login\n${LOGIN}`, '/logout\n{}'),
  headers: {
    samples: ['localhost:80\nhttp://localhost:80\ngantry-session-80=a; b=%20\nkim:secret'],
    refusals: [],
    slowness: 10,
    read(input) {
      const [host = '', origin = '', cookie = '', login = ''] = input
        .toString('latin1', 0, HEADER_BYTES_MAX)
        .split('\n');
      return send('GET', '/session', {
        host,
        origin,
        cookie,
        authorization: `Basic ${btoa(login)}`,
      });
    },
  },
  files: {
    samples: [ACCOUNTS, '{"cluster":"a/b","topics":{"T":"a/t"},"groups":{},"users":{}}'],
    refusals: [ConfigError],
    slowness: 10,
    read(input) {
      const machine = new Simulation(1).host('node').boot();
      replaceFile(machine.disk, '/accounts', input.subarray(0, FILE_BYTES_MAX));
      return input.includes('"cluster"')
        ? new Managed(machine, '/accounts').find('topics', 'T')
        : new Accounts(machine, config);
    },
  },
};
