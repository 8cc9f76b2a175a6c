import { expect, test } from 'vitest';
import { type Clock, type Runtime, sleep } from '../../../runtime/mod.ts';
import { silentLog } from '../../../test/fakes/silent-log.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { ApiServer } from '../api/api-server.ts';
import type { ApiRequest, ApiResponse, Transport } from '../api/transport.ts';
import { KubeError } from '../errors.ts';
import { LEASE_MS, LeaderElection, RENEW_MS, RETRY_MS } from './leader-election.ts';

type Spec = Readonly<Record<string, unknown>>;

/** A server with one Lease, which can only be changed with its current version. */
class LeaseServer {
  spec: Spec | undefined;
  /** A Lease that was created by hand, without a spec. */
  isBare = false;
  isForbidden = false;
  /** The methods that get 429. */
  busyFor: readonly string[] = [];
  requests = 0;
  #version = 0;

  answer({ method, body = '{}' }: ApiRequest): ApiResponse {
    const sent = JSON.parse(body) as { metadata?: { resourceVersion?: string }; spec?: Spec };
    this.requests++;
    if (this.busyFor.includes(method)) {
      return { status: 429, retryAfter: '6', body: '{}' };
    }
    if (this.isForbidden) return this.#refuse(403);
    if (method === 'GET' && this.spec === undefined && !this.isBare) return this.#refuse(404);
    if (method === 'POST') {
      if (this.spec !== undefined) return this.#refuse(409);
      this.spec = { ...sent.spec };
      this.#version++;
    }
    if (method === 'PATCH') {
      if (sent.metadata?.resourceVersion !== String(this.#version)) return this.#refuse(409);
      this.spec = { ...this.spec, ...sent.spec };
      this.#version++;
    }
    const metadata = { name: 'lease', uid: 'u', resourceVersion: String(this.#version) };
    const object = {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata,
      spec: this.spec,
    };
    return { status: 200, retryAfter: undefined, body: JSON.stringify(object) };
  }

  giveTo(holderIdentity: string): void {
    this.spec = { ...this.spec, holderIdentity };
    this.#version++;
  }

  #refuse(status: number): ApiResponse {
    return { status, retryAfter: undefined, body: '{}' };
  }
}

interface Candidate {
  readonly election: LeaderElection;
  /** Whether the process can reach the server. */
  readonly cable: { isCut: boolean; losesAnswers: boolean; delayMs: number };
}

function candidate(runtime: Runtime, server: LeaseServer, identity: string): Candidate {
  const cable = { isCut: false, losesAnswers: false, delayMs: 0 };
  const transport: Transport = {
    send: async (request) => {
      await sleep(runtime.clock, 5 + cable.delayMs);
      const unanswered = new KubeError('no answer', { status: 0, reason: 'Unanswered' });
      if (cable.isCut) throw unanswered;
      const response = server.answer(request);
      if (cable.losesAnswers) throw unanswered;
      return response;
    },
    stream: () => Promise.reject(new Error('elections do not watch')),
    close: () => undefined,
  };
  const parts = { ...runtime, log: silentLog };
  const options = { namespace: 'ns', name: 'lease', identity };
  return { election: new LeaderElection(parts, new ApiServer(runtime, transport), options), cable };
}

test('of two processes one leads, and never both, whatever the network does', async () => {
  let terms = 0;
  for (let seed = 1; seed <= 10; seed++) {
    await simulated(seed, async (runtime, { prng }) => {
      const server = new LeaseServer();
      const start = (): Candidate => {
        const one = candidate(runtime, server, `${terms++}`);
        one.election.lead().catch(() => undefined);
        return one;
      };
      let both = [start(), start()];
      for (let step = 0; step < 2_000; step++) {
        await sleep(runtime.clock, 100);
        for (const { cable } of both) {
          if (prng.below(cable.isCut ? 180 : 300) === 0) cable.isCut = !cable.isCut;
          if (prng.below(cable.losesAnswers ? 50 : 300) === 0) {
            cable.losesAnswers = !cable.losesAnswers;
          }
          if (prng.below(100) === 0) cable.delayMs = Math.max(0, prng.below(8_000) - 4_000);
        }
        const leaders = both.filter(({ election }) => election.isLeading).length;
        expect(leaders, `seed ${seed}`).toBeLessThan(2);
        // A process that has lost its lease ends, and is started again.
        both = both.map((one) => (one.election.lost.aborted ? start() : one));
      }
      await Promise.all(both.map(({ election }) => election.release()));
    });
  }
  expect(terms).toBeGreaterThan(40);
});

test('a process that may not write the Lease reports that until it may', () =>
  simulated(1, async (runtime) => {
    const server = new LeaseServer();
    const { election } = candidate(runtime, server, 'a');
    server.isForbidden = true;
    election.lead().catch(() => undefined);
    await sleep(runtime.clock, 5_000);
    expect(election.refusal).toContain('/leases/lease: HTTP 403');
    server.isForbidden = false;
    await sleep(runtime.clock, 5_000);
    expect(election).toMatchObject({ isLeading: true, refusal: undefined });
    await election.release();
  }));

test('a leader that is cut off stops before the other begins', () =>
  simulated(1, async (runtime) => {
    const server = new LeaseServer();
    const first = candidate(runtime, server, 'a');
    const second = candidate(runtime, server, 'b');
    await first.election.lead();
    const leading = second.election.lead();
    await sleep(runtime.clock, 30_000);
    expect(second.election.isLeading).toBe(false);
    const cutMs = runtime.clock.monotonicMs();
    first.cable.isCut = true;
    await new Promise<void>((resolve) => {
      first.election.lost.addEventListener('abort', () => resolve());
    });
    const lostMs = runtime.clock.monotonicMs() - cutMs;
    expect(lostMs).toBeLessThanOrEqual(RENEW_MS);
    expect(lostMs).toBeGreaterThan(RENEW_MS - 2 * RETRY_MS);
    expect(() => first.election.require()).toThrow('Lease "ns/lease" was not renewed');
    await leading;
    const takenMs = runtime.clock.monotonicMs() - cutMs;
    expect(takenMs).toBeGreaterThan(LEASE_MS - 2 * RETRY_MS);
    expect(takenMs).toBeLessThan(LEASE_MS + 2 * RETRY_MS);
    expect(server.spec).toMatchObject({ holderIdentity: 'b', leaseTransitions: 1 });
    await first.election.release();
    await second.election.release();
  }));

test('a leader that is cut off stops although its timers run a moment early', () =>
  simulated(1, async (runtime) => {
    const exact = runtime.clock;
    const clock: Clock = {
      monotonicMs: () => exact.monotonicMs(),
      wallMs: () => exact.wallMs(),
      after: (delayMs, run) => exact.after(Math.max(1, delayMs - 1), run),
      every: (periodMs, run) => exact.every(periodMs, run),
      endOfTurn: (run) => exact.endOfTurn(run),
    };
    const { election, cable } = candidate({ ...runtime, clock }, new LeaseServer(), 'a');
    await election.lead();
    cable.isCut = true;
    await sleep(runtime.clock, RENEW_MS + 10);
    expect(election.lost.aborted).toBe(true);
    await election.release();
  }));

test('a released lease is taken without waiting for its end', () =>
  simulated(1, async (runtime) => {
    const server = new LeaseServer();
    const first = candidate(runtime, server, 'a');
    const second = candidate(runtime, server, 'b');
    await first.election.lead();
    const leading = second.election.lead();
    await sleep(runtime.clock, 5_000);
    const startMs = runtime.clock.monotonicMs();
    await first.election.release();
    expect(first.election.isLeading).toBe(false);
    await leading;
    expect(runtime.clock.monotonicMs() - startMs).toBeLessThan(2 * RETRY_MS);
    await second.election.release();
  }));

test('a leader survives a lost answer, a refusal and a conflict while its lease lasts', () =>
  simulated(1, async (runtime) => {
    const server = new LeaseServer();
    const { election, cable } = candidate(runtime, server, 'a');
    await election.lead();
    for (let round = 0; round < 5; round++) {
      cable.losesAnswers = true;
      await sleep(runtime.clock, 4_000);
      cable.losesAnswers = false;
      await sleep(runtime.clock, 4_000);
      expect(election.isLeading).toBe(true);
    }
    await election.release();
  }));

test('an empty lease is held by nobody', () =>
  simulated(1, async (runtime) => {
    const server = new LeaseServer();
    server.isBare = true;
    const { election } = candidate(runtime, server, 'a');
    await election.lead();
    expect(server.spec).toMatchObject({ holderIdentity: 'a', leaseTransitions: 1 });
    await election.release();
  }));

test('a process that was paused for too long no longer leads when it resumes', () =>
  simulated(1, async (runtime) => {
    let nowMs: number | undefined;
    const clock = { ...clockOf(runtime), monotonicMs: () => nowMs ?? runtime.clock.monotonicMs() };
    const { election } = candidate({ ...runtime, clock }, new LeaseServer(), 'a');
    await election.lead();
    election.require();
    nowMs = runtime.clock.monotonicMs() + RENEW_MS;
    expect(() => election.require()).toThrow('was not renewed');
    nowMs = undefined;
    // This is final, because another process may have led in between.
    expect(() => election.require()).toThrow('was not renewed');
    await election.release();
  }));

function clockOf({ clock }: Runtime): Runtime['clock'] {
  return {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    after: (delayMs, run) => clock.after(delayMs, run),
    every: (periodMs, run) => clock.every(periodMs, run),
    endOfTurn: (run) => clock.endOfTurn(run),
  };
}

test('a leader that sees another holder stops at once', () =>
  simulated(1, async (runtime) => {
    const server = new LeaseServer();
    const { election } = candidate(runtime, server, 'a');
    await election.lead();
    server.giveTo('b');
    await sleep(runtime.clock, 1.5 * RETRY_MS);
    expect(() => election.require()).toThrow('is held by "b"');
    await election.release();
  }));

test('a busy server gets no call before the time that it names', () =>
  simulated(1, async (runtime) => {
    const server = new LeaseServer();
    const { election } = candidate(runtime, server, 'a');
    server.busyFor = ['GET', 'POST', 'PATCH'];
    const led = election.lead();
    await sleep(runtime.clock, 5900);
    expect(server.requests).toBe(1);
    server.busyFor = [];
    await led;
    await election.release();
  }));

test('the read after a failed renewal follows Retry-After too', () =>
  simulated(1, async (runtime) => {
    const server = new LeaseServer();
    const { election } = candidate(runtime, server, 'a');
    await election.lead();
    server.giveTo('a');
    Object.assign(server, { busyFor: ['GET'], requests: 0 });
    await sleep(runtime.clock, 7000);
    expect(server.requests).toBe(2);
    await election.release();
  }));
