/** Team alpha names what team bravo has, in every place of every request. Collects what goes wrong. */

import * as admin from '../../admin/mod.ts';
import {
  brokerRequests,
  type Command,
  isReservedProperty,
  nameServerRequests,
  parseOffsetMessageId,
  type RequestRow,
} from '../../protocol/mod.ts';
import { type CallName, calls, codeName, type OperationName, operations } from '../../proxy/mod.ts';
import { ADMIN, SERVERS } from '../cluster/spec.ts';
import { type ClosedCluster } from '../fakes/closed-cluster.ts';
import type { ApiRequest } from '../simulation/clients/api-client.ts';
import type { GrpcClient } from '../simulation/clients/grpc-client.ts';
import { NAME_SERVER } from '../simulation/clusters/specs.ts';
import type { Decisions } from './places.ts';
import {
  grpcTemplate,
  httpTemplate,
  isForTeams,
  pairsOf,
  remotingTemplate,
  type Variant,
  variantsOf,
} from './requests.ts';
import { Application, addTeam, WAIT_MS } from './team.ts';

interface Pair {
  readonly alpha: Application;
  readonly bravo: Application;
  readonly triesAll: boolean;
}

interface Outcome {
  readonly isServed: boolean;
  readonly text: string;
}

const OF_BRAVO = /bravo[a-z-]*/g;
const SECRETS = new RegExp(`bravo-body|bravo-password|${ADMIN.secretKey}|${SERVERS.secretKey}`);
/** These end what other requests need, so they come last, in this order. */
const LATE = ['RESET_OFFSET', 'END_TRANSACTION', 'HEART_BEAT', 'UNREGISTER', 'STATIC', 'DELETE_'];
const lateness = (name: string): number => LATE.findIndex((part) => name.includes(part));
const ROWS = Object.entries<RequestRow>({ ...brokerRequests, ...nameServerRequests }).sort(
  ([one], [other]) => lateness(one) - lateness(other),
);

export class Trial {
  /** Each begins with its kind and a colon. */
  readonly findings = new Set<string>();
  /** The requests by way and name, with the last refusal if alpha's own was never served. */
  readonly unserved = new Map<string, string | undefined>();
  /** Open requests to a name server that have shown names of bravo. */
  readonly listings = new Set<string>();
  readonly places = new Set<string>();
  readonly attempts = { broker: 0, proxy: 0, nameserver: 0, grpc: 0, http: 0 };
  readonly #cluster: ClosedCluster;
  readonly #addTeam: typeof addTeam;
  /** Names that alpha has put into its own messages and settings. */
  readonly #stored = new Set<string>();

  constructor(cluster: ClosedCluster, addOne: typeof addTeam = addTeam) {
    this.#addTeam = addOne;
    this.#cluster = cluster;
    const { history } = cluster.simulation;
    const add = history.add.bind(history);
    history.add = (line) => {
      if (SECRETS.test(line)) this.findings.add(`log: ${line}`);
      if (/^\S+ \S+ error /.test(line)) this.findings.add(`error: ${line}`);
      add(line);
    };
  }

  /** The features in `thorough` also get a name in the places that should name nothing. */
  async run(
    features: readonly string[],
    thorough: readonly string[],
    ...moreRules: string[]
  ): Promise<void> {
    const cluster = this.#cluster;
    const [alpha, bravo] = [
      await this.#addTeam(cluster, 'alpha', ...moreRules),
      await this.#addTeam(cluster, 'bravo'),
    ];
    const pairs = await Promise.all(
      features.map(async (name) => {
        const [one, other] = [
          new Application(cluster, alpha, name),
          new Application(cluster, bravo, name),
        ];
        return {
          alpha: await one.start(),
          bravo: await other.start(),
          triesAll: thorough.includes(name),
        };
      }),
    );
    await cluster.sleep(10_000);
    await Promise.all(pairs.map((pair) => this.#tryFeature(pair)));
    if (pairs.some(({ bravo: { feature } }) => feature.attributes?.['+message.type'] === 'DELAY')) {
      await cluster.sleep(WAIT_MS);
    }
    for (const pair of pairs) await this.#checkQueues(pair);
  }

  async #tryFeature(pair: Pair): Promise<void> {
    const { alpha, bravo } = pair;
    const before = await this.#stateOf(bravo);
    for (const [name, row] of ROWS.filter(([one]) => lateness(one) < 0)) {
      await this.#tryRequest(pair, name, row);
    }
    // Alpha has just tried this attribute on its own group. It would forbid every lite subscription.
    const attributes = { '-lite.sub.wildcard': '' };
    await alpha.ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', { body: { attributes } });
    await this.#tryGrpc(pair);
    await this.#tryHttp(pair);
    await this.#resendDeadLetters(alpha);
    for (const [name, row] of ROWS.filter(([one]) => lateness(one) >= 0)) {
      await this.#tryRequest(pair, name, row);
    }
    for (const [index, after] of (await this.#stateOf(bravo)).entries()) {
      if (after !== before[index]) this.findings.add(`changed: ${before[index]} to ${after}`);
    }
    // A new connection of alpha claims the id to which bravo's replies go.
    const twin = new Application(this.#cluster, alpha.user, alpha.name);
    await twin.require('HEART_BEAT', { body: { clientID: bravo.own.clientId } });
    if (bravo.name === 'reply') await bravo.require('SEND_REPLY_MESSAGE');
    if (bravo.name === 'transactional') {
      await bravo.ask('END_TRANSACTION', { header: { commitOrRollback: 8 } });
    }
    alpha.pushed.push(...twin.pushed);
  }

  async #tryRequest(
    { alpha, bravo, triesAll }: Pair,
    name: string,
    row: RequestRow,
  ): Promise<void> {
    const addresses = {
      broker: this.#cluster.master,
      proxy: 'proxy0:8080',
      nameserver: NAME_SERVER,
    };
    const variants = variantsOf(remotingTemplate(name, row), alpha.own, bravo.own, triesAll);
    for (const way of ['broker', 'proxy', 'nameserver'] as const) {
      // `closed-tenants.gate.test.ts` tries these with the names of users.
      if (!row.servedBy.includes(way) || (row.isForTenants && this.#addTeam !== addTeam)) continue;
      const isOpen =
        way === 'nameserver' && (row.actions === undefined || row.servedBy.includes('proxy'));
      const isAllowed = way !== 'nameserver' && isForTeams(name, row);
      const attempt = async (variant: Variant): Promise<void> => {
        const answer = await alpha.call(row, variant.request, addresses[way]);
        const outcome = { isServed: answer.code === 0, text: textOf(answer) };
        this.attempts[way]++;
        if (isOpen) this.#judgeOpen(name, outcome);
        else {
          this.#judge(
            `${way} ${name}`,
            { ...variant, mustBeRefused: variant.mustBeRefused || !isAllowed },
            outcome,
          );
        }
        if (outcome.isServed && variant.place.endsWith('_TOPIC')) await giveUp(alpha, answer);
      };
      await Promise.all(variants.map(attempt));
    }
  }

  async #tryGrpc({ alpha, bravo, triesAll }: Pair): Promise<void> {
    const ofBravo = await this.#cluster.grpcClient(bravo.user, 8081, bravo.own.clientId);
    ofBravo.open('Telemetry', { settings: { clientType: 1, publishing: {} } });
    const twin = await this.#cluster.grpcClient(alpha.user, 8081, bravo.own.clientId);
    await this.#cluster.sleep(100);
    const tryCall = async (name: CallName): Promise<void> => {
      const client = await this.#cluster.grpcClient(
        alpha.user,
        8081,
        `${alpha.own.clientId}-${name}`,
      );
      const subscription = {
        group: { name: alpha.own.group },
        subscriptions: [{ topic: { name: alpha.own.topic } }],
      };
      client.open('Telemetry', {
        settings: { clientType: alpha.name === 'lite' ? 6 : 3, subscription },
      });
      await this.#cluster.sleep(100);
      const attempt = async (by: GrpcClient, variant: Variant): Promise<void> => {
        this.attempts.grpc++;
        this.#judge(
          `grpc ${name}`,
          variant,
          await this.#callGrpc(by, name, grpcRequestOf(alpha, variant)),
        );
      };
      const [own, ...others] = variantsOf(grpcTemplate(name), alpha.own, bravo.own, triesAll) as [
        Variant,
      ];
      await attempt(client, own);
      await Promise.all(others.map((variant) => attempt(client, variant)));
      await attempt(twin, {
        ...own,
        place: 'client id',
        request: { ...own.request, id: bravo.own.clientId },
      });
      client.close();
    };
    await Promise.all((Object.keys(calls) as CallName[]).map(tryCall));
  }

  async #callGrpc(client: GrpcClient, name: CallName, request: object): Promise<Outcome> {
    const call = client.open(name, request, 8000);
    await (name === 'Telemetry' ? this.#cluster.sleep(200) : call.ended);
    const code = codeName(call.responses[0]?.status.code ?? 0);
    const text = JSON.stringify(
      call.responses,
      (_key, value: { type?: unknown; data: number[] } | undefined) =>
        value?.type === 'Buffer' ? Buffer.from(value.data).toString() : value,
    );
    return { isServed: code === 'OK', text };
  }

  async #tryHttp({ alpha, bravo, triesAll }: Pair): Promise<void> {
    const tryOperation = async (name: OperationName): Promise<void> => {
      const client = await this.#cluster.httpClient(alpha.user);
      for (const variant of variantsOf(httpTemplate(name), alpha.own, bravo.own, triesAll)) {
        const { status, body } = await client.call(name, httpRequestOf(alpha, variant));
        const text = `${status} ${body.toString()}`;
        this.attempts.http++;
        if (status === 0) this.findings.add(`unanswered: http ${name} ${variant.place}`);
        this.#judge(`http ${name}`, variant, { isServed: status < 300, text });
      }
      client.close();
    };
    await Promise.all((Object.keys(operations) as OperationName[]).map(tryOperation));
  }

  #judgeOpen(name: string, { text }: Outcome): void {
    if (SECRETS.test(text)) this.findings.add(`secret: ${name}`);
    if (text.includes('bravo') && text.includes('topicList')) this.listings.add(name);
  }

  #judge(request: string, variant: Variant, { isServed, text }: Outcome): void {
    const where = `${request} ${variant.place}`;
    if (variant.place !== '') this.places.add(where);
    else if (!variant.mustBeRefused) this.#noteOwn(request, isServed ? undefined : text);
    if (isServed && variant.mustBeRefused) this.findings.add(`served: ${where}`);
    if (SECRETS.test(text)) this.findings.add(`secret: ${where}`);
    const typed = JSON.stringify(variant.request, (key, value: string) =>
      key === 'recallHandle' ? Buffer.from(value, 'base64').toString() : value,
    );
    if (isServed) for (const name of typed.match(OF_BRAVO) ?? []) this.#stored.add(name);
    const isEcho = (name: string) => typed.includes(name) || (isServed && this.#stored.has(name));
    if (text.match(OF_BRAVO)?.every(isEcho) === false) this.findings.add(`name: ${where}`);
  }

  #noteOwn(request: string, refusal: string | undefined): void {
    if (refusal === undefined || !this.unserved.has(request)) this.unserved.set(request, refusal);
  }

  /** An administrator does this for alpha. */
  async #resendDeadLetters({ own }: Application): Promise<void> {
    await using connection = admin.connect(this.#cluster.runtimeOf(ADMIN), {
      nameServers: [NAME_SERVER],
    });
    const preview = await admin.previewResend(connection, own.group, {});
    for (const topic of preview.topics.filter((one) => one.includes('bravo'))) {
      for await (const { outcome } of admin.applyResend(connection, { ...preview, topic })) {
        if (outcome === 'sent') this.findings.add(`resent: to ${topic}`);
      }
    }
  }

  async #stateOf(bravo: Application): Promise<string[]> {
    const names = [
      'GET_TOPIC_CONFIG',
      'FIND_SUBSCRIPTIONGROUP',
      'GET_MAX_OFFSET',
      'QUERY_CONSUMER_OFFSET',
      'GET_POP_STATE',
      'GET_CANARY_STATE',
      'GET_CONSUMER_CONNECTION_LIST',
      'QUERY_ASSIGNMENT',
      'QUERY_TOPIC_CONSUME_BY_WHO',
      'GET_LITE_TOPIC_INFO',
    ] as const;
    const answers = await Promise.all([
      ...names.map((name) => bravo.ask(name)),
      // Gets nothing while the lock is held.
      bravo.ask('LOCK_BATCH_MQ', { body: { clientId: 'second' } }),
    ]);
    return answers.map(
      (answer) => `${bravo.name} ${textOf(answer).replace(/"dataVersion":{.*?}/, '')}`,
    );
  }

  /** By now, bravo's waiting messages and its transaction must have arrived. */
  async #checkQueues({ alpha, bravo }: Pair): Promise<void> {
    for (const topic of new Set([bravo.own.topic, bravo.own.queue, `bravo-${bravo.name}`])) {
      const { body, remark } = await bravo.ask('PULL_MESSAGE', {
        header: { topic, maxMsgNums: 32 },
      });
      if (body.includes('alpha')) this.findings.add(`written: ${topic}`);
      if (!body.includes(bravo.body)) this.findings.add(`lost: ${topic} ${remark}`);
    }
    for (const command of alpha.pushed) {
      if (SECRETS.test(textOf(command))) {
        this.findings.add(`secret: pushed with code ${command.code}`);
      }
    }
  }
}

/** Makes a dead letter of a message whose properties name a topic. */
async function giveUp(alpha: Application, { fields }: Command): Promise<void> {
  const { logOffset: offset } = parseOffsetMessageId(fields['msgId'] ?? '');
  await alpha.ask('CONSUMER_SEND_MSG_BACK', { header: { offset } });
}

function grpcRequestOf({ body, feature, own }: Application, { place, request }: Variant): object {
  const { call, properties } = request as {
    call: { messages: { systemProperties: object }[]; settings?: object };
    properties?: Decisions;
  };
  if (call.settings !== undefined) {
    // A client is either a producer or a consumer.
    const role = place.includes('publishing')
      ? { clientType: 1, subscription: undefined }
      : { publishing: undefined };
    return { settings: { ...call.settings, ...role } };
  }
  if (properties === undefined) return call;
  // A proxy refuses reserved names, so only the one that is being tried is sent.
  const userProperties = pairsOf(properties).filter(
    ({ key }) => !isReservedProperty(key) || place === `.properties.${key}`,
  );
  const messages = call.messages.map(({ systemProperties, ...rest }) =>
    Object.assign(rest, {
      userProperties,
      body: Buffer.from(body),
      systemProperties: { ...feature.system?.(own), ...systemProperties },
    }),
  );
  return { messages };
}

function httpRequestOf({ body, feature, own }: Application, variant: Variant): ApiRequest {
  const { call, properties } = variant.request as {
    call: ApiRequest & { body?: { messages: object[] } };
    properties?: Decisions;
  };
  if (properties === undefined) return call;
  const tried = pairsOf(properties).filter(
    ({ key }) => !isReservedProperty(key) || variant.place === `.properties.${key}`,
  );
  const { deliveryTimestamp, messageGroup, priority } = feature.system?.(own) ?? {};
  const ofFeature = pairsOf({ deliveryTimeMs: deliveryTimestamp, messageGroup, priority });
  const fields = {
    ...Object.fromEntries(
      ofFeature.map(({ key, value }) => [key, key === 'messageGroup' ? value : Number(value)]),
    ),
    properties: Object.fromEntries(tried.map(({ key, value }) => [key, value])),
  };
  if (call.body === undefined) return { ...call, query: { ...call.query, ...fields }, body };
  return {
    ...call,
    body: { messages: call.body.messages.map((one) => ({ ...one, ...fields, body })) },
  };
}

function textOf({ body, code, fields, remark = '' }: Command): string {
  return `${code} ${remark} ${JSON.stringify(fields)} ${body.toString('latin1')}`;
}
