import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  decodeCommand,
  isSignedWith,
  SignatureJobs,
  SignatureVerifier,
  SigningKey,
} from '../../../protocol/mod.ts';
import { signedFrame } from '../fixtures/signed-frame.ts';
import { FrameCutter } from '../frame-cutter.ts';
import { WaitingInput } from './waiting-input.ts';

/** The numbers of the jobs wrap around in every test. */
function setUp() {
  const jobs = new SignatureJobs(2 ** 31 - 3);
  const [input, verifier] = [new WaitingInput(jobs), new SignatureVerifier(jobs.memory)];
  const verifyAll = (): void => {
    while (verifier.takeJob()) verifier.finishJob();
  };
  return { input, verifier, verifyAll };
}

function sourceOf(input: WaitingInput, password?: string) {
  const cutter = new FrameCutter();
  const [served, verified]: [Buffer[], Buffer[]] = [[], []];
  const onFrame = (buffer: Buffer, start: number, end: number): boolean => {
    const key = input.findVerifiedKey(buffer, start, end);
    if (key !== undefined) verified.push(Buffer.from(buffer.subarray(start, end)));
    return true;
  };
  return {
    served,
    verified,
    signingKey: password === undefined ? undefined : new SigningKey(password),
    get missingBytes() {
      return cutter.missingBytes;
    },
    serveInput(bytes: Buffer): void {
      served.push(Buffer.from(bytes));
      cutter.push(bytes, onFrame);
    },
  };
}

const times = (count: number, frame: Buffer) => Buffer.alloc(count * frame.length, frame);

test('serves all bytes in order and verifies no wrong signature, however late the verifier is', async () => {
  const passwords = ['one', 'long'.repeat(20)] as const;
  const frames = [0, 0, 900, 9000, 0, 40_000].flatMap((bytes) =>
    passwords.map((password) => signedFrame(password, bytes)),
  );
  const stream = times(60, Buffer.concat(frames));
  const step = fc.record({
    who: fc.constantFrom(0, 1),
    bytes: fc.constantFrom(1, 5, 170, 3000, 16_384, 100_000, 262_144, 300_000),
    halfJobs: fc.nat(30),
    endsTurn: fc.constantFrom(false, false, true),
  });
  let verifiedCount = 0;
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 20 }), (steps) => {
    const { input, verifier } = setUp();
    const sources = [sourceOf(input, passwords[0]), sourceOf(input, passwords[1])] as const;
    const sent: [number, number] = [0, 0];
    let hasJob = false;
    for (const { who, bytes, halfJobs, endsTurn } of steps) {
      input.add(sources[who], stream.subarray(sent[who], (sent[who] += bytes)));
      for (let count = 0; count < halfJobs; count++) {
        if (hasJob) verifier.finishJob();
        hasJob = !hasJob && verifier.takeJob();
      }
      if (endsTurn) input.serveAll();
    }
    input.serveAll();
    for (const who of [0, 1] as const) {
      const { served, verified } = sources[who];
      expect(Buffer.concat(served).equals(stream.subarray(0, sent[who]))).toBe(true);
      expect(verified.every((one) => isSignedWith(decodeCommand(one), passwords[who]))).toBe(true);
      verifiedCount += verified.length;
    }
  });
  await fc.assert(property, { numRuns: 40 });
  expect(verifiedCount).toBeGreaterThan(40);
});

test('verifies the whole frames after the first, wherever reads end', () => {
  const { input, verifyAll } = setUp();
  const source = sourceOf(input, 'one');
  const stream = times(10, signedFrame('one'));
  source.serveInput(stream.subarray(0, 20));
  for (let at = 20; at < stream.length; at += 300) input.add(source, stream.subarray(at, at + 300));
  verifyAll();
  input.serveAll();
  expect(source.verified).toHaveLength(8);
});

test('an old result, or that of a late verifier, does not count for a later frame in its place', () => {
  const { input, verifier, verifyAll } = setUp();
  const [honest, forger] = [sourceOf(input, 'one'), sourceOf(input, 'one')];
  const right = times(1200, signedFrame('one'));
  input.add(honest, right);
  verifyAll();
  input.serveAll();
  input.add(honest, right);
  expect(verifier.takeJob()).toBe(true);
  input.serveAll();
  input.add(forger, times(1200, signedFrame('two')));
  verifier.finishJob();
  input.serveAll();
  expect([honest.verified.length, forger.verified.length]).toEqual([1023, 0]);
});

test('input of a stranger does not wait', () => {
  const { input } = setUp();
  const stranger = sourceOf(input);
  input.add(stranger, signedFrame('one'));
  expect(stranger.served).toHaveLength(1);
});
