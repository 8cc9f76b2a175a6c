/**
 * Whole servers under requests with extreme values. The simulation fails at any exception, also at a
 * contained one. What the requests have stored must survive its delivery, a new master and a restart.
 */

import { expect, test } from 'vitest';
import { brokerSchema } from '../../broker/mod.ts';
import type { Outgoing } from '../../network/remoting/mod.ts';
import { brokerRequests, type Command, parseOffsetMessageId } from '../../protocol/mod.ts';
import { type CallName, calls, type OperationName, operations } from '../../proxy/mod.ts';
import { NetworkError } from '../../runtime/mod.ts';
import { ADMIN, SERVERS } from '../cluster/spec.ts';
import type { ClosedCluster } from '../fakes/closed-cluster.ts';
import { withClosedCluster } from '../fakes/closed-cluster.ts';
import { metricsPageOf } from '../fakes/metrics-page.ts';
import { byLevel } from '../levels/level.ts';
import { Prng } from '../simulation/mod.ts';
import { seeds } from '../simulation/seeds.ts';
import { grpcTemplate, httpTemplate, isForTeams, ownRequest } from '../teams/requests.ts';
import { Application, BROKER_SETTINGS, FEATURES, WAIT_MS } from '../teams/team.ts';
import { Extremes, NUMBERS, TEXTS } from './extremes.ts';
import { addressOf, findLeader, SERVED, type Served, usualRequest } from './usual-requests.ts';

const ROUNDS = byLevel({ quick: 1, gate: 3, search: 15 });
const OPTIONS = {
  controllerCount: 3,
  brokers: [...BROKER_SETTINGS, 'enablePropertyFilter=true', 'transactionCheckInterval=5000'],
};
const IN_CLUSTER = SERVED.filter(({ server }) => server !== 'container' && server !== 'dledger');
const OF_APPLICATIONS = IN_CLUSTER.filter(
  ({ server, name, row }) => (server === 'broker' || server === 'proxy') && isForTeams(name, row),
);
const isDeletion = ({ name }: Served): boolean => /^DELETE_|STATIC|FORBIDDEN/.test(name);

/** An undecided transaction and a message of Raft get no answer. A notice for another group closes its connection. */
const UNANSWERED = /^(?:END_TRANSACTION|NOTIFY_BROKER_ROLE_CHANGED|BROKER_HEARTBEAT)$/;

class Run {
  readonly unanswered = new Set<string>();
  readonly cluster: ClosedCluster;
  readonly prng: Prng;
  served = 0;
  readonly #extremes: Extremes;

  constructor(cluster: ClosedCluster, seed: number) {
    this.cluster = cluster;
    this.prng = new Prng(seed);
    this.#extremes = new Extremes(this.prng);
  }

  startApplications(): Promise<Application[]> {
    const names = Object.keys(FEATURES);
    return Promise.all(names.map((name) => new Application(this.cluster, ADMIN, name).start()));
  }

  /** An extreme timeout can make the master hand over. */
  async awaitMaster(): Promise<void> {
    for (let waitedMs = 0; waitedMs < 3000; waitedMs += 100) {
      if (this.cluster.findMaster('group') !== undefined) return;
      await this.cluster.sleep(100);
    }
  }

  /** Each request once, for one of the applications. */
  async round(requests: readonly Served[], applications: readonly Application[], changesMax = 3) {
    const leader = await findLeader(this.cluster);
    const waiting: Promise<void>[] = [];
    for (const served of requests) {
      const application = this.prng.pick(applications);
      let request = usualRequest(served, application);
      for (let left = Math.min(changesMax, this.prng.pick([1, 1, 2, 3])); left > 0; left--) {
        request = this.#extremes.inRemoting(served.row, request);
      }
      await this.awaitMaster();
      const asked = this.#ask(served.name, request, addressOf(this.cluster, served.server, leader));
      waiting.push(asked.then((answer) => answer && follow(application, answer)));
      await Promise.race([asked, this.cluster.sleep(200)]);
    }
    return { ended: Promise.all(waiting) };
  }

  async grpcRound({ body, feature, own }: Application): Promise<void> {
    const client = await this.cluster.grpcClient(ADMIN, 8081, own.clientId);
    const subscription = {
      group: { name: own.group },
      subscriptions: [{ topic: { name: own.topic } }],
    };
    const settings = {
      clientType: own.topic.endsWith('lite') ? 6 : this.prng.pick([2, 3]),
      subscription,
    };
    client.open('Telemetry', { settings });
    await this.cluster.sleep(100);
    const systemProperties = { messageId: own.key, keys: [own.key], ...feature.system?.(own) };
    const messages = [{ topic: { name: own.topic }, body: Buffer.from(body), systemProperties }];
    const ask = async (name: CallName): Promise<void> => {
      const usual = {
        ...(ownRequest(grpcTemplate(name), own)['call'] as object),
        messages,
        settings,
      };
      const call = client.open(
        name,
        this.#extremes.inProtobuf(calls[name].request, usual) as object,
        8000,
      );
      if (name === 'Telemetry') call.end();
      const hasEnded = await Promise.race([call.ended, this.cluster.sleep(10_000)]);
      if (hasEnded === undefined || client.isGone) this.unanswered.add(name);
    };
    await Promise.all(
      [...Object.keys(calls), 'SendMessage', 'SendMessage', 'Telemetry'].map((name) =>
        ask(name as CallName),
      ),
    );
    client.close();
  }

  /** Each operation, with some values replaced by an extreme one. */
  async httpRound({ body, own }: Application): Promise<void> {
    const ask = async (name: OperationName): Promise<void> => {
      const usual = ownRequest(httpTemplate(name), own)['call'] as object;
      const text = this.prng.pick([...NUMBERS, ...TEXTS]);
      const extreme = NUMBERS.includes(text) ? Number(text) : text;
      const request = JSON.parse(
        JSON.stringify({ body, ...usual, headers: {} }),
        (_, value: unknown) =>
          typeof value !== 'object' && this.prng.pick([0, 1, 2, 3]) === 0 ? extreme : value,
      ) as object;
      const client = await this.cluster.httpClient(ADMIN);
      const { status } = await client.call(name, request);
      if (status === 0 || status === 500) this.unanswered.add(`http ${name}: ${status}`);
      client.close();
    };
    const names = Object.keys(operations) as OperationName[];
    await Promise.all([...names, ...names].map(ask));
  }

  /** Lets waiting messages become due, and each broker start from its files. */
  async age(): Promise<void> {
    const { cluster } = this;
    for (const host of cluster.brokerHosts) host.wallClock.offsetMs += WAIT_MS;
    for (const host of cluster.brokerHosts) {
      await cluster.sleep(15_000);
      for (const { registry } of cluster.brokers) metricsPageOf(registry);
      host.kill();
      await cluster.sleep(3000);
      host.restart();
    }
    await cluster.sleep(15_000);
  }

  async #ask(name: string, request: Outgoing, address: string): Promise<Command | undefined> {
    // A connection for each name, so that the loss of one shows who has caused it.
    const user = { ...(address.startsWith('proxy') ? ADMIN : SERVERS), name };
    try {
      const answer = await this.cluster.call(user, request, address);
      if (answer.code === 0) this.served++;
      return answer;
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
      if (!UNANSWERED.test(name)) this.unanswered.add(`${name}: ${error.message}`);
      return undefined;
    }
  }
}

/** Later requests are about the message that was just stored. */
function follow({ own }: Application, { fields }: Command): void {
  const [id = ''] = fields['msgId']?.split(',') ?? [];
  if (id.length !== 32 || fields['queueOffset'] === undefined) return;
  own.offsetId = id;
  own.logOffset = parseOffsetMessageId(id).logOffset;
  own.queueOffset = Number(fields['queueOffset']);
}

test.each(seeds({ quick: 1, gate: 1, search: 30 }))(
  'every request is answered, and none causes an exception: seed %i',
  (seed) =>
    withClosedCluster(OPTIONS, async (cluster) => {
      const run = new Run(cluster, seed);
      const applications = await run.startApplications();
      const sends = OF_APPLICATIONS.filter(({ name }) => name.startsWith('SEND_'));
      const all = [...sends, ...sends, ...IN_CLUSTER.filter(({ name }) => name !== 'HAND_OVER')];
      const waiting: Promise<unknown>[] = [];
      for (let round = 1; round <= ROUNDS; round++) {
        const requests = all.filter((served) => round > 0.8 * ROUNDS || !isDeletion(served));
        waiting.push((await run.round(requests, applications)).ended);
        waiting.push(
          run.grpcRound(run.prng.pick(applications)),
          run.grpcRound(run.prng.pick(applications)),
          run.httpRound(run.prng.pick(applications)),
        );
      }
      await Promise.all(waiting);
      expect([...run.unanswered]).toEqual([]);
      expect(run.served).toBeGreaterThan((ROUNDS * all.length) / 4);
      await run.age();
      expect(await cluster.send(ADMIN, 'bystander')).toMatchObject({ code: 0 });
    }),
);

test.each(seeds({ quick: 1, gate: 1, search: 30 }))(
  'no setting that a broker accepts causes an exception: seed %i',
  (seed) =>
    withClosedCluster(OPTIONS, async (cluster) => {
      const run = new Run(cluster, seed);
      const applications = await run.startApplications();
      const live = Object.entries(brokerSchema.options).filter(([, option]) => option.live);
      const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
      const requests = OF_APPLICATIONS.filter((served) => !isDeletion(served));
      let accepted = 0;
      for (let round = 0; round < Math.min(ROUNDS, 5); round++) {
        for (const [name] of live.filter(() => run.prng.chance(2, 5))) {
          const value = run.prng.pick(run.prng.pick([NUMBERS, NUMBERS, TEXTS, ['true', 'false']]));
          await run.awaitMaster();
          const answer = await cluster.call(ADMIN, { code, body: Buffer.from(`${name}=${value}`) });
          if (answer.code === 0) accepted++;
        }
        await run.round(requests, applications, 0);
        await cluster.sleep(3000);
      }
      expect(accepted).toBeGreaterThan(0);
      await run.age();
    }),
);

test('a timeout that is shorter than the interval of heartbeats leaves the master in place', () =>
  withClosedCluster({}, async (cluster) => {
    const { master } = cluster;
    const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
    const body = Buffer.from('controllerHeartBeatTimeoutMills=1');
    expect(await cluster.call(ADMIN, { code, body })).toMatchObject({ code: 0 });
    await cluster.sleep(5000);
    expect(cluster.master).toBe(master);
  }));
