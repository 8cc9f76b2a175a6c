/** An application that is a member of a consumer group, and writes what it gets. */
import { sleep } from '../../runtime/mod.ts';
import type { Write } from '../history/events.ts';
import type { Access, ConsumingClient, Handler, Membership, Turn } from './client.ts';
import { type ConsumerKind, type ConsumerName, consumerKinds } from './clients.ts';

export interface ReceivingPlan extends Membership {
  readonly kind: ConsumerName;
  /** Unique in the history. */
  readonly member: string;
  readonly withinMs?: number | undefined;
  readonly recentMs?: number | undefined;
  /** Its handler is sometimes slow, and sometimes fails at a message that this member has not seen. */
  readonly isMoody?: boolean | undefined;
  /** For each entry that appears here, a handler hangs for so many milliseconds, and then fails. */
  readonly hangsMs?: number[] | undefined;
  /** How long the next handler works. With this, the history also has the begin of each handler. */
  readonly workMs?: (() => number) | undefined;
  /** A handler that still works throws when its signal is aborted. */
  readonly obeysSignal?: boolean | undefined;
  /** The handler fails at these messages, however often they come. */
  readonly refuses?: ((id: string) => boolean) | undefined;
}

/** Seldom enough to work off a backlog. */
const SLOW = { oneIn: 25, msMax: 3000, betweenMs: 10_000 };
const FAILS_ONE_IN = 25;
/** A failure holds up an ordered key or queue, which needs time to catch up. */
const BETWEEN_ORDERED_FAILURES_MS = 40_000;

/**
 * Resolves when the member has started. Closing it writes that it has left, so a run that wants its
 * messages judged takes its history before that.
 */
export async function startReceiving(
  access: Access,
  plan: ReceivingPlan,
  write: Write,
  start: ConsumerKind['start'] = consumerKinds[plan.kind].start,
): Promise<ConsumingClient> {
  const { clock, random } = access.runtime;
  const { group, member, topic, from, tags, isOrdered, withinMs, recentMs, isMoody } = plan;
  const failed = new Set<string>();
  let mayFailFromMs = 0;
  let maySleepFromMs = 0;
  const fails = (id: string): boolean => {
    if (!isMoody || failed.has(id) || clock.wallMs() < mayFailFromMs) return false;
    if (random.below(FAILS_ONE_IN) > 0) return false;
    failed.add(id);
    if (isOrdered) mayFailFromMs = clock.wallMs() + BETWEEN_ORDERED_FAILURES_MS;
    return true;
  };
  const drawSlowMs = (): number => {
    if (!isMoody || clock.wallMs() < maySleepFromMs || random.below(SLOW.oneIn) > 0) return 0;
    maySleepFromMs = clock.wallMs() + SLOW.betweenMs;
    return random.below(SLOW.msMax);
  };
  /** Returns for how long the handler works. */
  const begin = (id: string, turn: Turn | undefined): number => {
    if (plan.workMs === undefined || turn === undefined) return drawSlowMs();
    write({ type: 'began', id, group, member, retries: turn.retries });
    return drawSlowMs() + plan.workMs();
  };
  const handle: Handler = async (body, place, turn) => {
    const [id = ''] = body.split(' ', 1);
    const signal = plan.obeysSignal ? turn?.signal : undefined;
    const workMs = begin(id, turn);
    if (workMs > 0) await sleep(clock, workMs, signal);
    const hangMs = plan.hangsMs?.shift();
    const hasFailed = hangMs !== undefined || plan.refuses?.(id) === true || fails(id);
    write({ type: 'delivered', id, group, member, place, ...(hasFailed && { hasFailed }) });
    if (hangMs !== undefined) await sleep(clock, hangMs, signal);
    return !hasFailed;
  };
  const askedMs = clock.wallMs();
  const client = await start(access, plan, handle);
  const promised = { tags, isOrdered, withinMs, recentMs };
  write({ type: 'subscribed', group, member, topic, from, askedMs, ...promised });
  return {
    ...(client.pause && { pause: () => client.pause?.(), resume: () => client.resume?.() }),
    async close() {
      await client.close();
      write({ type: 'left', member });
    },
  };
}
