/**
 * A release with unmodified Java consumers of both protocols, under load: the canary is started, lives
 * through a failover, is killed, restarted and promoted. Every message group has messages for both versions.
 */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { Admin, Producer } from '../../../client/mod.ts';
import { ProcessCluster } from '../../cluster/process-cluster.ts';
import { check, describeViolations, findOpenDebts } from '../../history/checker.ts';
import type { Event, Write } from '../../history/events.ts';
import { History } from '../../history/history.ts';
import { Recording } from '../../history/recording.ts';
import { peer } from '../../processes/java.ts';
import { Running } from '../../processes/running.ts';
import { startBalancer } from '../balancer.ts';
import { CACHE } from '../driver.ts';
import { failOver, PROXIED_GROUP } from '../proxied-group.ts';

const TOPICS = ['plain', 'ordered'] as const;
const GROUPS = ['remoting', 'grpc'].flatMap((protocol) =>
  TOPICS.map((topic) => ({ group: `${protocol}-${topic}`, topic })),
);
const RULE = { 'canary.messages': "version = 'canary'", 'canary.consumers': 'canary' };
/** On a busy machine, the canary needs longer to start than the default timeout. */
const WHILE_STARTING = { 'canary.timeout.seconds': '600' };
const NO_RULE = { 'canary.messages': undefined, 'canary.consumers': undefined };
const QUEUES = 4;
const MESSAGE_GROUPS = 8;
/** A killed consumer keeps its locks and its popped messages for a minute. */
const PATIENCE = { timeout: 180_000, interval: 500 };

type Version = 'stable' | 'canary';

interface Sent {
  readonly version: Version;
  readonly atUs: number;
}

/** The monotonic clock of the machine, which Java reads too. */
const nowUs = (): number => Number(process.hrtime.bigint() / 1000n);

test('a canary gets only its messages, and none is lost or out of order', async () => {
  await using cluster = await ProcessCluster.start(PROXIED_GROUP);
  using balancer = await startBalancer(cluster);
  const { nameServers } = cluster;
  await using admin = Admin.start({ nameServers });
  const setGroups = (attributes: Record<string, string | undefined>) =>
    Promise.all(
      GROUPS.map(({ group, topic }) =>
        admin.putGroup({ group, consumeMessageOrderly: topic === 'ordered', attributes }),
      ),
    );
  for (const topic of TOPICS) {
    await admin.putTopic({ topic, readQueues: QUEUES, writeQueues: QUEUES });
  }
  await setGroups({});
  await using release = new Release(cluster.folder, nameServers, balancer.address);
  const stable = await release.start('stable');
  await using load = new Load(nameServers, release.sent, release.recording.write);
  await release.untilAllGet('stable', 'stable');

  await setGroups({ ...RULE, ...WHILE_STARTING });
  const first = { fromUs: nowUs(), untilUs: 0 };
  const canary = await release.start('canary');
  await release.untilAllGet('canary', 'canary');
  await setGroups({ 'canary.timeout.seconds': undefined });
  await failOver(cluster);
  await release.untilAllGet('canary', 'canary');
  first.untilUs = nowUs();
  await Promise.all(canary.map((process) => process.stop('SIGKILL')));
  await release.untilAllGet('stable', 'canary');

  await release.start('canary');
  await release.untilAllGet('canary', 'canary', 0);
  const second = { fromUs: nowUs(), untilUs: 0 };
  await release.untilAllGet('canary', 'canary');
  second.untilUs = nowUs();
  await setGroups(NO_RULE);
  await Promise.all(stable.map((process) => process.stop('SIGTERM')));
  await release.untilAllGet('canary', 'stable');
  await load[Symbol.asyncDispose]();
  await expect.poll(() => findOpenDebts(release.history).length, PATIENCE).toBe(0);
  cluster.requireNoCrash();

  const all = release.deliveries();
  const atWrongVersion = all.filter(({ atUs, consumer, sent }) => {
    if (consumer === sent.version) return false;
    if (consumer === 'canary') return atUs < second.untilUs;
    return [first, second].some(({ fromUs, untilUs }) => sent.atUs > fromUs && atUs < untilUs);
  });
  expect(atWrongVersion).toEqual([]);
  expect(describeViolations(check(release.history))).toEqual([]);
  const repeats = all.length - new Set(all.map(({ body, group }) => `${group} ${body}`)).size;
  const toCanary = all.filter(
    ({ atUs, consumer }) => consumer === 'canary' && atUs < second.untilUs,
  );
  console.log(
    `${release.sent.size} messages, ${all.length} deliveries, ${toCanary.length} to the canary, ${repeats} repeats`,
  );
}, 900_000);

/** The consumers of both versions, and what they have got. */
class Release implements AsyncDisposable {
  /** The acknowledged messages, by their bodies. */
  readonly sent = new Map<string, Sent>();
  readonly recording = new Recording(() => nowUs() / 1000);
  readonly #processes: { readonly version: Version; readonly process: Running }[] = [];
  readonly #folder: string;
  readonly #nameServer: string;
  readonly #endpoint: string;

  constructor(folder: string, nameServer: string, endpoint: string) {
    this.#folder = folder;
    this.#nameServer = nameServer;
    this.#endpoint = endpoint;
    for (const { group, topic } of GROUPS) {
      const isOrdered = topic === 'ordered';
      this.recording.write({
        type: 'subscribed',
        group,
        member: group,
        topic,
        from: 'first',
        isOrdered,
      });
    }
  }

  get history(): History {
    const deliveries = this.deliveries().map(({ body: id, group, atUs }): Event => {
      return { type: 'delivered', id, group, atMs: atUs / 1000 };
    });
    return new History([...this.recording.events, ...deliveries]);
  }

  /** Like a pod, the gRPC client gets its own host name, with which its id begins. */
  async start(version: Version): Promise<Running[]> {
    const name = `orders-${version}-${this.#processes.length}`;
    const folder = `${this.#folder}/${name}`;
    mkdirSync(folder);
    writeFileSync(`${folder}/hosts`, `127.0.0.1 ${name}\n`);
    const inPod = [
      'unshare',
      '--uts',
      '--map-root-user',
      'sh',
      '-c',
      'hostname "$0"; exec "$@"',
      name,
    ];
    const options = ['-XX:TieredStopAtLevel=1', '-Duser.home=.', '-Djdk.net.hosts.file=hosts'];
    const grpc = ['-cp', `${CACHE}/java/*`, `${import.meta.dirname}/GrpcConsumers.java`];
    const started = [
      new Running([...inPod, 'java', ...options, ...grpc, this.#endpoint], { cwd: folder }),
      peer(['client', `${import.meta.dirname}/RemotingConsumers.java`, name], {
        folder,
        nameServer: this.#nameServer,
      }),
    ];
    this.#processes.push(...started.map((process) => ({ version, process })));
    await Promise.all(started.map((process) => process.seen(/^started$/m, PATIENCE.timeout)));
    return started;
  }

  /** In the order of their times. */
  deliveries() {
    return this.#processes
      .flatMap(({ process, version: consumer }) =>
        Array.from(process.output.matchAll(/^got (\S+) (\S+) (\d+)\n/gm)).flatMap(
          ([, group = '', body = '', at]) => {
            const sent = this.sent.get(body);
            return sent === undefined ? [] : { consumer, group, body, sent, atUs: Number(at) };
          },
        ),
      )
      .toSorted((one, other) => one.atUs - other.atUs);
  }

  /** Until in each group this consumer has got, from now on, messages of this version that were sent after `sentUs`. */
  async untilAllGet(consumer: Version, version: Version, sentUs = nowUs()): Promise<void> {
    const fromUs = nowUs();
    const waiting = (): string[] => {
      const got = this.deliveries().filter(
        (it) =>
          it.consumer === consumer &&
          it.sent.version === version &&
          it.sent.atUs > sentUs &&
          it.atUs > fromUs,
      );
      return GROUPS.map(({ group }) => group).filter(
        (group) => got.filter((it) => it.group === group).length < 20,
      );
    };
    await vi.waitFor(() => assert.deepEqual(waiting(), []), PATIENCE);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#processes.map(({ process }) => process.stop('SIGKILL')));
  }
}

/** About 150 messages a second; a tenth is for the canary. Each message group has one sender. */
class Load implements AsyncDisposable {
  readonly #producer: Producer;
  readonly #write: Write;
  readonly #senders: Promise<void>[];
  #isStopped = false;

  constructor(nameServers: string, sent: Map<string, Sent>, write: Write) {
    this.#write = write;
    this.#producer = Producer.start({ nameServers, sendTimeoutMs: 30_000 });
    this.#senders = TOPICS.flatMap((topic) =>
      Array.from({ length: MESSAGE_GROUPS }, (_, index) => this.#send(topic, index, sent)),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#senders);
    await this.#producer.close();
  }

  async #send(topic: string, index: number, sent: Map<string, Sent>): Promise<void> {
    const queue = { topic, brokerName: 'broker-a', queueId: index % QUEUES };
    const messageGroup = `${topic}-${index}`;
    for (let count = 0; !this.#isStopped; count++) {
      const [body, atUs] = [`${messageGroup}-${count}`, nowUs()];
      const version = (count + index) % 10 === 0 ? 'canary' : 'stable';
      const message = {
        topic,
        body,
        properties: { version },
        ...(topic === 'ordered' && { messageGroup }),
      };
      this.#write({ type: 'send', id: body, client: messageGroup, topic, key: messageGroup });
      if (await this.#producer.send(message, { queue }).catch(() => undefined)) {
        sent.set(body, { version, atUs });
        this.#write({ type: 'acknowledged', id: body });
      }
      await sleep(100);
    }
  }
}
