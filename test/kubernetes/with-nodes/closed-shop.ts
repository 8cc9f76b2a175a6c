/** A replicated cluster with one User on real nodes, and what tests of closed clusters do to it. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Scratch } from '../../processes/scratch.ts';
import { CLUSTER, run } from '../api-server.ts';
import { plugin } from '../plugin.ts';
import { type RealNodes, startNodes } from '../real-nodes.ts';
import { until } from '../until.ts';
import { type Application, Applications, type Life } from './applications.ts';
import { Namespace, SLOW_MS } from './namespace.ts';

const SET = 'it-main';

/** The address of the first node. */
export const EXTERNAL = { type: 'NodePort', host: '10.200.0.11' };

const HEAD = 'apiVersion: gantrymq.io/v1alpha1';
export const TOPIC = `${HEAD}\nkind: Topic\nmetadata: { name: ledger }\nspec: { clusterRef: { name: it } }`;
export const USER = `${HEAD}
kind: User
metadata: { name: shop }
spec:
  clusterRef: { name: it }
  password: { overlap: 75s }
  policies:
    - { resource: "Topic:ledger", actions: [Pub, Sub] }
    - { resource: "Group:*", actions: [Sub] }
`;

export class ClosedShop extends Namespace implements AsyncDisposable {
  readonly applications: Applications;
  /** Every password and a line of every private key that a Secret has had. */
  readonly #secrets = new Set<string>();
  /** What was shown to people, by where it is from. */
  readonly #shown: [place: string, text: string][] = [];

  private constructor(nodes: RealNodes) {
    super(nodes, 'shop');
    this.applications = new Applications(nodes);
  }

  static async start(nodeCount: number): Promise<ClosedShop> {
    await run(fileURLToPath(new URL('../../java/install', import.meta.url)), []);
    return new ClosedShop(await startNodes(nodeCount));
  }

  /** Installs the operator and the cluster `it`, with these fields. */
  async install(fields: object): Promise<void> {
    await this.prepare();
    await this.createCluster(fields);
  }

  async prepare(...chartOptions: readonly string[]): Promise<void> {
    await Namespace.create(this.nodes, this.name);
    await this.installOperator(...chartOptions);
  }

  async createCluster(fields: object): Promise<void> {
    const brokerSets = [
      { name: 'main', replicas: 3, storage: { size: '1Gi' }, update: { settle: '1s' } },
    ];
    const spec = JSON.stringify({ auth: { enabled: false }, brokerSets, ...fields });
    await this.apply(
      `${HEAD}\nkind: RocketMQCluster\nmetadata: { name: it }\nspec: ${spec}\n---\n${TOPIC}`,
    );
    await this.whole();
    await this.converged('rmqt', 'ledger');
  }

  /** Resolves when all brokers are in sync and nothing is under way. */
  async whole(): Promise<void> {
    for (const name of ['rmqns', 'rmq']) await this.converged(name, 'it');
    await this.converged('rmqbs', SET);
    await this.condition('rmqbs', SET, { type: 'ReplicationHealthy', status: 'True' });
  }

  async secret(name: string): Promise<Record<string, string>> {
    const entries = Object.entries<string>((await this.require('secrets', name))['data']);
    return Object.fromEntries(entries.map(([key, text]) => [key, atob(text)]));
  }

  /** Starts an application with nothing but the present Secret of the User. */
  async signedIn(life: Omit<Life, 'secret' | 'nameServers'>): Promise<Application> {
    const key = life.place === 'inside' ? 'nameServers' : 'externalNameServers';
    await this.until('secrets', 'shop-credentials', ({ data }) => Boolean(data[key]));
    const secret = await this.secret('shop-credentials');
    return await this.applications.start({ ...life, secret, nameServers: secret[key] ?? '' });
  }

  /** Ends the process of the master with SIGKILL, and waits for the next master. */
  async killMaster(): Promise<void> {
    const before = await this.#findMaster();
    await this.signal(before ?? 'none', 'SIGKILL');
    await until(
      async () => ((await this.#findMaster()) ?? before) !== before,
      () => `${before} is still the master`,
      SLOW_MS,
    );
  }

  async #findMaster(): Promise<string | undefined> {
    return (await this.require('rmqbs', SET))['status'].groupStatus[0].master?.pod;
  }

  /** Remembers the secrets and what people can see now. Logs end with their pods. */
  async inspect(): Promise<void> {
    for (const { data = {} } of await this.list('secrets', 'gantrymq.io/cluster')) {
      for (const [key, encoded] of Object.entries<string>(data)) {
        if (encoded === '' || !/password$|\.key$/i.test(key)) continue;
        const lines = atob(encoded).split('\n');
        // The first line of a key is mostly its format.
        this.#secrets.add(lines[2] ?? lines[0] ?? '').add(encoded);
      }
    }
    const pods = (await this.list('pods')).map(({ metadata }) => metadata.name);
    for (const pod of pods) this.#shown.push([`log of ${pod}`, await this.kubectl('logs', pod)]);
    const kinds = 'rocketmq,pods,statefulsets,services,configmaps,events';
    this.#shown.push(['objects', await this.kubectl('get', kinds, '-o', 'json')]);
    for (const node of await this.nodes.api.list('/api/v1/nodes')) {
      const onNode = ['exec', '--name', this.nodes.name, '--node', node.metadata.name];
      const script = 'cat /proc/[0-9]*/cmdline || true';
      this.#shown.push(['arguments', await run(CLUSTER, [...onNode, 'sh', '-c', script])]);
    }
  }

  /** The places that have shown a secret so far, including a report that is made now. */
  async placesWithSecrets(): Promise<string[]> {
    await this.inspect();
    using scratch = new Scratch();
    const folder = join(scratch.path, 'report');
    const told = await plugin(this.nodes, ['report', 'it', '-n', this.name, '--folder', folder]);
    assert.equal(told.code, 0, told.output);
    const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
    for (const file of entries.filter((one) => one.isFile())) {
      this.#shown.push(['report', readFileSync(join(file.parentPath, file.name), 'utf8')]);
    }
    const placesOf = (word: string) =>
      this.#shown.filter(([, text]) => text.includes(word)).map(([place]) => place);
    for (const place of ['objects', 'arguments', 'report']) {
      assert(placesOf('broker.conf').includes(place), `Nothing was read from: ${place}`);
    }
    assert(placesOf('Operator started').includes('report'), "The report lacks the operator's log");
    assert(this.#secrets.size >= 10, 'Expected three passwords and two keys, in two spellings');
    return [...this.#secrets, 'PRIVATE KEY'].flatMap(placesOf);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.applications[Symbol.asyncDispose]();
    await this.nodes.close();
  }
}
