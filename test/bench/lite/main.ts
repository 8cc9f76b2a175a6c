/**
 * A million lite topics with a thousand consumers, on Gantry and on RocketMQ 5.5.1:
 * `node test/bench/lite/main.ts [SIDES] [LITE_TOPICS]`. The sides take turns, and only one runs at a time.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BrokerPlace, BrokerProcess } from '../../processes/broker-process.ts';
import { startBroker, startNameServer } from '../../processes/gantry.ts';
import { startJavaBroker } from '../../processes/java.ts';
import { Wire } from '../../processes/wire.ts';
import { buildLoad, type Load, runGenerator, type Shape } from '../load.ts';
import { memoryOf, settleDisk } from '../machine.ts';
import { spreadOf } from '../statistics.ts';
import { describeWarmUp, warmUp } from '../warm-up.ts';

const [sideNames = 'gantry,java', topicsText = '1000000'] = process.argv.slice(2);
const CONSUMERS = 1000;
const RUNS = 7;
/** For the timers that a broker has missed while it was paused. */
const CATCH_UP_MS = 2000;
const FULL_SPEED = ['-w', 4096];
const STEADY_RATE = 2000;
const UPDATE_AND_CREATE_TOPIC = 17;
const UPDATE_AND_CREATE_SUBSCRIPTIONGROUP = 200;

/** RocketMQ's queues in files need a mapped file each, so a million need RocksDB. */
const JAVA = {
  storeType: 'defaultRocksDB',
  enableLmq: true,
  enableMultiDispatch: true,
  maxLmqConsumeQueueNum: 2_000_000,
  maxLiteSubscriptionCount: 2_000_000,
  // It would write all offsets every five seconds.
  persistConsumerOffsetIncrementally: true,
  // It would refuse sends that wait for 200 ms.
  brokerFastFailureEnable: false,
  serverChannelMaxIdleTimeSeconds: 3600,
};
const sides: Readonly<Record<string, (place: BrokerPlace) => Promise<BrokerProcess>>> = {
  gantry: startBroker,
  java: (place) =>
    startJavaBroker({ ...place, options: { ...place.options, ...JAVA } }, '-Xmx4g', 'newer'),
};

class Side {
  readonly name: string;
  readonly #start: () => Promise<BrokerProcess>;
  #broker: BrokerProcess | undefined;
  #sent = 0;

  constructor(name: string, start: () => Promise<BrokerProcess>) {
    this.name = name;
    this.#start = start;
  }

  async fill(): Promise<void> {
    await this.restart('SIGKILL');
    await this.#prepare();
    const first = await this.load({ seconds: 3600 }, [...FULL_SPEED, '-S', '-m', topicsText]);
    console.log(`${this.name}, creating: ${Math.round(first.messagesPerSecond)}/s`);
    process.kill(this.#running.process.pid, 'SIGSTOP');
  }

  /** Outside its turns the broker is paused, so that its background work slows only itself. */
  async takeTurn<T>(work: () => Promise<T>): Promise<T> {
    process.kill(this.#running.process.pid, 'SIGCONT');
    await sleep(CATCH_UP_MS);
    const result = await work();
    process.kill(this.#running.process.pid, 'SIGSTOP');
    return result;
  }

  async warmUp(): Promise<void> {
    const window = async () => (await this.load({ seconds: 4 }, FULL_SPEED)).messagesPerSecond;
    const limits = { windowSeconds: 4, secondsMin: 20, secondsMax: 120 };
    const warmed = await warmUp(window, limits, () => performance.now() / 1000);
    console.log(`${this.name}, ${describeWarmUp(warmed)}`);
  }

  async measureMemoryAndStarts(): Promise<void> {
    const { pid } = this.#running.process;
    const files = readdirSync(`/proc/${pid}/fd`).length - 1;
    const memory = `${memoryOf(pid).anonymousMiB.toFixed(0)} MiB, ${files} descriptors`;
    console.log(`${this.name}, memory: ${memory}`);
    console.log(`${this.name}, start after SIGTERM: ${await this.restart('SIGTERM')} s`);
    // It reports acknowledged messages that come again.
    await this.load({ seconds: 2 }, [...FULL_SPEED, '-S']);
    console.log(`${this.name}, start after SIGKILL: ${await this.restart('SIGKILL')} s`);
  }

  /** Returns the seconds until the new process answers. */
  async restart(signal: NodeJS.Signals): Promise<string> {
    await this.stop(signal);
    const startMs = performance.now();
    this.#broker = await this.#start();
    return ((performance.now() - startMs) / 1000).toFixed(2);
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    await this.#broker?.process.stop(signal, 300_000);
  }

  get #running(): BrokerProcess {
    if (this.#broker === undefined) throw new Error('The broker has not started');
    return this.#broker;
  }

  async #prepare(): Promise<void> {
    using wire = await Wire.connect(this.#running.address);
    const queues = { readQueueNums: 1, writeQueueNums: 1, perm: 6, order: 'false' };
    const fields = { topic: 'sessions', defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG' };
    await wire.success({
      code: UPDATE_AND_CREATE_TOPIC,
      fields: { ...fields, ...queues, attributes: '+message.type=LITE' },
    });
    const group = { groupName: 'agents', attributes: { '+lite.bind.topic': 'sessions' } };
    const body = Buffer.from(JSON.stringify(group));
    await wire.success({ code: UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, body });
  }

  async load(shape: Partial<Shape>, more: readonly (string | number)[]): Promise<Load> {
    const {
      address,
      process: { pid },
    } = this.#running;
    const all = { connections: 16, depth: 0, seconds: 0, warmSeconds: 0, ...shape };
    const options = ['-P', pid, '-t', topicsText, '-g', CONSUMERS, '-y', this.#sent, ...more];
    const load = await runGenerator('lite-load', { address, pid }, all, options);
    this.#sent += load.accepted;
    if (Object.keys(load.refused).length > 0) {
      console.log(`${this.name}, repeats (1), lost pops (210), other refusals:`, load.refused);
    }
    return load;
  }
}

function describe(values: readonly number[]): string {
  const { median = 0, min = 0, max = 0 } = spreadOf(values) ?? {};
  return `${median.toFixed(2)} (${min.toFixed(2)}–${max.toFixed(2)})`;
}

async function compare(all: readonly Side[], shape: Partial<Shape>, more: typeof FULL_SPEED) {
  const loads = all.map((): Load[] => []);
  for (let run = 0; run < RUNS; run++) {
    for (const [index, side] of all.entries()) {
      settleDisk();
      const measure = () => side.load({ seconds: 4, warmSeconds: 1, ...shape }, more);
      loads[index]?.push(await side.takeTurn(measure));
    }
  }
  console.log(shape.ratePerSecond === undefined ? 'full speed' : `${shape.ratePerSecond}/s`);
  for (const key of ['messagesPerSecond', 'p50Ms', 'p99Ms', 'brokerCpuUs'] as const) {
    const values = loads.map((runs) => runs.map((load) => load[key]));
    const figures = all.map(({ name }, index) => `${name} ${describe(values[index] ?? [])}`);
    const [first = [], second] = values;
    const ratios = second?.map((value, run) => (first[run] as number) / value);
    if (ratios !== undefined) figures.push(`ratio ${describe(ratios)}`);
    console.log(`  ${key}: ${figures.join(', ')}`);
  }
}

buildLoad(['lite-load']);
{
  await using stack = new AsyncDisposableStack();
  const all: Side[] = [];
  for (const [index, name] of sideNames.split(',').entries()) {
    const start = sides[name];
    if (start === undefined) throw new Error(`Expected the sides gantry or java, not ${name}`);
    const folder = mkdtempSync(join(tmpdir(), 'gantry-lite-'));
    stack.defer(() => rmSync(folder, { recursive: true }));
    // Real clients repeat their subscriptions; these send them once.
    const options = { flushDiskType: 'ASYNC_FLUSH', liteSubscriptionCheckTimeoutMills: 10_800_000 };
    const [address, nameServer] = [
      `127.0.98.${2 + 2 * index}:10911`,
      `127.0.98.${3 + 2 * index}:9876`,
    ];
    stack.use(await startNameServer(nameServer, folder));
    const side = new Side(name, () => start({ address, folder, nameServer, options }));
    stack.defer(() => side.stop('SIGKILL'));
    all.push(side);
  }
  for (const side of all.toReversed()) await side.fill();
  for (const side of all) await side.takeTurn(() => side.warmUp());
  await compare(all, {}, FULL_SPEED);
  await compare(all, { ratePerSecond: STEADY_RATE }, []);
  for (const side of all) await side.takeTurn(() => side.measureMemoryAndStarts());
}
