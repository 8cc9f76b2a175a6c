/** A machine beside Kubernetes, on which RocketMQ's servers, tools and clients run. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import type { RealNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { PEER } from './applications.ts';
import { SLOW_MS } from './namespace.ts';

const GANTRY = fileURLToPath(new URL('../../../bin/gantry', import.meta.url));

/** The first reaches pods and their names, the second only the nodes. */
const HOSTS = { inside: '10.200.0.1', outside: '10.200.0.100' } as const;
/** The timer wheel keeps RocketMQ busy. */
const SMALL = ['mappedFileSizeCommitLog=1048576', 'timerWheelEnable=false'];
/** With these levels, `migrate check` passes however full the disk of this machine is. */
const ROOMY = ['diskSpaceCleanForciblyRatio=99', 'diskSpaceWarningLevelRatio=100'];
/** What `mqadmin` may have saved in the file of a broker, which `peer` writes anew at each start. */
const SAVED = /^(?:namesrvAddr|brokerPermission)=.*/gm;

export class JavaMachine implements AsyncDisposable {
  readonly nameServer: string;
  readonly #nodes: RealNodes;
  readonly #place: keyof typeof HOSTS;
  readonly #scratch = new Scratch();
  readonly #started: Running[] = [];
  #brokers: Running[] = [];
  #saved: readonly string[][] = [];

  constructor(nodes: RealNodes, place: keyof typeof HOSTS) {
    this.#nodes = nodes;
    this.#place = place;
    this.nameServer = `${HOSTS[place]}:9876`;
  }

  get folder(): string {
    return this.#scratch.path;
  }

  addressOf(brokerId: number): string {
    return `${HOSTS[this.#place]}:${10_911 + 10 * brokerId}`;
  }

  async startNameServer(): Promise<void> {
    await this.peer(['namesrv', '--listen', this.nameServer]).seen(/boot success/, SLOW_MS);
  }

  /** Starts the group `broker-a`, with one broker for each role. */
  async startBrokers(roles: readonly string[]): Promise<void> {
    this.#brokers = roles.map((role, id) => {
      const place = ['--name', `broker${id}`, '--listen', this.addressOf(id)];
      const settings = [`brokerId=${id}`, `brokerRole=${role}`, ...(this.#saved[id] ?? [])];
      return this.peer(['broker', ...place, ...SMALL, ...ROOMY, ...settings]);
    });
    await Promise.all(this.#brokers.map((broker) => broker.seen(/boot success/, SLOW_MS)));
  }

  async stopBrokers(): Promise<void> {
    await Promise.all(this.#brokers.map((broker) => broker.stop('SIGTERM', SLOW_MS)));
    this.#saved = this.#brokers.map((_, id) => {
      const file = join(this.folder, `broker${id}/conf/broker.conf`);
      return readFileSync(file, 'utf8').match(SAVED) ?? [];
    });
  }

  /** Repeats the command until it succeeds, because the tool gives up too soon on a busy machine. */
  async mqadmin(...words: readonly string[]): Promise<void> {
    let output = '';
    await until(
      async () => {
        const tool = this.peer(['mqadmin', ...words]);
        await tool.exited;
        output = tool.output;
        return output.includes('success');
      },
      () => `mqadmin ${words.join(' ')}: ${output}`,
      SLOW_MS,
    );
  }

  gantry(...words: readonly string[]): Promise<string> {
    return this.#run([GANTRY, ...words]).done();
  }

  peer(words: readonly string[], javaFlags = ''): Running {
    const settings = [
      `PEER_RUN=${this.folder}`,
      `PEER_NAMESRV=${this.nameServer}`,
      'PEER_HEAP=-XX:MaxDirectMemorySize=1g',
      `PEER_JAVA=-Xmx384m ${javaFlags}`,
    ];
    return this.#run(['/usr/bin/env', ...settings, PEER, ...words]);
  }

  #run(command: readonly string[]): Running {
    const program = this.#nodes[this.#place](command);
    this.#started.push(program);
    return program;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#started.map((program) => program.stop('SIGKILL')));
    this.#scratch[Symbol.dispose]();
  }
}
