/** What an application needs of a client library. Each kind of client is one row of `clients.ts`. */
import type { ClientOptions, OffsetStore, ProducerOptions } from '../../client/mod.ts';
import type { Credentials } from '../../protocol/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import type { Acknowledged, Place, Refused } from '../history/events.ts';

/** How clients reach a cluster. */
export interface Access {
  readonly runtime: Runtime;
  readonly nameServers: readonly string[];
  /** `host:port`, for gRPC and HTTP. */
  readonly proxies?: readonly string[];
  readonly credentials?: Credentials | undefined;
  /** For our Node client, instead of its defaults. */
  readonly nodeOptions?: Partial<ClientOptions>;
  readonly nodeProducerOptions?: Partial<ProducerOptions>;
}

export interface Outgoing {
  readonly topic: string;
  readonly body: string;
  readonly key?: string | undefined;
  readonly liteTopic?: string | undefined;
  readonly tag?: string | undefined;
  readonly delayMs?: number | undefined;
}

export type Outcome =
  ({ readonly isAcknowledged: true } & Pick<Acknowledged, 'place' | 'isPending'>) | Refusal;

export interface Refusal extends Pick<Refused, 'isRolledBack'> {
  readonly isAcknowledged: false;
  readonly isNotStored: boolean;
  readonly reason: string;
}

export interface ProducingClient {
  /** Never rejects. */
  send(message: Outgoing): Promise<Outcome>;
  close(): Promise<void>;
  /** Only our Node client has this and `startSuccessor`. */
  flush?(): Promise<void>;
  /** Starts another client of the same application. */
  startSuccessor?(): ProducingClient | Promise<ProducingClient>;
}

export interface Membership {
  readonly group: string;
  readonly topic: string;
  readonly from: 'first' | 'last';
  /** By default all. */
  readonly tags?: readonly string[] | undefined;
  readonly isOrdered?: boolean | undefined;
  /** The member says nothing about order, although it could. */
  readonly followsGroup?: boolean | undefined;
  /** An HTTP consumer then pauses so long before each receive, and lets no receive wait. */
  readonly pauseMs?: number | undefined;
  /** For our Node client: how many messages it handles at a time. */
  readonly concurrency?: number | undefined;
  /** For our Node client: so many loops take its messages. By default it has a handler. */
  readonly loops?: number | undefined;
  /** For our Node client: it broadcasts, and keeps its offsets here. */
  readonly offsets?: OffsetStore | undefined;
}

/** What our Node client tells a handler. */
export interface Turn {
  readonly retries: number;
  /** Aborted when the client gives the message up. A handler may then reject. */
  readonly signal: AbortSignal;
}

/** Resolves with whether the message is done. Otherwise it must come again. */
export type Handler = (body: string, place?: Place, turn?: Turn) => Promise<boolean>;

export interface ConsumingClient {
  close(): Promise<void>;
  /** Only our Node client has this and `resume`. */
  pause?(): void;
  resume?(): void;
}

export function expressionOf({ tags }: Membership): string {
  return tags?.join('||') ?? '*';
}

export function refusal(reason: unknown, isNotStored: boolean): Refusal {
  return { isAcknowledged: false, isNotStored, reason: String(reason) };
}
