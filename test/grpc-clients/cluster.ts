/** A cluster for faults: a controller, a group of two brokers, and two proxies behind one address. */
import assert from 'node:assert/strict';
import { startController, waitForMaster } from '../processes/controller.ts';
import { startBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import { startBalancer } from './balancer.ts';
import type { Servers } from './topic.ts';

type Options = Readonly<Record<string, string | number | boolean>>;

export class Cluster implements AsyncDisposable {
  readonly endpoint: string;
  readonly #nameServer: string;
  readonly #controller: string;
  readonly #brokers: readonly string[];
  readonly #proxies: readonly string[];
  readonly #folder: string;
  readonly #proxyOptions: Options;
  readonly #servers = new Map<string, Running>();
  readonly #readyProxies = new Set<string>();
  #balancer: Disposable | undefined;

  constructor(folder: string, proxyOptions: Options, network = '127.0.46') {
    this.#nameServer = `${network}.11:9876`;
    this.#controller = `${network}.12:9878`;
    this.#brokers = [`${network}.13:10911`, `${network}.14:10911`];
    this.#proxies = [`${network}.15:8081`, `${network}.16:8081`];
    this.endpoint = `${network}.17:8081`;
    this.#proxyOptions = proxyOptions;
    this.#folder = folder;
  }

  async start(): Promise<void> {
    this.#servers.set(
      this.#controller,
      startController(this.#controller, `${this.#folder}/controller`),
    );
    this.#servers.set(
      this.#nameServer,
      await startNameServer(this.#nameServer, `${this.#folder}/names`),
    );
    await Promise.all(this.#brokers.map((address) => this.#startBroker(address)));
    await Promise.all(this.#proxies.map((address) => this.#startProxy(address)));
    this.#balancer = await startBalancer(this.endpoint, this.#readyProxies);
  }

  /** Waits until both brokers are in sync. */
  async servers(): Promise<Servers> {
    return {
      nameServer: this.#nameServer,
      broker: await waitForMaster(this.#controller, 'broker-a', 2),
    };
  }

  async restartProxies(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    for (const address of this.#proxies) {
      this.#readyProxies.delete(address);
      const exit = await this.#servers.get(address)?.stop(signal, 60_000);
      assert.equal(exit?.code, signal === 'SIGTERM' ? 0 : null, this.#servers.get(address)?.tail());
      await this.#startProxy(address);
    }
  }

  async killMaster(): Promise<void> {
    const master = await waitForMaster(this.#controller, 'broker-a', 2);
    await this.#servers.get(master)?.stop('SIGKILL');
    assert.notEqual(await waitForMaster(this.#controller, 'broker-a', 1), master);
    await this.#startBroker(master);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#balancer?.[Symbol.dispose]();
    const servers = [...this.#servers.values()];
    const crashed = servers.filter(({ exit }) => exit !== undefined);
    await Promise.all(servers.map((server) => server.stop('SIGKILL')));
    assert.equal(
      crashed.length,
      0,
      `Servers have ended: ${crashed.map((server) => server.tail()).join('')}`,
    );
  }

  async #startBroker(address: string): Promise<void> {
    const folder = `${this.#folder}/broker-${this.#brokers.indexOf(address)}`;
    const options = {
      enableControllerMode: true,
      controllerAddr: this.#controller,
      allAckInSyncStateSet: true,
    };
    const broker = await startBroker({ address, folder, nameServer: this.#nameServer, options });
    this.#servers.set(address, broker.process);
  }

  async #startProxy(address: string): Promise<void> {
    const folder = `${this.#folder}/proxy-${this.#proxies.indexOf(address)}`;
    this.#servers.set(
      address,
      await startProxy({
        address,
        folder,
        nameServers: this.#nameServer,
        options: this.#proxyOptions,
      }),
    );
    this.#readyProxies.add(address);
  }
}
