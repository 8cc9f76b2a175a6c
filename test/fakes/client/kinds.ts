/** Every kind of producer and consumer, each with a topic of its own, behind one way to start them. */
import {
  type ClientOptions,
  Consumer,
  LiteConsumer,
  type OffsetStore,
  type OutgoingMessage,
  PopConsumer,
  Producer,
  Reader,
  type Runtime,
  TransactionProducer,
} from '../../../client/mod.ts';

export interface Use {
  readonly group: string;
  readonly offsets?: OffsetStore;
  /** Called for each message that was sent or received. */
  readonly onWork: () => void;
  readonly onError?: (error: Error) => void;
}

export interface ClientKind {
  readonly role: 'producer' | 'member' | 'reader';
  readonly topic: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly groupAttributes: Readonly<Record<string, string>>;
  readonly messageOf: (body: string) => OutgoingMessage;
  /** A producer then sends a message every two seconds. */
  readonly start: (runtime: Runtime, options: ClientOptions, use: Use) => Promise<AsyncDisposable>;
}

const SEND_MS = 2000;

export const clientKinds = {
  Producer: kindOf('producer', 'sent', async (runtime, options, { onWork }) => {
    const producer = Producer.start(runtime, options);
    const send = () => producer.send({ topic: 'sent', body: 'it' }).then(onWork);
    return sending(runtime, producer, send);
  }),
  TransactionProducer: kindOf('producer', 'decided', async (runtime, options, use) => {
    const topic = 'decided';
    const more = { group: use.group, topics: [topic], checker: () => 'commit' as const };
    const producer = await TransactionProducer.start(runtime, { ...options, ...more });
    const send = () => producer.send({ topic, body: 'it' }, () => 'commit').then(use.onWork);
    return sending(runtime, producer, send);
  }),
  Consumer: kindOf('member', 'pulled', (runtime, options, use) =>
    Consumer.start(runtime, { ...options, ...subscribed('pulled', use) }),
  ),
  ordered: kindOf('member', 'locked', (runtime, options, use) =>
    Consumer.start(runtime, { ...options, ...subscribed('locked', use), ordered: true }),
  ),
  broadcasting: kindOf('member', 'aired', (runtime, options, use) => {
    const more = { assignment: 'all', offsets: use.offsets ?? new Map() } as const;
    return Consumer.start(runtime, { ...options, ...subscribed('aired', use), ...more });
  }),
  PopConsumer: kindOf('member', 'popped', (runtime, options, use) =>
    PopConsumer.start(runtime, { ...options, ...subscribed('popped', use) }),
  ),
  LiteConsumer: {
    ...kindOf('member', 'chats', (runtime, options, use) => {
      const more = { group: use.group, topic: 'chats', liteTopics: ['one'] };
      return LiteConsumer.start(runtime, { ...options, ...handlersOf(use), ...more });
    }),
    attributes: { 'message.type': 'LITE' },
    groupAttributes: { 'lite.bind.topic': 'chats' },
    messageOf: (body) => ({ topic: 'chats', liteTopic: 'one', body }),
  },
  Reader: kindOf('reader', 'read', (runtime, options, use) =>
    Reader.start(runtime, { ...options, ...handlersOf(use), topic: 'read' }),
  ),
} satisfies Record<string, ClientKind>;

export type KindName = keyof typeof clientKinds;
export const KIND_NAMES = Object.keys(clientKinds) as KindName[];

function kindOf(role: ClientKind['role'], topic: string, start: ClientKind['start']): ClientKind {
  const messageOf = (body: string) => ({ topic, body });
  return { role, topic, attributes: {}, groupAttributes: {}, messageOf, start };
}

function handlersOf({ onError, onWork }: Use) {
  return { onMessage: onWork, ...(onError && { onError }) };
}

function subscribed(topic: string, use: Use) {
  const subscriptions = { [topic]: '*' };
  return { ...handlersOf(use), group: use.group, subscriptions, startFrom: 'first' } as const;
}

function sending({ clock }: Runtime, producer: AsyncDisposable, send: () => Promise<void>) {
  const trySend = (): void => void send().catch(() => undefined);
  const timer = clock.every(SEND_MS, trySend);
  trySend();
  return {
    [Symbol.asyncDispose]: () => {
      timer.cancel();
      return producer[Symbol.asyncDispose]();
    },
  };
}
