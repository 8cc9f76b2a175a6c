/** Our client for Node, with default options. */
import {
  Consumer,
  LiteConsumer,
  type MessageHandler,
  type MessageQueue,
  type OutgoingMessage,
  PopConsumer,
  Producer,
  type ProducerOptions,
  type ReceivedMessage,
  type SendResult,
  TransactionProducer,
  UnconfirmedSend,
} from '../../client/mod.ts';
import {
  type Access,
  type ConsumingClient,
  expressionOf,
  type Handler,
  type Membership,
  type Outcome,
  type Outgoing,
  type ProducingClient,
  refusal,
} from './client.ts';

export interface NodeProducerOptions extends Partial<ProducerOptions> {
  /** The application asks `queueFor` for the queue of each key. */
  readonly choosesQueues?: boolean;
}

export function startNodeProducer(access: Access, own: NodeProducerOptions = {}): ProducingClient {
  const { choosesQueues, ...options } = own;
  const producer = Producer.start(access.runtime, { ...producerOptionsOf(access), ...options });
  /** For the client, a send has not started while the application asks for its queue. */
  const lookups = new Set<Promise<unknown>>();
  const lookUp = (topic: string, key: string): Promise<MessageQueue> => {
    const lookup: Promise<MessageQueue> = producer
      .queueFor(topic, key)
      .finally(() => lookups.delete(lookup));
    lookups.add(lookup);
    return lookup;
  };
  const send = async (message: Outgoing): Promise<Outcome> => {
    const { key, liteTopic, topic } = message;
    const queue = choosesQueues && key ? await lookUp(topic, key) : undefined;
    const result = await producer.send({ ...messageOf(message), liteTopic }, { queue });
    return { isAcknowledged: true, place: message.delayMs ? undefined : placeOf(result) };
  };
  const afterLookups = (call: () => Promise<void>): Promise<void> =>
    lookups.size === 0 ? call() : Promise.allSettled(lookups).then(call);
  return {
    send: (message) => send(message).catch(refusalOf),
    flush: () => afterLookups(() => producer.flush()),
    close: () => afterLookups(() => producer.close()),
    startSuccessor: () => startNodeProducer(access, own),
  };
}

/** It rolls back one transaction in four, and leaves the outcome of another to the checker. */
export function startTransactionProducer(access: Access, topic: string): Promise<ProducingClient> {
  const { random } = access.runtime;
  const group = `transactions-${random.below(2 ** 30)}`;
  /** The first decision holds. A successor may be asked before the local transaction has begun. */
  const decisions = new Map<string, 'commit' | 'rollback'>();
  const start = async (): Promise<ProducingClient> => {
    const producer = await TransactionProducer.start(access.runtime, {
      ...producerOptionsOf(access),
      group,
      topics: [topic],
      checker: ({ body }) => decisions.getOrInsert(body.toString(), 'rollback'),
    });
    const send = async (message: Outgoing): Promise<Outcome> => {
      const { error, isConfirmed } = await producer.send(messageOf(message), () => {
        const wish = random.below(4) === 0 ? 'rollback' : 'commit';
        const decision = decisions.getOrInsert(message.body, wish);
        return random.below(4) === 0 ? 'unknown' : decision;
      });
      return decisions.get(message.body) === 'commit'
        ? { isAcknowledged: true, isPending: !isConfirmed }
        : { ...refusal(error ?? 'rolled back', true), isRolledBack: true };
    };
    return {
      // Without a local transaction, the checker rolls the message back.
      send: (message) => send(message).catch((error: unknown) => refusal(error, true)),
      flush: () => producer.flush(),
      close: () => producer.close(),
      startSuccessor: start,
    };
  };
  return start();
}

export function startNodeConsumer(
  access: Access,
  membership: Membership,
  handle: Handler,
): Promise<ConsumingClient> {
  const { offsets } = membership;
  return consume(membership, handle, (onMessage) =>
    Consumer.start(access.runtime, {
      ...consumerOptionsOf(access, membership),
      ...(offsets && { assignment: 'all', offsets }),
      onMessage,
    }),
  );
}

export function startPopConsumer(
  access: Access,
  membership: Membership,
  handle: Handler,
): Promise<ConsumingClient> {
  // A message that was given back comes with its offset in the retry queue, which it does not name.
  const withoutPlace: Handler = (body, _, turn) => handle(body, undefined, turn);
  return consume(membership, withoutPlace, (onMessage) =>
    PopConsumer.start(access.runtime, { ...consumerOptionsOf(access, membership), onMessage }),
  );
}

export function startLiteConsumer(
  access: Access,
  membership: Membership,
  handle: Handler,
  liteTopics: readonly string[],
): Promise<ConsumingClient> {
  const { group, topic } = membership;
  const onMessage = async ({ body }: ReceivedMessage): Promise<void> => {
    if (!(await handle(body.toString()))) throw new Error('The handler fails');
  };
  const options = { ...optionsOf(access), group, topic, liteTopics, onMessage };
  return LiteConsumer.start(access.runtime, options);
}

function optionsOf({ nameServers, credentials, nodeOptions }: Access) {
  return { nameServers, ...(credentials && { credentials }), ...nodeOptions };
}

function producerOptionsOf(access: Access) {
  return { ...optionsOf(access), ...access.nodeProducerOptions };
}

function consumerOptionsOf(access: Access, membership: Membership) {
  const { concurrency } = membership;
  return {
    ...optionsOf(access),
    group: membership.group,
    subscriptions: { [membership.topic]: expressionOf(membership) },
    startFrom: membership.from,
    ...(concurrency !== undefined && { concurrency }),
    ...(membership.followsGroup !== true && { ordered: membership.isOrdered ?? false }),
  };
}

/** `start` gets no handler if loops take the messages. */
async function consume(
  { loops }: Membership,
  handle: Handler,
  start: (onMessage: MessageHandler | undefined) => Promise<Consumer | PopConsumer>,
): Promise<ConsumingClient> {
  const onMessage: MessageHandler = async (message, signal) => {
    const { brokerName: brokerGroup, queueId, queueOffset: offset } = message;
    const { reconsumeTimes: retries, storeTimestamp: storedMs } = message;
    const place = retries === 0 ? { brokerGroup, queueId, offset, storedMs } : undefined;
    const isDone = await handle(message.body.toString(), place, { retries, signal });
    if (!isDone) throw new Error('The handler fails');
  };
  if (loops === undefined) return start(onMessage);
  const consumer = await start(undefined);
  const end = new AbortController();
  const running = Array.from({ length: loops }, () => loop(consumer, onMessage, end.signal));
  return {
    pause: () => consumer.pause(),
    resume: () => consumer.resume(),
    async close() {
      end.abort(new Error('The application ends'));
      await Promise.all([consumer.close(), ...running]);
    },
  };
}

/** A loop gets no signal from the client, so it obeys that of its application. */
async function loop(
  consumer: Consumer | PopConsumer,
  onMessage: MessageHandler,
  signal: AbortSignal,
): Promise<void> {
  for await (const message of consumer) {
    try {
      await onMessage(message, signal);
    } catch (error) {
      if (error === signal.reason) return;
      consumer.retry(message, error);
    }
  }
}

function messageOf({ topic, body, key, tag, delayMs }: Outgoing): OutgoingMessage {
  return { topic, body, messageGroup: key, delayMs, ...(tag && { tags: tag }) };
}

function placeOf({ queue, queueOffset }: SendResult) {
  return { brokerGroup: queue.brokerName, queueId: queue.queueId, offset: queueOffset };
}

function refusalOf(error: unknown): Outcome {
  return refusal(error, !(error instanceof UnconfirmedSend));
}
