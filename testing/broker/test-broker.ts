/** The broker of a test cluster: the real broker, on a runtime that lets the host control it. */
import { brokerSchema, startBroker } from '../../broker/mod.ts';
import { ownVersion } from '../../runtime/command/mod.ts';
import { assert, type Runtime } from '../../runtime/mod.ts';
import { nodeRuntimeWith } from '../../runtime/node/mod.ts';
import type { BrokerCalls, BrokerStart, Legacy, Line, ParentCalls, Skip } from '../line.ts';
import { awaitReady, configOf, LOOPBACK, logOf, saveCompiledCode } from '../servers.ts';
import { type AdvanceParts, advance } from './advance.ts';
import { Attendance } from './attendance.ts';
import { Ports } from './ports.ts';
import { quickDisk } from './quick-disk.ts';
import { SkippingClock } from './skipping-clock.ts';
import { tap } from './tap.ts';
import { Traffic } from './traffic.ts';
import { Unfinished } from './unfinished.ts';

const MiB = 1_048_576;

const USUAL = {
  brokerName: 'test-broker',
  // As in a cluster from a manifest.
  autoCreateTopicEnable: false,
  // Small files, for file systems that store no holes.
  mappedFileSizeCommitLog: 32 * MiB,
  mappedFileSizeConsumeQueue: 20 * 4096,
  mappedFileSizeTimerLog: MiB,
  maxHashSlotNum: 16_384,
  maxIndexNum: 65_536,
};

/** Clients get this long to fall silent, beyond the time of their handlers. */
const NOISE_MS_MAX = 250;
/** Clients get this long to begin to listen, beyond the time of their handlers. Most try once a second. */
const ARRIVAL_MS_MAX = 3000;

interface Started extends AdvanceParts {
  readonly traffic: Traffic;
  readonly skips: Skip[];
}

export class TestBroker implements BrokerCalls {
  /** The cluster's folder, once it is known. */
  folder: string | undefined;
  readonly #host: Line<ParentCalls>;
  #started: Started | undefined;

  constructor(host: Line<ParentCalls>) {
    this.#host = host;
  }

  async start(start: BrokerStart): Promise<readonly number[]> {
    const { folder, nameServers, settings } = start;
    this.folder = folder;
    const machine = nodeRuntimeWith(logOf('broker', settings.logs));
    const real = machine.clock;
    const skips = [...start.skips];
    const clock = new SkippingClock(real, skips.at(-1)?.skippedMs ?? 0);
    const disk = quickDisk(machine.disk);
    const unfinished = new Unfinished(real, settings.handlerWaitMs);
    const attendance = new Attendance(real, settings.handlerWaitMs + ARRIVAL_MS_MAX);
    const traffic = new Traffic(unfinished, attendance, () => ({
      realMs: real.wallMs(),
      skippedMs: clock.skippedMs,
      skips,
    }));
    traffic.inherit(start.legacy);
    const ports = new Ports(machine.network);
    const own = start.ports ?? (await ports.open());
    const listen: Runtime['network']['listen'] = async ({ port }, accept) => {
      if (!own.includes(port)) return ports.listen(port, accept);
      if (start.ports !== undefined) await this.#host.call('freePorts');
      return ports.listen(port, (connection) => tap(connection, traffic.listen, accept));
    };
    const { config, given } = configOf(brokerSchema, {
      folder,
      usual: USUAL,
      asked: settings.broker,
      fixed: {
        namesrvAddr: nameServers,
        brokerIP1: LOOPBACK,
        listenPort: own[0] ?? 0,
        haListenPort: 0,
        storePathRootDir: `${folder}/store`,
      },
    });
    const runtime = { ...machine, clock, disk, network: { ...machine.network, listen } };
    const broker = await startBroker(runtime, config, { given, version: ownVersion() });
    await awaitReady(real, 'broker', () => broker.ready());
    this.#started = {
      clock,
      real,
      traffic,
      unfinished,
      attendance,
      skips,
      readLogEnd: () => broker.store.appendedEnd,
      countEvents: () => traffic.count + broker.store.appendedEnd,
      isDiskBusy: () => disk.isBusy(),
      turnOfOthers: () => this.#host.call('turn', clock.skippedMs),
      waitMsMax: settings.handlerWaitMs + NOISE_MS_MAX,
    };
    saveCompiledCode(real);
    return own;
  }

  async advance(durationMs: number): Promise<Skip> {
    const started = this.#requireStarted();
    const { clock, real, skips, traffic, unfinished } = started;
    unfinished.forgetReceived(traffic.openRequests);
    await advance(started, durationMs);
    const skip = { atMs: real.wallMs(), skippedMs: clock.skippedMs };
    skips.push(skip);
    return skip;
  }

  loseAnswer(topic: string | undefined): void {
    this.#requireStarted().traffic.loseAnswer(topic);
  }

  readLegacy(): Legacy {
    return this.#requireStarted().traffic.legacy;
  }

  #requireStarted(): Started {
    assert(this.#started !== undefined, 'a broker that has started');
    return this.#started;
  }
}
