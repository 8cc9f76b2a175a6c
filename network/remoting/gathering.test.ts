import { expect, test } from 'vitest';
import { ClientRequests, Gathering } from './gathering.ts';

const PERIOD_MS = 0.4;
const RUN_MS = 20_000;

/** A server whose time passes only by its work, by its pauses and while it waits for requests. */
class Server {
  nowMs = 0;
  periodMs = PERIOD_MS;
  turns = 0;
  /** A further client, which has one request in each turn. */
  waitingClient: ClientRequests | undefined;
  readonly #client = new ClientRequests();
  readonly pausesMs: number[] = [];
  readonly #gathering = new Gathering(
    {
      monotonicMs: () => this.nowMs,
      block: (ms) => {
        this.pausesMs.push(ms);
        this.nowMs += ms;
      },
    },
    () => this.periodMs,
  );

  turn(requests: number, workMs: number): void {
    this.turns++;
    this.nowMs += workMs;
    for (let count = 0; count < requests; count++) this.#gathering.count(this.#client);
    if (this.waitingClient !== undefined) this.#gathering.count(this.waitingClient);
    this.#gathering.endTurn();
  }

  /** Requests come at a fixed rate; returns how many a turn had on average. */
  serve(perMs: number, runMs = RUN_MS): number {
    const { nowMs: startMs, turns } = this;
    for (let served = 0; served < perMs * runMs;) {
      this.nowMs = Math.max(this.nowMs, startMs + (served + 1) / perMs);
      const requests = Math.max(1, Math.floor((this.nowMs - startMs) * perMs) - served);
      this.turn(requests, 0.02);
      served += requests;
    }
    return (perMs * runMs) / (this.turns - turns);
  }
}

test('at moderate load many requests share a turn, and no pause is longer than the period', () => {
  const server = new Server();
  expect(server.serve(20)).toBeGreaterThan(6);
  expect(server.pausesMs.filter((ms) => ms > PERIOD_MS)).toEqual([]);
});

test('nothing waits at low load, also soon after a higher one', () => {
  const server = new Server();
  server.serve(20, 500);
  server.serve(3, 50);
  server.pausesMs.length = 0;
  server.serve(3);
  expect(server.pausesMs).toEqual([]);
});

test.each([0.05, 0.1, 0.19, 0.3])(
  'clients that wait for answers, %f ms a round, lose at most a hundredth of their rate',
  (roundMs) => {
    const server = new Server();
    while (server.nowMs < RUN_MS) server.turn(8, roundMs);
    expect(server.turns * roundMs).toBeGreaterThan(0.99 * RUN_MS);
  },
);

test('one such client keeps its rate beside many requests of others', () => {
  const server = new Server();
  server.waitingClient = new ClientRequests();
  const roundMs = 0.15;
  for (let served = 0; server.nowMs < RUN_MS;) {
    const due = Math.floor(server.nowMs * 40);
    server.turn(due - served, roundMs);
    served = due;
  }
  expect(server.turns * roundMs).toBeGreaterThan(0.99 * RUN_MS);
});

test('turns that have many requests already never wait', () => {
  const server = new Server();
  while (server.nowMs < RUN_MS) server.turn(32, 0.15);
  expect(server.pausesMs).toEqual([]);
});

test('gathering starts again after such clients have gone', () => {
  const server = new Server();
  while (server.nowMs < RUN_MS) server.turn(8, 0.1);
  server.serve(20, 6000);
  expect(server.serve(20, 1000)).toBeGreaterThan(6);
});

test('a period of 0 ends all pauses at once', () => {
  const server = new Server();
  server.serve(20, 500);
  server.periodMs = server.pausesMs.length = 0;
  server.serve(20);
  expect(server.pausesMs).toEqual([]);
});

test('a consumer that keeps up pulls less often, and that does not end the pauses', () => {
  const server = new Server();
  server.waitingClient = new ClientRequests();
  server.waitingClient.ahead = Number.POSITIVE_INFINITY;
  expect(server.serve(20, 2000)).toBeGreaterThan(6);
});

test('with a longer period, slower clients that wait for answers keep their rate too', () => {
  const server = new Server();
  server.periodMs = 5;
  server.waitingClient = new ClientRequests();
  const [roundMs, runMs] = [1.5, 10 * RUN_MS];
  for (let served = 0; server.nowMs < runMs;) {
    const due = Math.floor(server.nowMs * 8);
    server.turn(due - served, roundMs);
    served = due;
  }
  expect(server.pausesMs).not.toEqual([]);
  expect(server.turns * roundMs).toBeGreaterThan(0.98 * runMs);
});
