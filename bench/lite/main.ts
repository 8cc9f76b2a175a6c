/**
 * A million lite topics with a thousand consumers, on Gantry and on RocketMQ 5.5.1:
 * `node bench/lite/main.ts [SIDES] [LITE_TOPICS]`. The sides run one after the other.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BrokerPlace, BrokerProcess } from '../../test/processes/broker-process.ts';
import { startBroker, startNameServer } from '../../test/processes/gantry.ts';
import { startJavaBroker } from '../../test/processes/java.ts';
import { Wire } from '../../test/processes/wire.ts';
import { buildLoad, type Load, runGenerator, type Shape } from '../load.ts';
import { memoryOf, settleDisk } from '../machine.ts';
import { spreadOf } from '../statistics.ts';
import { describeWarmUp, warmUp } from '../warm-up.ts';

const [sideNames = 'gantry,java', topicsText = '1000000'] = process.argv.slice(2);
const CONSUMERS = 1000;
const RUNS = 5;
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
  readonly #start: () => Promise<BrokerProcess>;
  #broker: BrokerProcess | undefined;
  #sent = 0;

  constructor(start: () => Promise<BrokerProcess>) {
    this.#start = start;
  }

  async measure(): Promise<void> {
    await this.restart('SIGKILL');
    await this.#prepare();
    const first = await this.#load({ seconds: 1800 }, [...FULL_SPEED, '-S', '-m', topicsText]);
    console.log(`  creating: ${Math.round(first.messagesPerSecond)}/s`);
    const window = async () => (await this.#load({ seconds: 4 }, FULL_SPEED)).messagesPerSecond;
    const limits = { windowSeconds: 4, secondsMin: 20, secondsMax: 120 };
    console.log(
      `  ${describeWarmUp(await warmUp(window, limits, () => performance.now() / 1000))}`,
    );
    await this.#report('full speed', {}, FULL_SPEED);
    await this.#report(`${STEADY_RATE}/s`, { ratePerSecond: STEADY_RATE }, []);
    const { pid } = this.#running.process;
    const files = readdirSync(`/proc/${pid}/fd`).length - 1;
    console.log(`  memory: ${memoryOf(pid).anonymousMiB.toFixed(0)} MiB, ${files} descriptors`);
    console.log(`  start after SIGTERM: ${await this.restart('SIGTERM')} s`);
    // It reports acknowledged messages that come again.
    await this.#load({ seconds: 2 }, [...FULL_SPEED, '-S']);
    console.log(`  start after SIGKILL: ${await this.restart('SIGKILL')} s`);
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

  async #report(name: string, shape: Partial<Shape>, more: readonly (string | number)[]) {
    const loads: Load[] = [];
    for (let run = 0; run < RUNS; run++) {
      settleDisk();
      loads.push(await this.#load({ seconds: 4, warmSeconds: 0.5, ...shape }, more));
    }
    const figures = (['messagesPerSecond', 'p50Ms', 'p99Ms', 'brokerCpuUs'] as const).map((key) => {
      const { median, min, max } = spreadOf(loads.map((load) => load[key])) ?? {};
      return `${key} ${median} (${min}–${max})`;
    });
    console.log(`  ${name}: ${figures.join(', ')}`);
  }

  async #load(shape: Partial<Shape>, more: readonly (string | number)[]): Promise<Load> {
    const {
      address,
      process: { pid },
    } = this.#running;
    const all = { connections: 16, depth: 0, seconds: 0, warmSeconds: 0, ...shape };
    const options = ['-P', pid, '-t', topicsText, '-g', CONSUMERS, '-y', this.#sent, ...more];
    const load = await runGenerator('lite-load', { address, pid }, all, options);
    this.#sent += load.accepted;
    if (Object.keys(load.refused).length > 0) {
      console.log('  repeated messages (1), lost pops (210), other refusals:', load.refused);
    }
    return load;
  }
}

buildLoad(['lite-load']);
for (const name of sideNames.split(',')) {
  const start = sides[name];
  if (start === undefined) throw new Error(`Expected the sides gantry or java, not ${name}`);
  const folder = mkdtempSync(join(tmpdir(), 'gantry-lite-'));
  // Real clients repeat their subscriptions; these send them once.
  const options = { liteSubscriptionCheckTimeoutMills: 3_600_000 };
  const nameServer = '127.0.98.3:9876';
  await using _names = await startNameServer(nameServer, folder);
  const side = new Side(() => start({ address: '127.0.98.2:10911', folder, nameServer, options }));
  console.log(name);
  try {
    await side.measure();
  } finally {
    await side.stop('SIGKILL');
    rmSync(folder, { recursive: true });
  }
}
