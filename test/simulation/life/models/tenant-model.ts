/**
 * Tenants whose administrators create users, in a group with authentication. Each user reaches exactly
 * what was last acknowledged.
 */

import { RemotingClient, signing } from '../../../../network/remoting/mod.ts';
import { type Command, responseCodes } from '../../../../protocol/mod.ts';
import { type Fields, type GroupClient, requestOf, TIMEOUTS } from '../group-client.ts';
import type { Stage } from '../stage.ts';
import type { Connect, Model } from './model.ts';

const PASSWORD = 'simulated';
/** Only the newest are audited with requests of their users. */
const AUDITED = 4;

type Call = readonly [user: string | undefined, Parameters<typeof requestOf>[0], Fields, object?];

/** The calls that set a tenant up. Without a user, the administrator of the cluster makes them. */
function setUp(name: string): Call[] {
  const [admin, username] = [`${name}%admin`, `${name}%app`];
  const entries = [`Topic:${name}%*`, 'Topic:shared'].map((resource) => ({
    resource,
    actions: ['Get'],
    decision: 'Allow',
  }));
  const ofAdmin = { password: PASSWORD, tenant: name, isTenantAdmin: true };
  return [
    [undefined, 'AUTH_PUT_TENANT', { subject: name }, { limits: { topics: 1 } }],
    [undefined, 'AUTH_PUT_GRANT', { subject: name, resource: 'shared', actions: 'Get' }],
    [undefined, 'AUTH_CREATE_USER', { username: admin }, ofAdmin],
    [admin, 'AUTH_CREATE_USER', { username }, { password: PASSWORD }],
    [admin, 'AUTH_CREATE_ACL', { subject: `User:${username}` }, { policies: [{ entries }] }],
  ];
}

/** Further calls, and what the user reaches afterwards. */
const ENDINGS: readonly (readonly [(name: string) => Call[], string])[] = [
  [() => [], 'own,shared'],
  [(subject) => [[undefined, 'AUTH_PUT_GRANT', { subject, resource: 'shared' }]], 'own'],
  [
    (subject) => [[undefined, 'AUTH_PUT_TENANT', { subject }, { prefixes: [`${subject}-`] }]],
    'shared',
  ],
];

export class TenantModel implements Model {
  worked = 0;
  isSending = true;
  isDrained = true;
  readonly #stage: Stage;
  /** Of the tenants that change no more. */
  readonly #reached = new Map<string, string>();

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  start(connect: Connect): void {
    void this.#run(connect());
  }

  async audit(client: GroupClient): Promise<void> {
    const expected = [...this.#reached];
    const { body } = await client.readFromMaster(() => client.attempt('AUTH_LIST_TENANTS', {}));
    for (const [name] of expected) {
      if (!body.includes(`"${name}"`)) this.#stage.complain(`the tenant ${name} is lost`);
    }
    for (const [name, wanted] of expected.slice(-AUDITED)) {
      const found = await client.readFromMaster(() => this.#findReached(client, name));
      if (found !== wanted) {
        this.#stage.complain(`${name} reaches "${found}", expected "${wanted}"`);
      }
    }
  }

  async #run(client: GroupClient): Promise<never> {
    for (let count = 0; ; count++) {
      await client.pause(600);
      if (!this.isSending) continue;
      this.isDrained = false;
      await this.#create(client, `tenant${count}`);
      this.isDrained = true;
    }
  }

  /** After a failure nothing is known of the tenant. */
  async #create(client: GroupClient, name: string): Promise<void> {
    const [ending, reached] = this.#stage.cluster.simulation.prng.pick(ENDINGS);
    for (const call of [...setUp(name), ...ending(name)]) {
      const answer = await this.#ask(client, call);
      // A slave remarks that it has changed nothing.
      if (answer?.code !== responseCodes.SUCCESS || answer.remark) return client.changeBroker();
    }
    this.#reached.set(name, reached);
    this.worked++;
  }

  async #findReached(client: GroupClient, name: string): Promise<string | undefined> {
    const reached: string[] = [];
    const topics = { own: `${name}%orders`, shared: 'shared', foreign: 'orders' };
    for (const [kind, topic] of Object.entries(topics)) {
      const answer = await this.#ask(client, [
        `${name}%app`,
        'GET_MAX_OFFSET',
        { topic, queueId: 0 },
      ]);
      if (answer?.code === responseCodes.SUCCESS) reached.push(kind);
      else if (answer?.code !== responseCodes.NO_PERMISSION) return undefined;
    }
    return reached.join();
  }

  async #ask(client: GroupClient, [user, name, fields, body]: Call): Promise<Command | undefined> {
    const text = body && JSON.stringify(body);
    if (user === undefined) return client.ask(name, fields, text);
    const { cluster, runtime } = this.#stage;
    // A client of the group address does not know its broker.
    const master = cluster.brokers.find((host) => cluster.brokerOn(host)?.role.isMaster);
    const broker = client.path.dials === undefined ? client.broker : `${master?.name}:10911`;
    const credentials = { accessKey: user, secretKey: PASSWORD };
    await using remoting = new RemotingClient(signing(runtime, credentials), TIMEOUTS);
    return await remoting.call(broker, requestOf(name, fields, text)).catch(() => undefined);
  }
}
