/**
 * A well-behaved client of the port that its argument names. It makes a call every 10 ms, each tenth
 * on a new connection, until SIGTERM. Then it prints its figures.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { Wire } from '../../processes/wire.ts';
import { ApiClient } from '../../simulation/clients/api-client.ts';
import {
  addressOf,
  connectGrpc,
  grpcCall,
  grpcSend,
  HOST,
  PORTS,
  type PortName,
  TOPIC,
  usualCall,
} from './ports.ts';

/** The time limit of RocketMQ's clients. */
const TIMEOUT_MS = 3000;
const runtime = nodeRuntime();

interface Link extends Disposable {
  /** Resolves with `OK`, or with what went wrong. */
  call(): Promise<string>;
}

async function connect(name: PortName): Promise<Link> {
  if (name === 'management') {
    const probe = () =>
      fetch(`http://${addressOf(name)}/livez`, { headers: { connection: 'close' } });
    return { call: async () => (await probe()).statusText, [Symbol.dispose]: () => undefined };
  }
  if (name === 'proxy, gRPC') {
    const session = connectGrpc();
    const call = () => grpcCall(session, ['SendMessage', 'good'], grpcSend('hello'));
    return { call, [Symbol.dispose]: () => session.destroy() };
  }
  if (name === 'proxy, HTTP') {
    const client = await ApiClient.connect(runtime, { host: HOST, port: PORTS[name].port });
    const call = async (): Promise<string> => {
      const { outcome } = await client.call('send', { topic: TOPIC, body: 'hello' });
      return outcome === '200' ? 'OK' : outcome;
    };
    return { call, [Symbol.dispose]: () => client.close() };
  }
  const wire = await Wire.connect(addressOf(name === 'replication' ? 'broker' : name), 0);
  const call = async (): Promise<string> => {
    const { code, remark } = await wire.call(usualCall(name));
    return code === 0 ? 'OK' : remark;
  };
  return { call, [Symbol.dispose]: () => wire[Symbol.dispose]() };
}

async function callOnce(name: PortName): Promise<string> {
  using link = await connect(name);
  return await link.call();
}

const port = process.argv[2] as PortName;
const state = { isStopped: false };
process.on('SIGTERM', () => {
  state.isStopped = true;
});
while ((await callOnce(port).catch(String)) !== 'OK') await sleep(200);
const standing = await connect(port);
await standing.call();
console.log('ready');
const times: number[] = [];
const failures: string[] = [];
while (!state.isStopped) {
  const startMs = performance.now();
  const call = times.length % 10 === 0 ? callOnce(port) : standing.call();
  const outcome = await Promise.race([call.catch(String), sleep(TIMEOUT_MS, 'timed out')]);
  times.push(performance.now() - startMs);
  if (outcome !== 'OK') failures.push(outcome);
  await sleep(10);
}
const p99Ms = times.toSorted((a, b) => a - b)[Math.floor(times.length * 0.99)];
console.log(JSON.stringify({ calls: times.length, p99Ms, failures }));
process.exit(0);
