/**
 * Lets each request meet an exception in each method that it calls before its first wait. The server
 * must answer with an error and go on, unless the exception is in the middle of a change of state. The
 * simulation fails if a contained exception has broken an invariant.
 */

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { INTERNAL_ERROR, ServerConnection } from '../../network/remoting/mod.ts';
import * as bodies from '../../protocol/bodies/mod.ts';
import { type Command } from '../../protocol/mod.ts';
import { type CallName, calls, codeName, type OperationName, operations } from '../../proxy/mod.ts';
import { HistogramSeries } from '../../runtime/metrics/mod.ts';
import { FatalError, InternalErrors } from '../../runtime/mod.ts';
import { readTree, root } from '../../tools/tree.ts';
import { ADMIN, SERVERS } from '../cluster/spec.ts';
import type { ClosedCluster } from '../fakes/closed-cluster.ts';
import { withClosedCluster } from '../fakes/closed-cluster.ts';
import { metricsPageOf } from '../fakes/metrics-page.ts';
import { PLANTED, plantBug, replaceMethod } from '../fakes/planted-bug.ts';
import { isAtLeast } from '../levels/level.ts';
import type { Host } from '../simulation/mod.ts';
import { Application, BROKER_SETTINGS } from '../teams/team.ts';
import { addressOf, findLeader, SERVED, type Served, usualRequest } from './usual-requests.ts';

/** These change state before their first wait, and end the process if that change fails. */
const MAY_END = `CHANGE_MESSAGE_INVISIBLETIME CLEAN_EXPIRED_CONSUMEQUEUE CLONE_GROUP_OFFSET
  CONSUMER_SEND_MSG_BACK DELETE_EXPIRED_COMMITLOG DELETE_SUBSCRIPTIONGROUP
  DELETE_SUBSCRIPTION_GROUP_LIST DELETE_TOPIC_IN_BROKER
  DELETE_TOPIC_IN_BROKER_LIST DELETE_TOPIC_IN_NAMESRV END_TRANSACTION HEART_BEAT
  INVOKE_BROKER_TO_RESET_OFFSET LITE_PULL_MESSAGE LOCK_BATCH_MQ POP_MESSAGE
  PULL_MESSAGE RECALL_MESSAGE REGISTER_BROKER SEND_BATCH_MESSAGE SEND_MESSAGE
  SEND_MESSAGE_V2 SEND_REPLY_MESSAGE SEND_REPLY_MESSAGE_V2 SET_COMMITLOG_READ_MODE
  SET_MESSAGE_REQUEST_MODE UNLOCK_BATCH_MQ UPDATE_AND_CREATE_STATIC_TOPIC
  UPDATE_AND_CREATE_SUBSCRIPTIONGROUP UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST
  UPDATE_AND_CREATE_TOPIC UPDATE_AND_CREATE_TOPIC_LIST
  UPDATE_AND_GET_GROUP_FORBIDDEN UPDATE_BROKER_CONFIG UPDATE_CONSUMER_OFFSET`.split(/\s+/);

/** An exception in these has left half a change, whoever calls them. */
const MUST_END = ['CommitLog.take', 'DispatchRequests.add', 'Changes.note'];

/** These need another feature, or use up what they find. */
const NEEDS_OWN = /LITE_|ACK_|DELETE_|END_TRANS|RECALL|STATIC/;

const SOURCES =
  /^(?:access|broker|container|controller|nameserver|proxy|raft|store)\/(?!.*fixtures)[^.]*\.ts$/;

class Trial {
  readonly problems: string[] = [];
  readonly ended = new Map<string, string[]>();
  contained = 0;
  readonly #cluster: ClosedCluster;
  /** The gate tries most methods only for the first request that calls them. */
  readonly #triedByAny = new Set<string>();
  readonly #fatal = new Set<string>();
  #hasEnded = false;
  #tried = new Set<string>();
  #attempt: { host?: Host | undefined; hit?: string; isFatal?: boolean } | undefined;
  #isInRequest = false;

  constructor(cluster: ClosedCluster) {
    this.#cluster = cluster;
    allowPlantedBugs(cluster);
  }

  async instrument(): Promise<Disposable> {
    const stack = new DisposableStack();
    for (const [name, owner, method] of await listMethods()) {
      stack.use(plantBug(owner, method as never, () => this.#isInRequest && this.#hits(name)));
    }
    const { hosts } = this.#cluster;
    stack.use(
      replaceMethod(ServerConnection.prototype, 'onFrame' as never, (run, { local, remote }) => {
        const isOfClient = !hosts.some(({ address }) => address === remote.host);
        if (!isOfClient || this.#attempt === undefined) return run();
        this.#attempt.host = hosts.find(({ address }) => address === local.host);
        this.#isInRequest = true;
        this.#stopIfFatal(run);
        this.#isInRequest = false;
        return undefined;
      }),
    );
    stack.use(replaceMethod(InternalErrors.prototype, 'contain', (run) => this.#stopIfFatal(run)));
    return stack;
  }

  async tryAll(served: Served, application: Application): Promise<void> {
    this.#tried = new Set();
    this.#hasEnded = false;
    while (await this.#tryNext(served, application));
    if (this.#tried.size === 0) this.problems.push(`${served.name} met no exception`);
  }

  async #tryNext(served: Served, application: Application): Promise<boolean> {
    const cluster = this.#cluster;
    const { name, server } = served;
    const address = addressOf(cluster, server, await findLeader(cluster));
    const request = usualRequest(served, application);
    const attempt: { host?: Host; hit?: string; isFatal?: boolean } = (this.#attempt = {});
    const asked = cluster.call(server === 'proxy' ? ADMIN : SERVERS, request, address);
    const answer = await Promise.race([
      asked.catch(() => undefined),
      cluster.sleep(1000).then(() => undefined),
    ]);
    this.#attempt = undefined;
    const { hit, host } = attempt;
    if (hit === undefined) return false;
    if (attempt.isFatal === true) {
      this.ended.set(name, [...(this.ended.get(name) ?? []), hit]);
      this.#fatal.add(hit);
      this.#hasEnded = true;
      host?.kill();
      host?.restart();
      await cluster.sleep(8000);
    } else if (MUST_END.includes(hit)) this.problems.push(`${name} went on after ${hit}`);
    else if (isAnswered(answer)) this.contained++;
    else this.problems.push(`${name} after ${hit}: ${JSON.stringify(answer)}`);
    return true;
  }

  #hits(name: string): boolean {
    const attempt = this.#attempt;
    if (attempt === undefined || attempt.hit !== undefined || this.#tried.has(name)) return false;
    const isForEach = isAtLeast('release') || this.#tried.size === 0 || name.startsWith('codec');
    if (!isForEach && this.#triedByAny.has(name)) return false;
    // A restart is slow, and one is enough to name the request.
    if (this.#hasEnded && this.#fatal.has(name)) return false;
    this.#tried.add(name);
    this.#triedByAny.add(name);
    attempt.hit = name;
    return true;
  }

  #stopIfFatal(run: () => unknown): void {
    try {
      run();
    } catch (error) {
      if (!(error instanceof FatalError) || this.#attempt?.hit === undefined) throw error;
      this.#attempt.isFatal = true;
      this.#attempt.host?.pause(10_000);
    }
  }
}

/** Of all exported classes of the servers, and of the codecs of headers and bodies. */
async function listMethods(): Promise<[name: string, owner: object, method: string][]> {
  const owners = new Map<object, string>();
  for (const { path } of readTree().filter((file) => SOURCES.test(file.path))) {
    for (const value of Object.values((await import(join(root, path))) as object)) {
      const { name, prototype } = value as { name: string; prototype?: object };
      if (prototype !== undefined) owners.set(prototype, name);
    }
  }
  for (const { row } of SERVED) {
    owners.set(row.request, 'codec of header').set(row.response, 'codec of header');
  }
  for (const [name, codec] of Object.entries(bodies)) {
    if (typeof codec === 'object' && 'decode' in codec) owners.set(codec, `codec ${name}`);
  }
  return [...owners].flatMap(([owner, name]) =>
    Object.entries(Object.getOwnPropertyDescriptors(owner))
      // An async method would not throw, but reject.
      .filter(
        ([method, { value }]) =>
          method !== 'constructor' && (value as object | undefined)?.constructor === Function,
      )
      .map(([method]): [string, object, string] => [`${name}.${method}`, owner, method]),
  );
}

function allowPlantedBugs({ hosts }: ClosedCluster): void {
  for (const host of hosts) {
    const fail = host.onContained;
    host.onContained = (error) => (String(error).includes(PLANTED) ? undefined : fail(error));
  }
}

/** The answer may be complete before the exception, as when a pull is counted. */
function isAnswered(answer: Command | undefined): boolean {
  return answer?.remark === INTERNAL_ERROR.remark || answer?.code === 0;
}

function featureOf(name: string): string {
  if (name.includes('LITE_') && name !== 'LITE_PULL_MESSAGE') return 'lite';
  return { END_TRANSACTION: 'transactional', RECALL_MESSAGE: 'recall' }[name] ?? 'plain';
}

test('an exception fails its request, and ends the server only in a change of state', () =>
  withClosedCluster({ brokers: BROKER_SETTINGS, controllerCount: 3 }, async (cluster) => {
    await cluster.addContainer();
    await cluster.addDledgerGroup();
    const trial = new Trial(cluster);
    using _bugs = await trial.instrument();
    const shared = await new Application(cluster, ADMIN, 'plain').start();
    for (const [index, served] of SERVED.entries()) {
      const user =
        NEEDS_OWN.test(served.name) && (await cluster.addUser(`team${index}`, 'Allow All *'));
      const application = user
        ? await new Application(cluster, user, featureOf(served.name)).start()
        : shared;
      await trial.tryAll(served, application);
      if (served.name === 'HAND_OVER') await cluster.sleep(8000);
    }
    const ends = [...trial.ended.values()].flat().length;
    if (isAtLeast('release')) {
      console.log(`${SERVED.length} handlers: ${trial.contained} contained, ${ends} fatal`);
    }
    expect(trial.contained).toBeGreaterThan(2 * SERVED.length);
    expect(trial.problems).toEqual([]);
    expect([...trial.ended.keys()].filter((name) => !MAY_END.includes(name))).toEqual([]);
    expect([...trial.ended.values()].flat()).toEqual(expect.arrayContaining(MUST_END));
    expect(await cluster.send(ADMIN, 'bystander')).toMatchObject({ code: 0 });
  }));

test('an exception fails only its gRPC call', () =>
  withClosedCluster({}, async (cluster) => {
    allowPlantedBugs(cluster);
    const client = await cluster.grpcClient(ADMIN);
    for (const name of Object.keys(calls) as CallName[]) {
      let isFirst = true;
      // A stream has one codec for both directions, and the client needs it next.
      using _bug = plantBug(calls[name].request, 'decode', () => isFirst && !(isFirst = false));
      const { status } = await client.call(name, {});
      expect([codeName(status.code), status.message], name).toEqual([
        'INTERNAL_SERVER_ERROR',
        INTERNAL_ERROR.remark,
      ]);
    }
    expect(client.isGone).toBe(false);
  }));

test('an exception in an HTTP operation fails only that request', () =>
  withClosedCluster({}, async (cluster) => {
    allowPlantedBugs(cluster);
    const client = await cluster.httpClient(ADMIN);
    for (const [name, row] of Object.entries(operations)) {
      using _bug = plantBug(row.query, 'read');
      const response = await client.call(name as OperationName);
      expect([response.status, response.json().message]).toEqual([500, INTERNAL_ERROR.remark]);
    }
  }));

test.each(['PULL_MESSAGE', 'POP_MESSAGE'] as const)(
  'an exception fails a %s that has waited, and is counted',
  (name) =>
    withClosedCluster({ brokers: BROKER_SETTINGS }, async (cluster) => {
      allowPlantedBugs(cluster);
      const application = await new Application(cluster, ADMIN, 'plain').start();
      const bornTime = cluster.plain.clock.wallMs();
      const header = {
        queueOffset: 1,
        sysFlag: 6,
        suspendTimeoutMillis: 9000,
        pollTime: 9000,
        bornTime,
      };
      const waiting = application.ask(name, { header });
      await cluster.sleep(500);
      const master = cluster.masterBroker;
      using _bug = plantBug(master.store, 'read');
      await application.require('SEND_MESSAGE');
      expect(await waiting).toMatchObject(INTERNAL_ERROR);
      expect(metricsPageOf(master.registry)).toMatch(/^gantry_internal_errors_total.* 1$/m);
    }),
);

test('an exception after the last wait of a request ends no server', () =>
  withClosedCluster({}, async (cluster) => {
    allowPlantedBugs(cluster);
    const application = new Application(cluster, ADMIN, 'plain');
    const client = await cluster.grpcClient(ADMIN);
    // Each request ends with the record of its time.
    using _bug = plantBug(HistogramSeries.prototype, 'observe', () =>
      /dispatcher\.ts|call-log\.ts/.test(new Error('Here').stack?.split('\n', 8).join() ?? ''),
    );
    await application.require('UPDATE_AND_CREATE_TOPIC');
    await cluster.call(ADMIN, { code: 0 }, addressOf(cluster, 'proxy', await findLeader(cluster)));
    await client.call('QueryRoute', {}).catch(() => undefined);
    expect(client.isGone).toBe(false);
  }));
