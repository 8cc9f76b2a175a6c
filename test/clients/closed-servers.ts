/** A name server, a broker and a proxy that have a certificate and check users and rules. */
import { writeFileSync } from 'node:fs';
import { vi } from 'vitest';
import { Admin, DirectAdmin } from '../../client/mod.ts';
import { type UserInfo } from '../../protocol/bodies/mod.ts';
import { makeCertificate } from '../../runtime/mod.ts';
import { runBroker, startNameServer, startProxy } from '../processes/gantry.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';

export const ADMIN = { accessKey: 'admin', secretKey: 'admin-password' };
export const PASSWORD = 'right-password';
/** A topic for which nobody has a rule. */
export const FOREIGN_TOPIC = 'foreign';

export class ClosedServers implements AsyncDisposable {
  readonly nameServer: string;
  readonly broker: string;
  readonly grpcProxy: string;
  readonly remotingProxy: string;
  readonly #open = new AsyncDisposableStack();
  readonly folder = this.#open.use(new Scratch()).path;
  readonly authorityFile = `${this.folder}/ca.pem`;
  readonly #servers: Running[] = [];
  readonly #net: string;
  readonly authority = makeCertificate({
    commonName: 'authority',
    nowMs: Date.now(),
    validDays: 2,
  });

  /** `net` is the first three parts of an IPv4 address. */
  constructor(net: string) {
    this.#net = net;
    this.nameServer = `${net}.1:9876`;
    this.broker = `${net}.2:10911`;
    this.grpcProxy = `${net}.3:8081`;
    this.remotingProxy = `${net}.3:8080`;
  }

  /** The lines of the audit logs about refused requests. */
  get refusals(): string[] {
    const lines = this.#servers.flatMap(({ output }) => output.split('\n'));
    return lines.filter((line) => line.includes('Refused a request'));
  }

  /** `more` are options of the broker and the proxy. */
  async start(
    mode: 'enforcing' | 'permissive',
    more: Readonly<Record<string, string | boolean>> = {},
  ): Promise<void> {
    const { folder, nameServer } = this;
    const options = {
      authenticationEnabled: true,
      authorizationEnabled: true,
      initAuthenticationUser: JSON.stringify({ username: 'admin', password: ADMIN.secretKey }),
      innerClientAuthenticationCredentials: '{"accessKey":"servers","secretKey":"of-servers"}',
      ...this.#writeCertificates(),
      'tls.server.mode': mode,
      useTLS: true,
      'tls.client.authServer': true,
      'tls.client.trustCertPath': this.authorityFile,
    };
    const keep = (server: Running) => this.#servers.push(this.#open.use(server));
    keep(await startNameServer(nameServer, `${folder}/names`, options));
    // A message that is handed back comes again after a second.
    const ofBroker = { ...options, ...more, messageDelayLevel: '1s 1s 1s 1s' };
    const place = { address: this.broker, folder: `${folder}/broker`, nameServer };
    keep(runBroker({ ...place, options: ofBroker }));
    await using admin = this.#admin();
    const create = () => admin.putTopic({ topic: FOREIGN_TOPIC, broker: this.broker });
    await vi.waitFor(create, { timeout: 60_000, interval: 200 });
    const ofProxy = {
      address: this.grpcProxy,
      folder: `${folder}/proxy`,
      options: { ...options, ...more },
    };
    keep(await startProxy({ ...ofProxy, nameServers: nameServer }));
  }

  /**
   * Creates a topic and a Normal user with this name. The user has just the rules that
   * docs/guides/security.md names for sending, and for consuming in a group of that name.
   */
  async addApplication(name: string, settings: UserInfo = { password: PASSWORD }): Promise<void> {
    await using admin = this.#admin();
    await admin.putTopic({
      topic: name,
      broker: this.broker,
      attributes: { 'message.type': 'NORMAL' },
    });
    // Consumers would find a new retry topic only after half a minute.
    await admin.putTopic({ topic: `%RETRY%${name}`, broker: this.broker });
    const limits = { connectTimeoutMs: 30_000, callTimeoutMs: 30_000, connectionsMax: 1 };
    await using users = DirectAdmin.start({ ...limits, ...this.#security() });
    await users.createUser(this.broker, name, settings);
    const entries = [
      { resource: `Topic:${name}`, actions: ['Pub', 'Sub'], decision: 'Allow' },
      { resource: `Group:${name}`, actions: ['Sub'], decision: 'Allow' },
    ];
    await users.putRules(this.broker, name, [{ entries }]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#open.disposeAsync();
  }

  #admin(): Admin {
    return Admin.start({ nameServers: this.nameServer, ...this.#security() });
  }

  #security() {
    return { credentials: ADMIN, tls: { trusted: this.authority.cert } };
  }

  #writeCertificates(): Record<string, string> {
    const validity = { nowMs: Date.now(), validDays: 2 };
    const issuer = this.authority;
    const names = [1, 2, 3].map((host) => `${this.#net}.${host}`);
    const { cert, key } = makeCertificate({ commonName: 'servers', names, issuer, ...validity });
    const [certPath, keyPath] = [`${this.folder}/server.pem`, `${this.folder}/server.key`];
    writeFileSync(this.authorityFile, issuer.cert);
    writeFileSync(certPath, cert);
    writeFileSync(keyPath, key);
    return { 'tls.server.certPath': certPath, 'tls.server.keyPath': keyPath };
  }
}
