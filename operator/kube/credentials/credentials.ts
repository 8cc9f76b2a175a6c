/** Credentials for the API server, from any source. */
import { Agent as HttpAgent, type RequestOptions } from 'node:http';
import { Agent, type AgentOptions } from 'node:https';
import type { Clock } from '../../../runtime/mod.ts';
import { canonicalHash } from '../objects/canonical-json.ts';

export interface Credentials {
  /** The URL of the API server, without a trailing slash. */
  readonly server: string;
  /** Returns the headers and the HTTP agent for an authenticated request. */
  options(): Promise<RequestOptions>;
  /** Forgets tokens and certificates; the next request reads or asks for new ones. */
  renew(): void;
  close(): void;
}

export interface Identity {
  readonly credentials: Credentials;
  readonly namespace: string;
}

export interface CredentialSources {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly homeFolder: string;
  /** The folder where Kubernetes mounts the service account of a pod. */
  readonly accountFolder?: string;
}

// The HTTP agent that holds the connections to the API server. The agent is replaced when keys or
// certificates change. The old agent finishes its requests and then closes.

/** The TLS options of a request. They cannot change on an open connection. */
const TLS_MEMBERS = ['ca', 'cert', 'key', 'pfx', 'passphrase', 'rejectUnauthorized', 'servername'];

export class ConnectionPool {
  readonly #isPlain: boolean;
  #material = '';
  #agent: Agent | HttpAgent | undefined;

  constructor(server: string) {
    this.#isPlain = server.startsWith('http:');
  }

  agentFor(options: object): Agent | HttpAgent {
    const tls = Object.fromEntries(
      Object.entries(options).filter(([name, value]) => {
        return TLS_MEMBERS.includes(name) && value !== undefined;
      }),
    ) as AgentOptions;
    const material = canonicalHash(tls);
    if (this.#agent !== undefined && material === this.#material) return this.#agent;
    // The number of sockets needs no limit: each watch and each worker uses at most one connection.
    const shared = { keepAlive: true, scheduling: 'lifo' } as const;
    // Like kubectl, trust every listed authority, also one that is not a root.
    const secure = { ...shared, ...tls, allowPartialTrustChain: tls.ca !== undefined };
    this.#agent = this.#isPlain ? new HttpAgent(shared) : new Agent(secure);
    this.#material = material;
    return this.#agent;
  }

  close(): void {
    this.#agent?.destroy();
  }
}
