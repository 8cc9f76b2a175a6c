/** The step for requests that change tables: when they are refused, and what their answers wait for. */
import { Failure, type Handling } from '../../protocol/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';
import type { Step } from './hooks.ts';
import type { Kernel } from './kernel.ts';

/** How long to wait for replicas that have just started. The operator times out after 2 s. */
const JOIN_MS = 1500;
/** A master whose disk is full hands over within this time, if a replica can take over. */
const HAND_OVER_MS = 1500;
const CHECKPOINT_WAIT_MS = 30_000;
const POLL_MS = 10;
const COPIED = 'Nothing was changed: this slave copies that from its master';

type Kind = 'admin' | 'lock' | 'commit';

const kinds: Readonly<Record<Handling['changes'], Kind | undefined>> = {
  nothing: undefined,
  inHandler: undefined,
  pops: undefined,
  offsetByFlag: undefined,
  offset: 'commit',
  lock: 'lock',
  settings: 'admin',
  users: 'admin',
  groupDeletion: 'admin',
  topicDeletion: 'admin',
};

export function safeAnswers(kernel: Kernel): Step {
  const { journal, role } = kernel;
  const { hasElections } = kernel.replication;
  const answerWhenSafe = waitingForReplicas(kernel);
  return ({ changes }, next) => {
    const kind = kinds[changes];
    if (kind === undefined) return next;
    // A slave ignores these requests, because it copies the change from its master. If the slave
    // removed a topic itself, it would never get the topic's messages again. It still reports success,
    // because tools send these requests to all brokers and stop at the first refusal.
    const isOnlyCopied = changes === 'users' || (changes === 'topicDeletion' && !hasElections);
    const removesQueues = changes === 'topicDeletion' || changes === 'groupDeletion';
    return (request) => {
      const hasMaster = !role.isMaster && !role.isStandby;
      if (isOnlyCopied && hasMaster && journal.isOn) return { remark: COPIED };
      const waits = hasElections || (kind === 'admin' && role.isMaster && journal.isOn);
      const change = () => answerWhenSaved(kernel, kind, () => next(request));
      const run = removesQueues ? () => answerWhenRemoved(kernel, change) : change;
      return waits ? answerWhenSafe(kind, run) : run();
    };
  };
}

/** If the journal is off, delays the answer until changed offsets or locks are saved in their files. */
function answerWhenSaved({ metadata }: Kernel, kind: Kind, run: () => unknown): unknown {
  const before = metadata.urgentOffsets;
  const save = (answer: unknown): unknown => {
    if (metadata.urgentOffsets === before) return answer;
    // A failed save fails only admin requests, because consumers must go on while the disk is full.
    const saved = kind === 'admin' ? metadata.saved() : metadata.saved().catch(() => undefined);
    return saved.then(() => answer);
  };
  const answer = run();
  return answer instanceof Promise ? answer.then(save) : save(answer);
}

/** Answers a deletion after a checkpoint. Until then, a crash could undo it if no journal is kept. */
async function answerWhenRemoved({ clock, store }: Kernel, run: () => unknown) {
  const answer = await run();
  if (!(await staysTrue(clock, CHECKPOINT_WAIT_MS, () => store.hasUnsafeRemovals))) return answer;
  throw new Failure('ServiceNotAvailable', 'The deletion is not on disk yet: ask again');
}

function waitingForReplicas(kernel: Kernel) {
  const { admission, clock, journal, locks, role, store } = kernel;
  const lacksReplicas = (): boolean => role.isMaster && admission.whyUnsafe !== undefined;
  const isFull = (): boolean => role.isMaster && !store.isWritable;
  /** When a request first found the disk full, and the value of `role.changes` at that time. */
  let fullSince: { readonly ms: number; readonly changes: number } | undefined;
  // True if the disk stays full and no replica takes over. The broker then answers consumers without
  // waiting for the journal, so that they can go on. The journal gets their changes later.
  const staysFull = (): Promise<boolean> | false => {
    if (!isFull() || fullSince?.changes !== role.changes) fullSince = undefined;
    if (!isFull()) return false;
    fullSince ??= { ms: clock.monotonicMs(), changes: role.changes };
    return staysTrue(clock, fullSince.ms + HAND_OVER_MS - clock.monotonicMs(), isFull);
  };
  return async (kind: Kind, run: () => unknown): Promise<unknown> => {
    if (kind === 'admin' && lacksReplicas()) await staysTrue(clock, JOIN_MS, lacksReplicas);
    const refusal = findRefusal(kernel, kind);
    if (refusal) throw new Failure('ServiceNotAvailable', `Cannot make the change: ${refusal}`);
    const before = role.changes;
    if (!journal.hasUnsafeLocks) locks.noteAllSafe();
    const result = run();
    const isRenewal = kind === 'lock' && (locks.wasRenewal || !journal.hasUnsafeLocks);
    const answer = await result;
    const needsCopy = kind === 'admin' || (!isRenewal && !(await staysFull()));
    if (role.changes !== before) {
      throw new Failure('ServiceNotAvailable', 'The change may be undone: the master has changed');
    }
    if (needsCopy) await journal.safe();
    return answer;
  };
}

async function staysTrue(clock: Clock, forMs: number, isTrue: () => boolean): Promise<boolean> {
  const untilMs = clock.monotonicMs() + forMs;
  while (isTrue() && clock.monotonicMs() < untilMs) await sleep(clock, POLL_MS);
  return isTrue();
}

function findRefusal(kernel: Kernel, kind: Kind): string | undefined {
  const { admission, journal, replication, role, store } = kernel;
  if (role.isStandby) return 'this site is a standby, ask the primary';
  if (kind === 'commit') return undefined;
  if (!role.isMaster) return 'this broker is a slave, ask its master';
  // Refuse even a renewal: a new master may let the lock expire and give it to another consumer.
  if (kind === 'lock' && replication.mayBeDeposed) {
    return 'this broker is cut off from its group';
  }
  // Refuse locks if the log is empty and too few replicas are in sync. This broker may be master only
  // because the controllers lost their data.
  if (kind === 'lock') return store.writtenEnd === 0 ? admission.whyUnsafe : undefined;
  // The journal may use the reserve of the disk, so that an administrator can free a full broker.
  return journal.isOn && !store.hasReserve ? 'the disk is full' : admission.whyUnsafe;
}
