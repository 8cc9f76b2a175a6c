/** A server's connection to one client, as handlers see it. */

import {
  type Command,
  decodeCommand,
  type HeaderScan,
  isResponse,
  MalformedFrame,
  responseCodes,
  type SigningKey,
} from '../../protocol/mod.ts';
import {
  type Connection,
  FatalError,
  type InputSource,
  InputWait,
  type ListenAddress,
  type Overload,
  type TlsPeer,
} from '../../runtime/mod.ts';
import { answer } from './answer.ts';
import { type Outgoing } from './command-to-send.ts';
import { ClientRequests } from './gathering.ts';
import { BudgetedChannel, type BudgetedParts } from './limits/budgeted-channel.ts';
import { isAwaitedSend, refuseLateSend } from './limits/late-sends.ts';
import type { SignatureThread } from './signatures/signature-thread.ts';
import type { Turn } from './turn.ts';

/** While memory is short, reading stops when this many bytes of output are unsent. */
const TIGHT_OUTPUT_BYTES = 65_536;

/** Estimated time to accept and close a connection, including its garbage collection. */
const OPENING_MS = { plain: 1, tls: 3 };

export interface ConnectionOwner {
  onFrame(connection: ServerConnection, buffer: Buffer, start: number, end: number): void;
  onMalformed(connection: ServerConnection, reason: string): void;
  refusalFor(work: string, error: unknown): Outgoing;
  onEvicted(connection: ServerConnection, bytesMax: number): void;
  onEnd(connection: ServerConnection): void;
}

export interface ServerConnectionParts extends BudgetedParts {
  readonly listener: ListenerOptions;
  readonly signatures?: SignatureThread;
  readonly overload?: Overload | undefined;
}

export interface ListenerOptions {
  readonly address: ListenAddress;
  /** The only codes that the listener serves; others get "not supported". If absent, it serves all. */
  readonly codes?: ReadonlySet<number>;
}

export class ServerConnection extends BudgetedChannel implements InputSource {
  isAdmitted = false;
  /** Number of this client's requests that were not finished in the turn in which they arrived. */
  openRequests = 0;
  waitingBodyBytes = 0;
  /** The user of the current request. The access check sets it; it may be empty. */
  userName = '';
  /**
   * The key that signed the last request that passed the fast access check. For a tenant, a large
   * request also sets this key.
   */
  signingKey: SigningKey | undefined;
  tls: TlsPeer | undefined;
  /** Whether the peer was admitted as a replica, which gets the whole log. */
  isReplica = false;
  isProxied = false;
  /** Whether the client was told to continue on a new connection. */
  wasSentAway = false;
  readonly recentRequests: ClientRequests = new ClientRequests();

  #protectedRequests = 0;
  #isHeld = false;
  #hasRefused = false;
  #isOutputHeld = false;
  readonly #owner: ConnectionOwner;
  readonly #signatures: SignatureThread | undefined;
  readonly #wait: InputWait | undefined;
  readonly listener: ListenerOptions;

  constructor(
    connection: Connection,
    turn: Turn,
    owner: ConnectionOwner,
    parts: ServerConnectionParts,
  ) {
    super(connection, turn, parts);
    this.#owner = owner;
    this.listener = parts.listener;
    this.#signatures = parts.signatures;
    this.#wait = parts.overload && new InputWait(parts.overload, this);
  }

  get hasTls(): boolean {
    return this.tls !== undefined;
  }

  get isInLine(): boolean {
    return this.turn.isInLine(this);
  }

  releaseAnswers(): void {
    this.turn.mark(this);
  }

  /** Answers the request and returns true, if it is a send that has waited too long. */
  refuseIfLate(scan: HeaderScan): boolean {
    this.#hasRefused = isAwaitedSend(scan) && this.#wait?.refuses() === true;
    if (this.#hasRefused) refuseLateSend(scan, this);
    return this.#hasRefused;
  }

  get missingBytes(): number {
    return this.cutter.missingBytes;
  }

  get mustStayOpen(): boolean {
    return this.#protectedRequests > 0;
  }

  /**
   * Keeps the connection open until `work` is done. A request that closes its own listener needs this.
   */
  async keepOpenFor<T>(work: Promise<T>): Promise<T> {
    this.#protectedRequests++;
    try {
      return await work;
    } finally {
      this.#protectedRequests--;
    }
  }

  /** Serves no further request until `end` has resolved. Answers are still sent. */
  async holdInputUntil(end: Promise<void>): Promise<void> {
    this.#isHeld = true;
    this.cutter.holdBack();
    this.pause();
    await end;
    this.#isHeld = false;
    this.turn.readOn(this);
  }

  /** Serves the current `frame` again when `end` has settled, before all later frames. */
  repeatAfter(end: Promise<void>, frame: Buffer): void {
    void this.holdInputUntil(
      end.catch((error: unknown) => {
        this.onBug(error);
        this.destroy();
      }),
    );
    this.cutter.push(frame, () => false);
  }

  /** Like `repeatAfter`, but the frame is served again after the other work of its tenant. */
  repeatInShare(frame: Buffer): void {
    this.cutter.holdBack();
    this.pause();
    this.cutter.push(frame, () => false);
    this.account?.shares.wait(this.account, this);
  }

  override flush(): void {
    if (!this.#isOutputHeld && this.#wait?.holdsAnswers !== true) super.flush();
  }

  override readOn(): void {
    if (!this.#isHeld) super.readOn();
  }

  /** Continues a request that has waited for the disk. The work uses its tenant's share of time. */
  runInShare(rest: () => void): void {
    if (this.account === undefined) rest();
    else this.account.shares.run(this.account, rest);
  }

  serves(code: number): boolean {
    const { codes } = this.listener;
    return codes === undefined || codes.has(code);
  }

  /** Turns an exception into an answer, outside the dispatcher. Details of a bug go only to the log. */
  refusalFor(work: string, error: unknown): Outgoing {
    return this.#owner.refusalFor(work, error);
  }

  override evict(bytesMax: number): void {
    this.#owner.onEvicted(this, bytesMax);
  }

  /**
   * Ends the connection because the server is at a limit. The request in `frame` (by default the
   * unfinished request) is answered with the reason, unless earlier output is still unsent.
   */
  drop(reason: string, frame = this.cutter.abandon()): void {
    const request = this.waitingBytes === 0 ? findRequest(frame) : undefined;
    if (request === undefined) {
      this.destroy();
      return;
    }
    answer(request, { code: responseCodes.SYSTEM_BUSY, remark: reason }, this);
    this.close();
  }

  protected override get outputBytesMax(): number {
    return this.budget?.isTight === true ? TIGHT_OUTPUT_BYTES : super.outputBytesMax;
  }

  protected override get isRefusing(): boolean {
    return this.#hasRefused;
  }

  protected override waitInLine(): void {
    super.waitInLine();
    this.#wait?.noteInLine();
  }

  protected override divertInput(bytes: Buffer): boolean {
    this.#wait?.noteRead(bytes.length);
    const input = this.#signatures?.input;
    if (input === undefined) return false;
    if (this.account?.isLimited === true) {
      input.serve(this);
      return false;
    }
    this.turn.schedule();
    input.add(this, bytes);
    return true;
  }

  protected override beforeEnd(): void {
    this.#signatures?.input?.serve(this);
  }

  protected override onFrame(buffer: Buffer, start: number, end: number): void {
    this.noteFrame();
    this.#hasRefused = false;
    const before = this.account;
    try {
      this.#owner.onFrame(this, buffer, start, end);
    } catch (error) {
      if (error instanceof MalformedFrame || error instanceof FatalError) throw error;
      // The header scan, the access check or a fast handler threw. Answer the request with an error.
      const request = findRequest(buffer.subarray(start, end));
      if (request === undefined) throw error;
      answer(request, this.refusalFor('a request before its dispatch', error), this);
    }
    if (this.account !== before && before === this.account?.shares.newcomers) this.#payForOpening();
  }

  /** Charges the tenant for the new connection, by delaying the first answer. This slows reconnects. */
  #payForOpening(): void {
    const { account } = this;
    if (account?.isLimited !== true) return;
    this.#isOutputHeld = true;
    const release = (): void => {
      this.#isOutputHeld = false;
      this.turn.mark(this);
    };
    account.shares.run(account, release, this.tls ? OPENING_MS.tls : OPENING_MS.plain);
  }

  override onBug(error: unknown): void {
    this.refusalFor('serving a connection', error);
  }

  protected override onMalformed(reason: string): void {
    this.#owner.onMalformed(this, reason);
  }

  protected override onEnd(): void {
    this.budget?.remove(this);
    this.#owner.onEnd(this);
  }
}

function findRequest(frame: Buffer | undefined): Command | undefined {
  try {
    const command = frame && decodeCommand(frame);
    return command === undefined || isResponse(command) ? undefined : command;
  } catch (error) {
    if (error instanceof MalformedFrame) return undefined;
    throw error;
  }
}
