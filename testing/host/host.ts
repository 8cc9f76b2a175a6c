/** The host of a test cluster: runs its name server and its proxy, and serves the calls of the test. */
import { type Connection, connect, withPlainBody } from '../../admin/mod.ts';
import type { ReceivedMessage } from '../../client/mod.ts';
import { parseDurationMs } from '../../manifest/mod.ts';
import { nameServerSchema, startNameServer } from '../../nameserver/mod.ts';
import { deadLetterTopic } from '../../protocol/mod.ts';
import { proxySchema, type RunningProxy, startProxy } from '../../proxy/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { assert, formatAddress } from '../../runtime/mod.ts';
import { nodeRuntimeWith } from '../../runtime/node/mod.ts';
import type { Addresses, HostCalls } from '../line.ts';
import type { Duration } from '../options.ts';
import { awaitReady, configOf, LOOPBACK, logOf, saveCompiledCode } from '../servers.ts';
import type { Settings } from '../settings.ts';
import type { BrokerProcess } from './broker-process.ts';
import { createEntities, entitiesOf } from './entities.ts';

interface Started {
  readonly settings: Settings;
  readonly nameServers: string;
  readonly brokerAddress: string;
  readonly connection: Connection;
}

const DURATION = /^(?:\d+(?:ms|s|m|h))+$/;
/** A longer time is most likely a date that was passed by mistake. */
const ADVANCE_MS_MAX = 366 * 24 * 3_600_000;

export class Host implements HostCalls {
  readonly #folder: string;
  readonly #broker: BrokerProcess;
  #started: Started | undefined;
  #lastCall: Promise<unknown> = Promise.resolve();

  constructor(folder: string, broker: BrokerProcess) {
    this.#folder = folder;
    this.#broker = broker;
  }

  async start(settings: Settings): Promise<Addresses> {
    const nameServers = await this.#startNameServer(settings);
    const [port, proxy, entities] = await Promise.all([
      this.#broker.start(settings, nameServers),
      this.#startProxy(settings, nameServers),
      Promise.try(entitiesOf, settings.manifests),
    ]);
    const runtime = nodeRuntimeWith(logOf('host', settings.logs));
    const connection = connect(runtime, { nameServers: [nameServers] });
    await createEntities(connection, entities);
    await awaitReady(runtime.clock, 'proxy', () => proxy.ready());
    const brokerAddress = formatAddress({ host: LOOPBACK, port });
    this.#started = { settings, nameServers, brokerAddress, connection };
    saveCompiledCode(runtime.clock);
    const endpoints = formatAddress(proxy.address);
    return { nameServers, endpoints, httpUrl: `http://${endpoints}` };
  }

  advance(duration: Duration): Promise<void> {
    return this.#inTurn(() => this.#broker.advance(requireDurationMs(duration)));
  }

  killBroker(): Promise<void> {
    return this.#inTurn(() => this.#broker.kill(LOOPBACK));
  }

  startBroker(): Promise<void> {
    return this.#inTurn(async ({ nameServers, settings }) => {
      if (!this.#broker.isKilled) {
        throw new CommandError('Refused', 'Cannot start the broker: it is running');
      }
      await this.#broker.start(settings, nameServers);
      // Wait for the clients, and deliver what has become due meanwhile.
      await this.#broker.advance(0);
    });
  }

  loseAnswer(topic: string | undefined): Promise<void> {
    return this.#inTurn(async (started) => {
      if (topic !== undefined) await this.#requireTopic(started, topic);
      await this.#broker.loseAnswer(topic);
    });
  }

  messages(topic: string): Promise<ReceivedMessage[]> {
    return this.#inTurn(async (started) => {
      await this.#requireTopic(started, topic);
      return readTopic(started, topic);
    });
  }

  deadLetters(group: string): Promise<ReceivedMessage[]> {
    return this.#inTurn(async (started) => {
      this.#requireBroker();
      const { brokerAddress, connection } = started;
      if ((await connection.admin.findGroupConfig(brokerAddress, group)) === undefined) {
        throw new CommandError(
          'NotFound',
          `Cannot read dead letters: there is no group "${group}"`,
        );
      }
      const topic = deadLetterTopic(group);
      return (await hasTopic(started, topic)) ? readTopic(started, topic) : [];
    });
  }

  #inTurn<T>(work: (started: Started) => Promise<T>): Promise<T> {
    const started = this.#started;
    assert(started !== undefined, 'a cluster that has started');
    const result = this.#lastCall.then(() => work(started));
    this.#lastCall = result.catch(() => undefined);
    return result;
  }

  #requireBroker(): void {
    if (!this.#broker.isKilled) return;
    throw new CommandError('Refused', 'Cannot ask the broker: it is killed');
  }

  async #requireTopic(started: Started, topic: string): Promise<void> {
    this.#requireBroker();
    if (await hasTopic(started, topic)) return;
    throw new CommandError('NotFound', `Cannot find topic "${topic}": the test cluster lacks it`);
  }

  async #startNameServer({ logs }: Settings): Promise<string> {
    const runtime = nodeRuntimeWith(logOf('nameserver', logs));
    const { config } = configOf(nameServerSchema, {
      folder: this.#folder,
      fixed: { listenPort: 0 },
    });
    return formatAddress((await startNameServer(runtime, config)).address);
  }

  /** The proxy stays on the real clock, like its clients. Only receipt handles have the broker's time. */
  async #startProxy({ logs, proxy }: Settings, namesrvAddr: string): Promise<RunningProxy> {
    const runtime = nodeRuntimeWith(logOf('proxy', logs));
    const { config, given } = configOf(proxySchema, {
      folder: this.#folder,
      usual: { httpEnabled: true },
      asked: proxy,
      fixed: { namesrvAddr, grpcServerPort: 0, remotingListenPort: 0, proxyMode: 'CLUSTER' },
    });
    const wallMs = (): number => runtime.clock.wallMs() + this.#broker.skippedMs;
    return await startProxy(runtime, config, { given, brokerClock: { ...runtime.clock, wallMs } });
  }
}

function requireDurationMs(duration: Duration): number {
  const isText = typeof duration === 'string' && DURATION.test(duration);
  const ms = isText ? parseDurationMs(duration) : duration;
  if (typeof ms === 'number' && ms >= 0 && ms <= ADVANCE_MS_MAX) return Math.ceil(ms);
  throw new CommandError(
    'Usage',
    `Cannot advance by ${String(duration)}: expected milliseconds or a text such as "10s" or "1h30m", from 0 to a year`,
  );
}

async function hasTopic({ brokerAddress, connection }: Started, topic: string): Promise<boolean> {
  return (await connection.admin.findTopicConfig(brokerAddress, topic)) !== undefined;
}

async function readTopic(
  { brokerAddress, connection: { direct, runtime } }: Started,
  topic: string,
): Promise<ReceivedMessage[]> {
  const messages: ReceivedMessage[] = [];
  for (const queue of (await direct.findTopicStatus(brokerAddress, topic)) ?? []) {
    const range = { from: queue.offsetMin, to: queue.offsetMax };
    for await (const stored of direct.messages(brokerAddress, queue, range)) {
      messages.push(await withPlainBody({ runtime }, stored));
    }
  }
  return messages.toSorted((a, b) => a.logOffset - b.logOffset || a.queueOffset - b.queueOffset);
}
