/** Credentials for the API server, from any source. */
import type { RequestOptions } from 'node:http';
import type { Clock } from '../../../runtime/mod.ts';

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
