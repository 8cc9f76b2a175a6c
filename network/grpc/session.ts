/**
 * One HTTP/2 connection from its preface to its end: settings, pings, draining and idleness.
 *
 * Draining has two steps (RFC 9113, section 6.8). The first GOAWAY only asks the client to start no
 * more calls. A PING follows it. When the client answers the PING, all its calls have arrived, and
 * the second GOAWAY names the last call.
 */
import {
  type Address,
  type Connection,
  type ConnectionEvents,
  type InputSource,
  InputWait,
  type Timer,
  type TlsPeer,
} from '../../runtime/mod.ts';
import { NO_BYTES } from './byte-queue.ts';
import { CALL_BYTES, OWN_CALLS, type Waiting } from './call-turns.ts';
import { type Frame, FrameReader, type FrameSink } from './frame-reader.ts';
import { FrameWriter, WRITE_BYTES } from './frame-writer.ts';
import {
  ConnectionError,
  DEFAULT_WINDOW_BYTES,
  ERROR,
  FLAG,
  FRAME,
  INT31_MAX,
  RECEIVE_WINDOW_BYTES,
} from './frames.ts';
import { readSettings, SERVER_SETTINGS } from './settings.ts';
import { type SharedParts, Streams } from './streams.ts';

/** How often the server checks its connections (a "sweep") within `idleMs`. */
export const SWEEPS = 8;
/** How long the second GOAWAY waits for the answer to the PING. */
const DRAIN_PING_MS = 2000;
const DRAIN_PING = Buffer.from('draining');
const LIVENESS_PING = Buffer.from('liveness');
/** Input is paused above this much unsent output, as flow control does not limit headers and acks. */
const PAUSE_BYTES = 8 * WRITE_BYTES;

/** This many refusals take about as long as one call. */
const REFUSALS_A_CALL = 16;

export interface SessionOwner {
  onFirstCall(): void;
  onEnd(): void;
}

export class Session implements ConnectionEvents, FrameSink, InputSource, Waiting {
  mustWait = false;
  isInLine = false;
  readonly hasTls: boolean;

  readonly #parts: SharedParts;
  readonly #connection: Connection;
  readonly #owner: SessionOwner;
  readonly #reader: FrameReader = new FrameReader(this);
  readonly #writer: FrameWriter;
  readonly #streams: Streams;
  readonly #wait: InputWait;
  #drainTimer: Timer | undefined;
  /** Input that was received but not processed yet. It waits for a later turn. */
  #unread: Buffer = NO_BYTES;
  #callsOfRead = 0;
  #isPaused = false;
  #hasEnded = false;
  #hasCalled = false;
  #sweepsWithoutInput = 0;
  #sweepsWithoutCalls = 0;

  constructor(
    parts: SharedParts,
    connection: Connection,
    { remote, tls }: { readonly remote: Address; readonly tls: TlsPeer | undefined },
    owner: SessionOwner,
  ) {
    this.#parts = parts;
    this.#connection = connection;
    this.#owner = owner;
    this.#writer = new FrameWriter(connection, parts, () => this.#advance());
    this.hasTls = tls !== undefined;
    this.#wait = new InputWait(parts.overload, this);
    this.#streams = new Streams(parts, this.#writer, { remote, tls }, this.#wait);
    this.#streams.account = parts.firstAccount;
    this.#writer.writeFrame(FRAME.SETTINGS, 0, 0, SERVER_SETTINGS);
    this.#writer.writeNumber(FRAME.WINDOW_UPDATE, 0, RECEIVE_WINDOW_BYTES - DEFAULT_WINDOW_BYTES);
  }

  get remote(): Address {
    return this.#streams.remote;
  }

  get quietSweeps(): number {
    return this.#sweepsWithoutCalls;
  }

  onData(bytes: Buffer): void {
    if (this.#hasEnded) return;
    this.#sweepsWithoutInput = 0;
    this.#wait.noteRead(bytes.length);
    if (this.#unread.length > 0) this.#unread = Buffer.concat([this.#unread, bytes]);
    else this.#read(bytes, true);
  }

  readOn(): void {
    this.isInLine = false;
    if (!this.#hasEnded) this.#read(this.#unread, false);
  }

  releaseAnswers(): void {
    this.#advance();
  }

  onDrain(): void {
    this.#writer.onDrain();
  }

  onClose(): void {
    this.#end();
    this.#owner.onEnd();
  }

  onFrame(frame: Frame): void {
    if (this.#hasEnded) return;
    const payer = this.#streams.account;
    this.#serve(frame);
    if (payer?.isLimited === true) payer.shares.endStep(payer);
    if (this.#streams.account !== payer) this.#begin();
    else if (payer?.shares.mayGoOn(payer) === false) this.mustWait = true;
  }

  #begin(): void {
    const { account } = this.#streams;
    if (account?.shares.begin(account, this.#parts.clock.monotonicMs()) === false) {
      this.mustWait = true;
    }
  }

  #serve(frame: Frame): void {
    switch (frame.type) {
      case FRAME.DATA:
        if (frame.payloadBytes >= CALL_BYTES) this.#countCalls(frame.payloadBytes / CALL_BYTES);
        this.#streams.onData(frame);
        break;
      case FRAME.HEADERS:
        this.#onHeaders(frame);
        break;
      case FRAME.WINDOW_UPDATE:
        this.#streams.onWindowUpdate(frame);
        break;
      case FRAME.RST_STREAM:
        this.#streams.onReset(frame);
        break;
      case FRAME.SETTINGS:
        this.#onSettings(frame);
        break;
      case FRAME.PING:
        this.#onPing(frame);
        break;
      case FRAME.GOAWAY:
        this.drain();
        break;
      case FRAME.PUSH_PROMISE:
        throw new ConnectionError(ERROR.PROTOCOL, 'Expected no PUSH_PROMISE from a client');
      default:
      // PRIORITY and unknown types are ignored.
    }
  }

  onInputEnd(): void {
    this.#parts.receiver.copyBorrowed();
  }

  drain(): void {
    if (this.#hasEnded || this.#drainTimer !== undefined) return;
    this.#writer.writeGoAway(INT31_MAX, ERROR.NONE, '');
    this.#writer.writeFrame(FRAME.PING, 0, 0, DRAIN_PING);
    this.#drainTimer = this.#parts.clock.after(DRAIN_PING_MS, () => this.#stopAccepting());
  }

  /** Sends what flow control still allows, and cancels the calls that are still open. */
  close(): void {
    this.#streams.sender.sendQueued(true);
    this.#closeWith(ERROR.NONE, '');
  }

  refuse(reason: string): void {
    this.#closeWith(ERROR.ENHANCE_YOUR_CALM, reason);
  }

  sweep(): void {
    if (this.#hasEnded) return;
    this.#writer.trim();
    this.#sweepsWithoutInput++;
    this.#sweepsWithoutCalls = this.#streams.open.size > 0 ? 0 : this.#sweepsWithoutCalls + 1;
    if (this.#sweepsWithoutInput > SWEEPS) {
      this.#end();
      this.#connection.destroy();
      return;
    }
    if (this.#sweepsWithoutInput === SWEEPS / 2) {
      this.#writer.writeFrame(FRAME.PING, 0, 0, LIVENESS_PING);
    }
    if (this.#sweepsWithoutCalls > SWEEPS) this.drain();
    this.#streams.resetStalled(SWEEPS);
  }

  #read(bytes: Buffer, isBorrowed: boolean): void {
    this.#unread = NO_BYTES;
    this.#callsOfRead = 0;
    this.mustWait = false;
    this.#begin();
    try {
      const taken = this.#reader.push(bytes);
      if (taken < bytes.length) {
        const rest = bytes.subarray(taken);
        this.#unread = isBorrowed ? Buffer.from(rest) : rest;
        const { account } = this.#streams;
        if (account?.isLimited === true) account.shares.wait(account, this);
        else this.#waitInLine();
      }
    } catch (error) {
      if (error instanceof ConnectionError) {
        this.#parts.onProtocolError(this.#streams.remote, error.message);
        this.#closeWith(error.code, error.message);
      } else {
        this.#parts.internalErrors.contain('reading HTTP/2 frames', error);
        this.#closeWith(ERROR.INTERNAL, 'The server had an internal error');
      }
    }
    this.#advance();
  }

  #waitInLine(): void {
    this.isInLine = true;
    this.#wait.noteInLine();
    this.#parts.turns.wait(this);
  }

  #countCalls(calls: number): void {
    const { turns } = this.#parts;
    const count = this.#wait.isLate ? calls / REFUSALS_A_CALL : calls;
    turns.countCalls(count);
    this.#callsOfRead += count;
    this.mustWait = this.#callsOfRead > OWN_CALLS && turns.isFull;
  }

  #onHeaders(frame: Frame): void {
    this.#countCalls(1);
    this.#sweepsWithoutCalls = 0;
    if (!this.#hasCalled) {
      this.#hasCalled = true;
      this.#owner.onFirstCall();
    }
    if (!this.#hasEnded) this.#streams.onHeaders(frame);
  }

  #onSettings(frame: Frame): void {
    const settings = readSettings(frame);
    if (settings === undefined) return;
    const { sender, open } = this.#streams;
    if (settings.hasSmallerTable) this.#writer.mustSendTableSize = true;
    if (settings.initialWindow !== undefined) {
      sender.changeInitialWindow(settings.initialWindow, open.values());
    }
    this.#writer.writeFrame(FRAME.SETTINGS, FLAG.ACK, 0, NO_BYTES);
  }

  #onPing({ flags, buffer, start, end }: Frame): void {
    const payload = buffer.subarray(start, end);
    if ((flags & FLAG.ACK) === 0) this.#writer.writeFrame(FRAME.PING, FLAG.ACK, 0, payload);
    else if (this.#drainTimer !== undefined && payload.equals(DRAIN_PING)) this.#stopAccepting();
  }

  #stopAccepting(): void {
    if (!this.#streams.isAccepting) return;
    this.#streams.isAccepting = false;
    this.#writer.writeGoAway(this.#streams.lastAcceptedId, ERROR.NONE, '');
  }

  /** Sends queued data, ends a drained connection, and pauses or resumes input. Runs after all I/O. */
  #advance(): void {
    if (this.#hasEnded) return;
    const streams = this.#streams;
    streams.sender.sendQueued();
    if (!streams.isAccepting && streams.open.size === 0) {
      this.#writer.close();
      this.#end();
      return;
    }
    const isFull = this.#writer.unsentBytes > PAUSE_BYTES || this.#unread.length > 0;
    if (isFull === this.#isPaused) return;
    this.#isPaused = isFull;
    if (isFull) this.#connection.pause();
    else this.#connection.resume();
  }

  #closeWith(code: number, reason: string): void {
    if (this.#hasEnded) return;
    this.#writer.writeGoAway(this.#streams.lastAcceptedId, code, reason);
    this.#writer.close();
    this.#end();
  }

  #end(): void {
    this.#hasEnded = true;
    this.#drainTimer?.cancel();
    this.#writer.discard();
    this.#streams.cancelAll();
  }
}
