/**
 * The consumers of `canary-model.ts`: one that pulls like RocketMQ's push consumer, and one that pops.
 * Both name themselves in each request, as a proxy names its clients.
 */
import { CLIENT_ID, decodeRecords, PULL_FLAG, responseCodes } from '../../../../protocol/mod.ts';
import { PopClient } from '../../clients/pop-client.ts';
import { type GroupClient, pullOf } from '../group-client.ts';

const { FLOW_CONTROL, POLLING_TIMEOUT, PULL_NOT_FOUND, PULL_OFFSET_MOVED, SUCCESS } = responseCodes;
/** Shorter than the time that a client waits for an answer. */
const POLL_MS = 300;
const INVISIBLE_MS = 1500;

export interface Release {
  readonly topic: string;
  readonly group: string;
  readonly isOrdered: boolean;
}

/** What one process of a consumer tells its model. */
export interface Process {
  readonly clientId: string;
  /** A killed process consumes and commits nothing more. */
  readonly isKilled: boolean;
  /** A broker has answered a request for messages. */
  onAnswer(askedMs: number, broker: string, names: readonly string[]): void;
  onConsumed(name: string): void;
}

/** One round of work. It may reject with a `NetworkError`. */
export type Step = () => Promise<void>;

export function pulling(client: GroupClient, { group, topic }: Release, process: Process): Step {
  const { clock, random } = client.runtime;
  const place = { consumerGroup: group, topic, queueId: 0, [CLIENT_ID]: process.clientId };
  let held: { readonly offset: number; readonly name: string }[] = [];
  /** Undefined until the broker has told the offset of the group. */
  let next: number | undefined;
  let committed = 0;

  const isRestarting = (): boolean => next === undefined;

  const pull = async (offset: number): Promise<void> => {
    const [askedMs, { broker }] = [clock.monotonicMs(), client];
    const commits = committed > 0 ? PULL_FLAG.commitOffset : 0;
    const answer = await client.ask('PULL_MESSAGE', {
      ...pullOf(topic, offset),
      ...place,
      sysFlag: PULL_FLAG.subscription | PULL_FLAG.suspend | commits,
      maxMsgNums: 1 + random.below(16),
      commitOffset: committed,
      suspendTimeoutMillis: held.length > 0 ? 1 : POLL_MS,
    });
    if (answer?.fields['nextBeginOffset'] === undefined) {
      return answer?.code === FLOW_CONTROL ? undefined : client.changeBroker();
    }
    const got = Array.from(decodeRecords(answer.body), ({ body, queueOffset }) => ({
      offset: queueOffset,
      name: String(body),
    }));
    process.onAnswer(
      askedMs,
      broker,
      got.map(({ name }) => name),
    );
    held.push(...got);
    next = Number(answer.fields['nextBeginOffset']);
    if (held.length === 0) committed = Math.max(committed, next);
    if (answer.code === PULL_OFFSET_MOVED) [held, next] = [[], undefined];
    // A slave or a former master may have nothing new for ever.
    if (answer.code === PULL_NOT_FOUND && random.below(5) === 0) {
      await client.send('probes', 'idle');
    }
  };

  return async () => {
    if (next === undefined) {
      const answer = await client.attempt('QUERY_CONSUMER_OFFSET', place);
      if (answer === undefined) return;
      next = committed = Number(answer.fields['offset']);
    }
    await pull(next);
    if (process.isKilled) return;
    const count = random.below(3) === 0 ? random.below(held.length + 1) : held.length;
    for (const { name, offset } of held.splice(0, count)) {
      process.onConsumed(name);
      committed = Math.max(committed, held[0]?.offset ?? offset + 1);
    }
    if (random.below(8) > 0 || isRestarting()) return;
    await client.ask('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: committed });
  };
}

export function popping(client: GroupClient, release: Release, process: Process): Step {
  const { clock, random } = client.runtime;
  let isServed = false;
  const popClient = new PopClient(
    async (request) => {
      const fields = { ...request.fields, [CLIENT_ID]: process.clientId };
      const answer = await client.callMaster({ ...request, fields });
      isServed = answer.code === SUCCESS || answer.code === POLLING_TIMEOUT;
      return answer;
    },
    {
      topic: release.topic,
      consumerGroup: release.group,
      order: release.isOrdered,
      invisibleTime: INVISIBLE_MS,
      pollTime: POLL_MS,
    },
  );
  return async () => {
    const [askedMs, { broker }] = [clock.monotonicMs(), client];
    const messages = await popClient.pop({ maxMsgNums: 1 + random.below(16) });
    if (isServed) {
      process.onAnswer(
        askedMs,
        broker,
        messages.map(({ text }) => text),
      );
    }
    const count = random.below(10) === 0 ? random.below(messages.length + 1) : messages.length;
    const done = process.isKilled ? [] : messages.slice(0, count);
    for (const { text } of done) process.onConsumed(text);
    if (done.length > 0) await popClient.ackAll(done);
  };
}
