import { expect, onTestFinished, test } from 'vitest';
import { type Command, encodeCommand, SignatureJobs, SigningKey, signed } from '../protocol/mod.ts';
import { serverRuntime } from './server-runtime.ts';

test('a server with one core has no second thread', () => {
  expect(serverRuntime(1).secondThread).toBeUndefined();
});

test('the second thread wakes up for jobs, and confirms only right signatures', async () => {
  const jobs = new SignatureJobs();
  const { secondThread } = serverRuntime(2);
  const thread = secondThread?.start(jobs.memory, (error) => expect.fail(String(error)));
  onTestFinished(() => thread?.stop());
  const header = { code: 310, language: 0, version: 479, opaque: 1, flag: 0, fields: {} };
  const request = { ...header, body: Buffer.from('x'), serialization: 'JSON' } as Command;
  let end = new SigningKey('a').block.copy(jobs.bytes);
  const spans = Array.from('baababba', (secretKey) => {
    const frame = encodeCommand(signed(request, { accessKey: 'shop', secretKey }));
    return [end, (end += frame.copy(jobs.bytes, end))] as const;
  });
  const askAgain = (): string => {
    const results = spans.map((span) => (jobs.pass(...span) ? 'a' : '-'));
    for (const span of spans) jobs.add(...span, 0);
    jobs.publish();
    return results.join('');
  };

  for (let round = 0; round < 3; round++) {
    await expect.poll(askAgain, { timeout: 20_000 }).toBe('-aa-a--a');
  }
  expect(secondThread?.loopCpuMs()).toBeGreaterThan(0);
}, 30_000);
