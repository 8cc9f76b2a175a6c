/**
 * Measures the cost of idempotent sends: the same load goes to an ordinary topic and to an
 * idempotent one of the same broker, in alternation. `node test/bench/idempotence.ts [pairs of runs]`
 */
import { startBroker } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { BENCH_QUEUES } from './frames.ts';
import { buildLoad, type Load, uniqueLoad } from './load.ts';
import { memoryOf, settleDisk } from './machine.ts';

const ADDRESS = '127.0.27.1:10911';
const CREATE_TOPIC = 17;
const topics = { Ordinary: '', Idempotent: '+message.idempotent=true' };
const shape = { connections: 16, depth: 16, seconds: 4, warmSeconds: 1 };

using scratch = new Scratch();
buildLoad();
const options = { flushDiskType: 'ASYNC_FLUSH' };
await using broker = await startBroker({ address: ADDRESS, folder: scratch.path, options });
const { pid } = broker.process;
const target = { address: ADDRESS, pid };
using wire = await Wire.connect(ADDRESS);
for (const [topic, attributes] of Object.entries(topics)) {
  const queues = { readQueueNums: BENCH_QUEUES, writeQueueNums: BENCH_QUEUES };
  const fields = {
    topic,
    defaultTopic: 'TBW102',
    perm: 6,
    topicFilterType: 'SINGLE_TAG',
    ...queues,
  };
  const { code, remark } = await wire.call({
    code: CREATE_TOPIC,
    fields: { ...fields, order: 'false', attributes },
  });
  if (code !== 0) throw new Error(`Cannot create ${topic}: ${remark}`);
}
let run = 0;
for (let pair = 0; pair < Number(process.argv[2] ?? 5); pair++) {
  for (const topic of Object.keys(topics)) {
    settleDisk();
    const load = await uniqueLoad(target, { ...shape, topic, run: run++ }, scratch.path);
    console.log(line(topic, load));
  }
}

function line(
  topic: string,
  { accepted, answered, brokerCpuUs, perSecond, p50Ms, p99Ms }: Load,
): string {
  const { anonymousMiB } = memoryOf(pid);
  const figures = `${Math.round(perSecond)}/s, ${brokerCpuUs.toFixed(1)} µs of CPU a message`;
  const times = `p50 ${p50Ms.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms`;
  return `${topic}: ${figures}, ${times}, ${accepted} of ${answered} accepted, ${Math.round(anonymousMiB)} MiB`;
}
