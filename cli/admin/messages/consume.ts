/**
 * `gantry admin consume`: prints the messages of a topic as they arrive. Without a group it reads
 * the topic and leaves no trace. With a group it consumes as a member, so the other members do not
 * get these messages.
 */
import {
  Admin,
  Consumer,
  Reader,
  type ReceivedMessage,
  type StartFrom,
} from '../../../client/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import type { Timer } from '../../../runtime/mod.ts';
import { CommandError } from '../../command-error.ts';
import { offsetAt } from '../groups/offset-reset.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { RowStream } from '../rows.ts';
import { showTime } from '../times.ts';
import { messageColumns, messageForm } from './message-form.ts';

export interface ConsumeRequest {
  readonly topic: string;
  readonly group?: string | undefined;
  /** `TagA || TagB` */
  readonly tag?: string | undefined;
  readonly from?: StartFrom | undefined;
  /** Ends after this many messages. */
  readonly count?: number | undefined;
  /** Ends when no message has arrived for this long. */
  readonly timeoutMs?: number | undefined;
}

type End = 'enough' | 'quiet' | 'interrupted';

export async function consume(invocation: Invocation, request: ConsumeRequest): Promise<void> {
  const consumption = new Consumption(invocation, request);
  {
    await using _source = await (request.group === undefined
      ? read(invocation, request, consumption)
      : join(invocation, { ...request, group: request.group }, consumption));
    invocation.note(beginning(request));
    invocation.wait(`Waiting for messages of ${request.topic}`);
    await consumption.ended;
  }
  consumption.requireEnough();
}

/** Prints messages and decides when to end. */
class Consumption {
  readonly ended: Promise<void>;
  readonly #invocation: Invocation;
  readonly #request: ConsumeRequest;
  readonly #rows: RowStream<ReturnType<typeof messageForm>>;
  readonly #endNow: () => void;
  /** The errors that were reported since the last message. */
  readonly #troubles = new Set<string>();
  #end: End | undefined;
  #messages = 0;
  #quiet: Timer | undefined;

  constructor(invocation: Invocation, request: ConsumeRequest) {
    const { promise, resolve } = Promise.withResolvers<undefined>();
    this.ended = promise;
    this.#endNow = () => resolve(undefined);
    this.#invocation = invocation;
    this.#request = request;
    this.#rows = new RowStream(invocation, messageColumns);
    const signal = invocation.interruption();
    signal.addEventListener('abort', () => this.#finish('interrupted'), { once: true });
    this.#waitOn();
  }

  get isEnough(): boolean {
    return this.#end === 'enough';
  }

  take(message: ReceivedMessage): void {
    if (this.isEnough) return;
    this.#troubles.clear();
    this.#rows.add(messageForm(message));
    this.#messages++;
    if (this.#messages === this.#request.count) this.#finish('enough');
    else this.#waitOn();
  }

  /** Reports a repeated error once, not at every attempt. */
  tell({ message }: Error): void {
    if (this.#end !== undefined || this.#troubles.has(message)) return;
    this.#troubles.add(message);
    this.#invocation.note(`${message}; trying again`);
  }

  /** Throws if fewer messages arrived than were asked for. */
  requireEnough(): void {
    const { count, timeoutMs = 0 } = this.#request;
    if (count === undefined || this.#end === 'enough') return;
    const came = `${this.#messages} of ${count} messages came`;
    if (this.#end === 'interrupted') throw new CommandError('Interrupted', came);
    const message = `${came}, then none for ${timeoutMs / 1000} s`;
    throw new CommandError('NotReady', message);
  }

  #waitOn(): void {
    const { timeoutMs } = this.#request;
    if (timeoutMs === undefined || this.#end !== undefined) return;
    this.#quiet?.cancel();
    this.#quiet = this.#invocation.runtime.clock.after(timeoutMs, () => this.#finish('quiet'));
  }

  #finish(end: End): void {
    this.#end ??= end;
    this.#quiet?.cancel();
    this.#endNow();
  }
}

function read(
  { runtime, nameServers }: Invocation,
  { topic, tag = '*', from = 'first' }: ConsumeRequest,
  consumption: Consumption,
): Promise<AsyncDisposable> {
  return Reader.start(runtime, {
    nameServers,
    topic,
    expression: tag,
    startFrom: from,
    onMessage: (message) => consumption.take(message),
    onTrouble: (error) => consumption.tell(error),
  });
}

async function join(
  invocation: Invocation,
  request: ConsumeRequest & { readonly group: string },
  consumption: Consumption,
): Promise<AsyncDisposable> {
  const { runtime, nameServers } = invocation;
  const { topic, tag = '*', from = 'first', group, count } = request;
  {
    await using admin = Admin.start(runtime, { nameServers });
    if ((await admin.findRoute(topic)) === undefined) {
      throw new Failure('TopicNotFound', `Cannot consume "${topic}": no broker has the topic`);
    }
  }
  if (request.from !== undefined) await beginAt(invocation, { topic, group, from });
  return Consumer.start(runtime, {
    nameServers,
    group,
    subscriptions: { [topic]: tag },
    startFrom: from,
    concurrency: 1,
    batchMessages: count === undefined ? 32 : Math.min(count, 32),
    onMessage: async (message, signal) => {
      consumption.take(message);
      // Do not return from the last message, so that the messages after it stay for other members.
      if (consumption.isEnough) await aborted(signal);
    },
    onTrouble: (error) => consumption.tell(error),
  });
}

/**
 * Sets where a group begins that has not consumed the topic yet. A group that has other offsets is
 * not moved as a side effect: its other members would get messages again, or miss some.
 */
async function beginAt(
  invocation: Invocation,
  {
    topic,
    group,
    from,
  }: { readonly topic: string; readonly group: string; readonly from: StartFrom },
): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  const { admin, direct } = masters;
  const asked = (await admin.topicStatus(topic)).map(async (queue) => {
    const address = masters.addressOf(queue);
    const place = { group, topic, queueId: queue.queueId };
    const offset = await offsetAt(masters, queue, from);
    return { address, place, offset, before: await direct.findOffset(address, place, {}) };
  });
  const queues = await Promise.all(asked);
  if (queues.some(({ before, offset }) => before !== undefined && before !== offset)) {
    const to = typeof from === 'string' ? from : `"${showTime(from.getTime())}"`;
    const reset = `\`${invocation.gantry} admin group reset ${group} -t ${topic} --to ${to}\``;
    const message = `Group "${group}" is at another place in ${topic}: leave out --from to go on from there, or move the group first with ${reset}`;
    throw new CommandError('Failed', message);
  }
  for (const { address, place, offset, before } of queues) {
    if (before === undefined) await direct.beginAt(address, place, { offset });
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true });
  });
}

/** Describes what the command does and when it ends. */
function beginning({ topic, group, from = 'first', count, timeoutMs }: ConsumeRequest): string {
  const places = { first: 'its first message', last: 'what comes next' } as const;
  const place =
    typeof from === 'string' ? places[from] : `what came since ${showTime(from.getTime())}`;
  const what =
    group === undefined
      ? `Reading ${topic} from ${place}, in no group`
      : `Consuming ${topic} in group ${group}`;
  const ends = [
    ...(count === undefined ? [] : [count === 1 ? '1 message' : `${count} messages`]),
    ...(timeoutMs === undefined ? [] : [`${timeoutMs / 1000} s without one`]),
    'Ctrl-C',
  ];
  return `${what}; ends with ${ends.join(' or ')}`;
}
