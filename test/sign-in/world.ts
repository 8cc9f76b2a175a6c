/** A simulated cluster that trusts an issuer of tokens and a certificate authority. */

import { createHmac, KeyObject, verify } from 'node:crypto';
import { vi } from 'vitest';
import { clientTls, overTls, RemotingClient, signing } from '../../network/remoting/mod.ts';
import type { UserInfo } from '../../protocol/bodies/mod.ts';
import { type Credentials, responseCodeName } from '../../protocol/mod.ts';
import { type KeyPair, makeCertificate, type Runtime } from '../../runtime/mod.ts';
import { ADMIN } from '../cluster/spec.ts';
import { authority } from '../fakes/certificates.ts';
import type { ClosedCluster } from '../fakes/closed-cluster.ts';
import { ENFORCED_TLS, withClosedCluster } from '../fakes/closed-cluster.ts';
import { ApiClient, signInHeaders } from '../simulation/clients/api-client.ts';
import { GrpcClient } from '../simulation/clients/grpc-client.ts';
import { codeOf, message, send } from '../simulation/clusters/proxied-cluster.ts';
import { FakeIssuer } from './issuer.ts';

export const WAYS = ['master', 'slave', 'proxy', 'gRPC', 'HTTP'] as const;
export type Way = (typeof WAYS)[number];

export const TOKENS = ['tokenIssuersPath=/issuers.json', 'tokensWithoutTls=true'];
export const CERTIFICATES = [
  ...ENFORCED_TLS,
  'tls.server.need.client.auth=optional',
  'tls.server.authClient=true',
  'tls.server.trustCertPath=/ca.pem',
];

const SEND = {
  a: 'shop',
  b: 'orders',
  c: 'TBW102',
  d: '1',
  e: '0',
  f: '0',
  g: '1',
  h: '0',
  n: 'group',
};
const DAY_MS = 86_400_000;
const ofClients = makeCertificate({ commonName: 'clients', nowMs: 2 * DAY_MS, validDays: 50_000 });

/** Simulated time would run on while the library is loaded, and while other threads verify. */
export async function verifyAtOnce(): Promise<Disposable> {
  await import('jose');
  return vi.spyOn(crypto.subtle, 'verify').mockImplementation((_, key, signature, text) => {
    const how = { key: KeyObject.from(key), dsaEncoding: 'ieee-p1363' } as const;
    return Promise.resolve(verify('sha256', text as Uint8Array, how, signature as Uint8Array));
  });
}

export class World {
  readonly cluster: ClosedCluster;
  readonly issuer: FakeIssuer;
  #clientCount = 0;

  private constructor(cluster: ClosedCluster, issuer: FakeIssuer) {
    this.cluster = cluster;
    this.issuer = issuer;
  }

  /** `ofTokens` are further settings of the brokers and the proxy. */
  static async run(
    all: string[],
    ofTokens: string[],
    body: (it: World) => Promise<void>,
  ): Promise<void> {
    using _spy = await verifyAtOnce();
    const issuer = new FakeIssuer('https://login.example');
    const mounted = {
      '/issuers.json': () => JSON.stringify([issuer.entry('corp')]),
      '/ca.pem': () => authority + ofClients.cert,
    };
    await withClosedCluster(
      { all, brokers: ofTokens, proxy: ofTokens, mounted },
      async (cluster) => {
        await cluster.send(ADMIN, 'orders');
        await cluster.sleep(1000);
        await body(new World(cluster, issuer));
      },
    );
  }

  get nowMs(): number {
    return this.cluster.plain.clock.wallMs();
  }

  /** It may send to `orders` and consume it. */
  async addUser(name: string, settings: UserInfo): Promise<void> {
    const { cluster } = this;
    await cluster.addUser(name, 'Allow Pub,Sub Topic:orders', 'Allow Sub Group:*');
    await cluster.users.updateUser(cluster.master, name, settings);
    // Until the slave has it.
    await cluster.sleep(100);
  }

  withToken(accessKey: string, validMs: number, sub = accessKey) {
    return {
      accessKey,
      secretKey: 'any',
      securityToken: this.issuer.token(sub, this.nowMs + validMs),
    };
  }

  /** OpenSSL reads the real clock, so `endMs` must also be in the real future. */
  certificate(commonName: string, endMs: number): KeyPair {
    const validity = { nowMs: endMs - 40_000 * DAY_MS, validDays: 40_000 };
    return makeCertificate({
      commonName,
      names: [`${commonName}.example`],
      issuer: ofClients,
      ...validity,
    });
  }

  overTls(pair?: KeyPair): Runtime {
    const tls = clientTls({ certificate: pair?.cert, key: pair?.key, verifiesServer: false });
    return overTls(this.cluster.plain, tls);
  }

  addressOf(way: Way): string {
    const { brokerHosts, master, masterHost } = this.cluster;
    if (way === 'slave') return `${brokerHosts.find((one) => one !== masterHost)?.name}:10921`;
    return way === 'master' ? master : 'proxy0:8080';
  }

  /** The result sends on one connection, with what `who` has at that time. */
  async connect(way: Way, who: Credentials, runtime = this.cluster.plain) {
    if (way === 'HTTP') return this.#connectHttp(who, runtime);
    if (way !== 'gRPC') {
      const client = new RemotingClient(signing(runtime, who));
      const request = { code: 310, fields: SEND, body: Buffer.from('x') };
      return async () => {
        const { code, fields, remark } = await client.call(this.addressOf(way), request, {
          timeoutMs: 50_000,
        });
        const said = code === 0 ? 'OK' : `${responseCodeName(code)} ${remark}`;
        return { said, offset: Number(fields['queueOffset']) };
      };
    }
    const client = await this.grpc(who, runtime);
    return async () => {
      client.metadata = metadataOf(who, this.nowMs);
      const answer = await send(client, message('x'));
      const said = codeOf(answer) === 'OK' ? 'OK' : `${codeOf(answer)} ${answer.status.message}`;
      return { said, offset: Number.NaN };
    };
  }

  async sendOnce(way: Way, who: Credentials, runtime?: Runtime): Promise<string> {
    return (await (await this.connect(way, who, runtime))()).said;
  }

  async grpc(who: Credentials, runtime = this.cluster.plain): Promise<GrpcClient> {
    const client = await GrpcClient.connect(
      runtime,
      { host: 'proxy0', port: 8081 },
      `c${this.#clientCount++}`,
    );
    client.metadata = metadataOf(who, this.nowMs);
    return client;
  }

  async #connectHttp(who: Credentials, runtime: Runtime) {
    const client = await ApiClient.connect(runtime, { host: 'proxy0', port: 8081 });
    return async () => {
      const response = await client.call('send', { headers: signInHeaders(who), body: 'x' });
      const said = response.status === 200 ? 'OK' : `${response.status} ${String(response.body)}`;
      return { said, offset: Number.NaN };
    };
  }
}

export function metadataOf({ accessKey, secretKey, securityToken }: Credentials, nowMs: number) {
  const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '');
  const signature = createHmac('sha1', secretKey).update(time).digest('hex');
  return {
    authorization: `MQv2-HMAC-SHA1 Credential=${accessKey}, Signature=${signature}`,
    'x-mq-date-time': time,
    ...(securityToken && { 'x-mq-session-token': securityToken }),
  };
}
