/** A master lets a replica take its place, without losing a message. */
import { Failure, responseCodes } from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { NetworkError, type Runtime, sleep } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import type { MetadataJournal } from '../journal/journal.ts';
import type { ElectedMasterReplication } from '../replication/elected-master.ts';
import type { BrokerRole } from '../role.ts';
import type { Admission } from '../storing/admission.ts';
import { requireExpected, UNSURE_MS } from './controllers.ts';

/** How long the replicas may take to catch up. */
const CATCH_UP_MS_MAX = 3000;
const POLL_MS = 2;
/** A replica that has just joined tells the controllers within this time that its log is complete. */
const REPORT_MS_MAX = 500;
const ELECT_AGAIN_MS = 25;

export interface HandOverParts {
  readonly runtime: Runtime;
  readonly store: MessageStore;
  readonly replication: ElectedMasterReplication;
  readonly role: Pick<BrokerRole, 'isMaster'>;
  readonly journal: () => Pick<MetadataJournal, 'flush' | 'isFlushed'>;
  /** Holds messages back while the broker hands over. */
  readonly admission: Pick<Admission, 'beginHandOver' | 'endHandOver'>;
  /** Asks the controllers to elect the broker with this id. */
  readonly elect: (brokerId: number) => Promise<void>;
}

interface Attempt {
  readonly successor: number;
  /** A state of the group that is requested from this time on shows the result. */
  knownFromMs: number;
}

/**
 * While a successor may be elected, nothing is acknowledged without its copy, whatever the durability.
 * That can outlast the attempt, because an election whose answer was late may still take effect.
 */
export class HandOver {
  readonly #parts: HandOverParts;
  #attempts: readonly Attempt[] = [];

  constructor(parts: HandOverParts) {
    this.#parts = parts;
  }

  /**
   * Makes a member of the SyncStateSet the master: `wanted`, if it is given. This broker accepts no
   * messages meanwhile. Resolves with the id of the new master, or rejects with a `Failure`.
   */
  async run(wanted?: number): Promise<number> {
    const { admission, role, runtime } = this.#parts;
    const successor = requireSuccessor(this.#parts, wanted);
    const attempt = { successor, knownFromMs: Number.POSITIVE_INFINITY };
    let isUnsure = false;
    this.#keep([...this.#attempts, attempt]);
    admission.beginHandOver();
    try {
      await waitForReplicas(this.#parts);
      await electWithRetries(this.#parts, successor);
      if (role.isMaster) throw new Failure('ElectMasterFailed', 'Cannot hand over: not elected');
      runtime.log.info('Handed over', { successor });
      return successor;
    } catch (error) {
      if (error instanceof Failure) throw error;
      const { message } = requireExpected(error);
      isUnsure = mayTakeEffect(error);
      const reason = isUnsure ? `${message}; the election may still take effect` : message;
      throw new Failure('ElectMasterFailed', `Cannot hand over: ${reason}`, { cause: error });
    } finally {
      if (isUnsure) attempt.knownFromMs = runtime.clock.monotonicMs() + UNSURE_MS;
      else this.#keep(this.#attempts.filter((other) => other !== attempt));
      admission.endHandOver(role.isMaster);
    }
  }

  /** This broker has followed a state of the group that it requested at `askedMs`. */
  settle(askedMs: number): void {
    this.#keep(this.#attempts.filter(({ knownFromMs }) => askedMs < knownFromMs));
  }

  /** This broker was elected again. */
  forget(): void {
    this.#keep([]);
  }

  #keep(attempts: readonly Attempt[]): void {
    if (attempts.length === this.#attempts.length) return;
    this.#attempts = attempts;
    this.#parts.replication.awaitSuccessors(attempts.map(({ successor }) => successor));
  }
}

async function electWithRetries(
  { elect, runtime: { clock } }: HandOverParts,
  id: number,
): Promise<void> {
  const untilMs = clock.monotonicMs() + REPORT_MS_MAX;
  for (;;) {
    try {
      await elect(id);
      return;
    } catch (error) {
      if (!isDeclined(error) || clock.monotonicMs() >= untilMs) throw error;
    }
    await sleep(clock, ELECT_AGAIN_MS);
  }
}

function isDeclined(error: unknown): boolean {
  const { CONTROLLER_ELECT_MASTER_FAILED: failed } = responseCodes;
  return error instanceof RemoteRefusal && error.code === failed;
}

/** False if the request for an election reached no leader, or if the leader decided against it. */
function mayTakeEffect(error: unknown): boolean {
  return error instanceof NetworkError ? error.code !== 'Refused' : !isDeclined(error);
}

function requireSuccessor({ replication, role }: HandOverParts, wanted?: number): number {
  const { ownId, replicas, syncStateSet } = replication;
  // A replica that is behind may be frozen.
  const [successor] = syncStateSet.members
    .filter((id) => id !== ownId && (wanted ?? id) === id)
    .sort((one, other) => replicas.endOf(other) - replicas.endOf(one));
  if (role.isMaster && successor !== undefined) return successor;
  let reason = `in sync are brokers ${syncStateSet.members.join(', ')}`;
  if (!role.isMaster) reason = 'this is a slave';
  else if (wanted === ownId) reason = 'it is the master already';
  throw new Failure('IllegalOperation', `Cannot hand over to ${wanted ?? 'a replica'}: ${reason}`);
}

/** Waits until every member of the SyncStateSet has the whole log of this broker. */
async function waitForReplicas(parts: HandOverParts): Promise<void> {
  const { replication, runtime, store } = parts;
  const journal = parts.journal();
  // A full disk is a reason to hand over, and takes no more records.
  if (!journal.isFlushed && store.isWritable) {
    journal.flush();
    await sleep(runtime.clock, POLL_MS);
  }
  const untilMs = runtime.clock.monotonicMs() + CATCH_UP_MS_MAX;
  while (runtime.clock.monotonicMs() < untilMs) {
    if (replication.heldByAll(replication.syncStateSet.members) >= store.writtenEnd) return;
    await sleep(runtime.clock, POLL_MS);
  }
  const reason = `the replicas lacked messages after ${CATCH_UP_MS_MAX} ms`;
  throw new Failure('ElectMasterFailed', `Cannot hand over: ${reason}`);
}
