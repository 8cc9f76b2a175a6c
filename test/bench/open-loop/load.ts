/** Sends through one door. A request's time runs from when it was due, even if no socket had room. */
import { createConnection, type Socket } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { HOST } from '../overload/ports.ts';
import { CONNECTIONS, type Door, type Talk } from './doors.ts';

/** How long RocketMQ's clients wait for an answer. */
const TIMEOUT_MS = 3000;
const WRITE_REQUESTS_MAX = 256;
const UNSENT_BYTES_MAX = 1024 * 1024;
const NEW_CONNECTIONS_A_STEP = 32;
const SWEEP_MS = 20;

export interface Outcomes {
  inTime: number;
  refused: number;
}

interface Line {
  readonly socket: Socket;
  readonly talk: Talk;
  /** When each request was due. */
  readonly dueMs: number[];
  openCount: number;
}

export class Load implements Disposable {
  /** The answers that came within the timeout, for each second in which their requests were due. */
  readonly #seconds: Outcomes[] = [];
  readonly #door: Door;
  readonly #port: number;
  readonly #lines = new Set<Line>();
  /** The lines that may have room, in the order of their turns. */
  readonly #ready = new Set<Line>();
  readonly #startMs = performance.now();
  #sent = 0;
  #ended = 0;
  #sweptMs = 0;
  #onAnswers = (): void => {};

  constructor(door: Door, port: number) {
    this.#door = door;
    this.#port = port;
    this.#connect(CONNECTIONS);
  }

  /** The outcomes of the requests that were due in these seconds of the run. */
  outcomesOf(first = 0, end = Infinity): Outcomes {
    const sum = { inTime: 0, refused: 0 };
    for (const { inTime, refused } of this.#seconds.slice(first, end).filter(Boolean)) {
      sum.inTime += inTime;
      sum.refused += refused;
    }
    return sum;
  }

  /** Keeps `count` requests in flight. */
  async runClosed(count: number, seconds: number): Promise<void> {
    this.#onAnswers = () => this.#send(count - this.#sent + this.#ended, () => this.#nowMs);
    for (; this.#nowMs < 1000 * seconds; await setTimeout(20)) this.#onAnswers();
    this.#onAnswers = () => {};
    await this.#settle(1000 * seconds);
  }

  /** Sends `rate` requests a second, whatever the answers are. */
  async runOpen(rate: number, seconds: number): Promise<void> {
    const dueMsOf = (index: number): number => (1000 * index) / rate;
    let dropped = 0;
    while (this.#sent + dropped < Math.floor(rate * seconds)) {
      const nowMs = this.#nowMs;
      // A client does not send a request whose time is over.
      dropped = Math.max(dropped, Math.floor((rate * (nowMs - TIMEOUT_MS)) / 1000) - this.#sent);
      const due = Math.floor(rate * Math.min(nowMs / 1000, seconds));
      this.#send(due - this.#sent - dropped, () => dueMsOf(this.#sent + dropped));
      if (this.#door.isPool) dropped = due - this.#sent;
      this.#giveUpLate();
      await setTimeout(2);
    }
    await this.#settle(1000 * seconds);
  }

  [Symbol.dispose](): void {
    for (const { socket } of this.#lines) socket.destroy();
  }

  get #nowMs(): number {
    return performance.now() - this.#startMs;
  }

  async #settle(endMs: number): Promise<void> {
    while (this.#ended < this.#sent && this.#nowMs < endMs + TIMEOUT_MS) {
      await setTimeout(20);
      this.#giveUpLate();
    }
  }

  #giveUpLate(): void {
    const nowMs = this.#nowMs;
    if (!this.#door.isPool || nowMs - this.#sweptMs < SWEEP_MS) return;
    this.#sweptMs = nowMs;
    for (const line of this.#lines) {
      if (line.openCount > 0 && nowMs - (line.dueMs.at(-1) ?? 0) > TIMEOUT_MS) this.#close(line);
    }
  }

  #close(line: Line): void {
    if (!this.#lines.delete(line)) return;
    this.#ready.delete(line);
    this.#ended += line.openCount;
    line.socket.destroy();
  }

  #send(count: number, nextDueMs: () => number): void {
    const share = Math.min(WRITE_REQUESTS_MAX, Math.ceil(count / CONNECTIONS));
    let left = count;
    // The loop also visits the lines that it adds again.
    for (const line of this.#ready) {
      if (left <= 0) return;
      this.#ready.delete(line);
      const { socket, talk, dueMs } = line;
      const taken = Math.min(left, share, talk.room(line.openCount));
      if (taken <= 0 || socket.writableLength > UNSENT_BYTES_MAX) continue;
      socket.write(talk.encode(dueMs.length, taken));
      for (let index = 0; index < taken; index++, this.#sent++) dueMs.push(nextDueMs());
      line.openCount += taken;
      left -= taken;
      this.#ready.add(line);
    }
    this.#connect(Math.min(left, NEW_CONNECTIONS_A_STEP));
  }

  #connect(count: number): void {
    const goal = Math.min(this.#lines.size + count, this.#door.connectionsMax);
    while (this.#lines.size < goal) {
      const socket = createConnection({ host: HOST, port: this.#port, noDelay: true });
      const line: Line = { socket, talk: this.#door.talk(), dueMs: [], openCount: 0 };
      const onAnswer = (index: number, isStored: boolean) => this.#count(line, index, isStored);
      let rest: Buffer = Buffer.alloc(0);
      socket.on('data', (chunk: Buffer) => {
        const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
        rest = bytes.subarray(line.talk.read(bytes, onAnswer));
        if (this.#door.isUsedOnce && line.openCount === 0) this.#close(line);
        else this.#ready.add(line);
        this.#onAnswers();
      });
      socket.on('drain', () => this.#ready.add(line));
      socket.on('error', () => undefined).on('close', () => this.#close(line));
      if (line.talk.opening !== undefined) socket.write(line.talk.opening);
      this.#lines.add(line);
      this.#ready.add(line);
    }
  }

  #count(line: Line, index: number, isStored: boolean): void {
    const dueMs = line.dueMs[index] ?? Number.NaN;
    line.openCount--;
    this.#ended++;
    if (!(this.#nowMs - dueMs <= TIMEOUT_MS)) return;
    const outcomes = (this.#seconds[Math.floor(dueMs / 1000)] ??= { inTime: 0, refused: 0 });
    if (isStored) outcomes.inTime++;
    else outcomes.refused++;
  }
}
