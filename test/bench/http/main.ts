/**
 * Sends by HTTP/1.1 through a proxy: one message of 1 KiB in each request, on connections that stay
 * open and wait for each answer. Prints the sends for each second of the proxy's CPU time. An argument
 * selects the rows that match it.
 */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectSecurely } from 'node:tls';
import { brokerRequests } from '../../../protocol/mod.ts';
import { Wire } from '../../processes/wire.ts';
import { HOST, userOf } from '../fair/caller.ts';
import { type Servers, startServers } from '../fair/servers.ts';
import { ADMIN, signedFields } from '../frames.ts';
import { cpuSecondsOf } from '../machine.ts';

const PORT = 21_611;
const TOPIC = 'loud-orders';
const QUEUES = 64;
const CONNECTIONS = 64;
const BODY = Buffer.alloc(1024, 'x');
const WARM_MS = 4000;
const WINDOW_MS = 2000;
const WINDOWS = 5;

const rows = [
  { title: 'open', isOpen: true, hasTls: false },
  { title: 'users', isOpen: false, hasTls: false },
  { title: 'users and TLS', isOpen: false, hasTls: true },
];

function requestOf(key: number): Buffer {
  const { username, password } = userOf('loud');
  const head = [
    `POST /v1/topics/${TOPIC}/messages?tag=paid&keys=order-${key} HTTP/1.1`,
    `Host: ${HOST}`,
    'User-Agent: bench',
    'Accept: */*',
    `Authorization: Basic ${btoa(`${username}:${password}`)}`,
    'Content-Type: application/octet-stream',
    `Content-Length: ${BODY.length}`,
  ];
  return Buffer.concat([Buffer.from(`${head.join('\r\n')}\r\n\r\n`), BODY]);
}

/** They differ, as real ones do. */
const REQUESTS = Array.from({ length: 997 }, (_, key) => requestOf(key));

/** Sends until `load.isStopped`. A response is short enough to arrive in one piece. */
function keepSending(
  socket: Socket,
  load: { answered: number; isStopped: boolean },
): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.setNoDelay().on('error', reject).write(requestOf(0));
    socket.on('data', (response: Buffer) => {
      if (response.toString('latin1', 9, 12) !== '200') return reject(new Error(String(response)));
      load.answered++;
      if (load.isStopped) socket.end(resolve);
      else socket.write(REQUESTS[load.answered % REQUESTS.length] as Buffer);
    });
  });
}

async function countStored(): Promise<number> {
  using wire = await Wire.connect(`${HOST}:${PORT}`);
  let count = 0;
  for (let queueId = 0; queueId < QUEUES; queueId++) {
    const fields = signedFields(ADMIN, { topic: TOPIC, queueId }, Buffer.alloc(0));
    const answer = await wire.success({ code: brokerRequests.GET_MAX_OFFSET.code, fields });
    count += Number(answer.fields['offset']);
  }
  return count;
}

async function measure({ ca, pids, port }: Servers): Promise<string[]> {
  const proxy = pids.at(-1) ?? 0;
  const load = { answered: 0, isStopped: false };
  const before = await countStored();
  const open = () => (ca ? connectSecurely({ host: HOST, port, ca }) : connect(port, HOST));
  const sending = Promise.all(Array.from({ length: CONNECTIONS }, () => keepSending(open(), load)));
  await Promise.race([sending, sleep(WARM_MS)]);
  const windows: { perSecond: number; perCore: number }[] = [];
  while (windows.length < WINDOWS) {
    const [answered, cpuSeconds, startMs] = [load.answered, cpuSecondsOf(proxy), performance.now()];
    await Promise.race([sending, sleep(WINDOW_MS)]);
    const count = load.answered - answered;
    const perSecond = (1000 * count) / (performance.now() - startMs);
    windows.push({ perSecond, perCore: count / (cpuSecondsOf(proxy) - cpuSeconds) });
  }
  load.isStopped = true;
  await sending;
  // The queues show a message a moment after its answer.
  await sleep(200);
  const stored = (await countStored()) - before;
  if (stored !== load.answered) throw new Error(`${load.answered} answers, ${stored} messages`);
  return (['perCore', 'perSecond'] as const).map((figure) => {
    const sorted = windows.map((one) => Math.round(one[figure])).sort((a, b) => a - b);
    return `${sorted[WINDOWS >> 1]} (${sorted[0]} to ${sorted.at(-1)})`;
  });
}

const selected = new RegExp(process.argv[2] ?? '');
console.log('| proxy | sends for each CPU second of the proxy | sends a second |\n|---|---|---|');
for (const { title, isOpen, hasTls } of rows.filter((row) => selected.test(row.title))) {
  await using stack = new AsyncDisposableStack();
  const servers = await startServers(stack, {
    port: PORT,
    folder: undefined,
    hasProxy: true,
    hasTls,
    hasReplica: false,
    ofBroker: [],
    isOpen,
    ofBoth: [],
    ofProxy: ['httpEnabled=true', 'passwordsWithoutTls=true'],
    limits: [],
  });
  console.log(`| ${[title, ...(await measure(servers))].join(' | ')} |`);
}
