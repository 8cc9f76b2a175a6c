/**
 * Decides when a second thread verifies signatures (ADR 56). The thread increases the total CPU time.
 * It helps only if the event loop is the bottleneck and has a core of its own. Both are assumed while
 * the event loop is on the CPU most of the time. A failed thread is not started again.
 */
import { JOBS_PER_WAKE_UP, SignatureJobs } from '../../../protocol/mod.ts';
import type { Runtime, SecondThread, Timer } from '../../../runtime/mod.ts';
import { WaitingInput } from './waiting-input.ts';

const PERIOD_MS = 100;
/** Below this rate of signed requests, a period says nothing about whether the thread is useful. */
const REQUESTS_PER_MS_MIN = 4;
/**
 * The thread is used after `BEGIN.periods` periods in a row with a CPU share above `BEGIN.share`. Its
 * use ends after `END.periods` periods below `END.share`.
 */
const BEGIN = { share: 0.8, periods: 8 };
const END = { share: 0.65, periods: 3 };
/** The thread and its memory are released after this long without use. */
const UNUSED_MS = 60_000;

type Parts = Pick<Runtime, 'clock' | 'log'>;

interface Running {
  readonly input: WaitingInput;
  readonly thread: { stop(): void };
  readonly timer: Timer;
}

export class SignatureThread {
  /** Where input goes while the thread is in use. */
  input: WaitingInput | undefined;
  /** Number of signed requests in this turn. The server increases it. */
  turnRequests = 0;
  readonly #parts: Parts;
  #secondThread: SecondThread | undefined;
  #running: Running | undefined;
  #wasUsed = false;
  #periodStartMs = Number.NEGATIVE_INFINITY;
  #periodStartCpuMs = 0;
  #periodRequests = 0;
  /** Number of consecutive periods that suggest starting or stopping the thread. */
  #periods = 0;

  constructor(runtime: Parts & Pick<Runtime, 'secondThread'>) {
    this.#parts = runtime;
    this.#secondThread = runtime.secondThread;
  }

  endInput(): void {
    this.input?.serveAll();
    const requests = this.turnRequests - JOBS_PER_WAKE_UP;
    this.turnRequests = 0;
    if (requests <= 0 || this.#secondThread === undefined) return;
    this.#periodRequests += requests;
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs - this.#periodStartMs >= PERIOD_MS) this.#endPeriod(this.#secondThread, nowMs);
  }

  /** Closes the thread for good. Waiting input is still served at the end of its turn. */
  close(): void {
    this.#secondThread = undefined;
    this.#running?.timer.cancel();
    this.#running?.thread.stop();
  }

  #endPeriod(secondThread: SecondThread, nowMs: number): void {
    const ms = nowMs - this.#periodStartMs;
    const cpuMs = secondThread.loopCpuMs();
    const share = (cpuMs - this.#periodStartCpuMs) / ms;
    const isLoaded = this.#periodRequests >= REQUESTS_PER_MS_MIN * ms;
    this.#periodStartMs = nowMs;
    this.#periodStartCpuMs = cpuMs;
    this.#periodRequests = 0;
    const isUsed = this.input !== undefined;
    const callsForChange = isLoaded && (isUsed ? share < END.share : share > BEGIN.share);
    this.#periods = callsForChange ? this.#periods + 1 : 0;
    if (this.#periods === (isUsed ? END : BEGIN).periods) {
      this.#periods = 0;
      this.input = isUsed ? undefined : (this.#running ??= this.#start(secondThread)).input;
    }
    this.#wasUsed ||= isLoaded && this.input !== undefined;
  }

  #start(secondThread: SecondThread): Running {
    const { clock, log } = this.#parts;
    const jobs = new SignatureJobs();
    log.info('Starts a thread that verifies signatures');
    const thread = secondThread.start(jobs.memory, (error) => {
      log.warn('Goes on without the thread that verifies signatures', { error });
      this.#secondThread = undefined;
      this.#stop();
    });
    const timer = clock.every(UNUSED_MS, () => {
      if (!this.#wasUsed) this.#stop();
      this.#wasUsed = false;
    });
    return { input: new WaitingInput(jobs), thread, timer };
  }

  #stop(): void {
    this.input?.serveAll();
    this.#running?.timer.cancel();
    this.#running?.thread.stop();
    this.#running = this.input = undefined;
  }
}
