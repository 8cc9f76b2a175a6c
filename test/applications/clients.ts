/** The kinds of clients, one row each. */
import type { Access, ConsumingClient, Handler, Membership, ProducingClient } from './client.ts';
import { startGrpcConsumer, startGrpcProducer } from './grpc-clients.ts';
import { startHttpConsumer, startHttpProducer } from './http-clients.ts';
import { JavaConsumer } from './java-consumer.ts';
import { JavaProducer } from './java-producer.ts';
import {
  startNodeConsumer,
  startNodeProducer,
  startPopConsumer,
  startTransactionProducer,
} from './node-clients.ts';

export type TopicType = 'NORMAL' | 'FIFO' | 'DELAY' | 'TRANSACTION';

export interface ProducerKind {
  readonly types: readonly TopicType[];
  /** In which topics a send is stored once. Java's client may repeat it on another broker group. */
  readonly isOnceIn: 'all' | 'none';
  readonly start: (access: Access, topic: string) => ProducingClient | Promise<ProducingClient>;
}

export interface ConsumerKind {
  /** Otherwise a new group begins at the end. */
  readonly choosesStart: boolean;
  /** Who must ask for order: the member, or an administrator in the group's settings. */
  readonly orderedBy: 'member' | 'group' | 'nobody';
  readonly start: (access: Access, it: Membership, handle: Handler) => Promise<ConsumingClient>;
}

const ORDINARY = ['NORMAL', 'FIFO', 'DELAY'] as const;

export const producerKinds = {
  node: { types: ORDINARY, isOnceIn: 'all', start: (access) => startNodeProducer(access) },
  'node-idempotent': {
    types: ['NORMAL', 'DELAY'],
    isOnceIn: 'all',
    start: (access) => startNodeProducer(access, { idempotent: true }),
  },
  'node-by-queue': {
    types: ['FIFO'],
    isOnceIn: 'all',
    start: (access) => startNodeProducer(access, { choosesQueues: true }),
  },
  'node-transactions': { types: ['TRANSACTION'], isOnceIn: 'all', start: startTransactionProducer },
  grpc: { types: ORDINARY, isOnceIn: 'all', start: startGrpcProducer },
  http: { types: ORDINARY, isOnceIn: 'all', start: startHttpProducer },
  java: { types: ['NORMAL', 'DELAY'], isOnceIn: 'none', start: (it) => new JavaProducer(it) },
} as const satisfies Record<string, ProducerKind>;

export const consumerKinds = {
  node: { choosesStart: true, orderedBy: 'member', start: startNodeConsumer },
  'node-pop': { choosesStart: true, orderedBy: 'member', start: startPopConsumer },
  grpc: { choosesStart: false, orderedBy: 'group', start: startGrpcConsumer },
  http: { choosesStart: false, orderedBy: 'group', start: startHttpConsumer },
  java: { choosesStart: true, orderedBy: 'nobody', start: (...all) => JavaConsumer.start(...all) },
} as const satisfies Record<string, ConsumerKind>;

export type ProducerName = keyof typeof producerKinds;
export type ConsumerName = keyof typeof consumerKinds;
