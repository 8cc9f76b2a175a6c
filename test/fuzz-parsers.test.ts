import { globSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { afterAll, expect, test } from 'vitest';
import { type Parser, samplesOf, textParser, tryInput } from './fuzz/parser.ts';
import { Probes } from './fuzz/probes.ts';
import { type Finding, Search } from './fuzz/search.ts';
import { SeededThread, tryMany } from './fuzz/seeded.ts';
import { requireTarget, targets } from './fuzz/targets.ts';
import { level } from './levels/level.ts';
import { Prng } from './simulation/mod.ts';
import { usedBufferBytes } from './used-memory.ts';

const names =
  level === 'quick'
    ? ['frames', 'filters', 'properties', 'batches', 'hpack', 'protobuf']
    : Object.keys(targets);

const thread = new SeededThread();
afterAll(() => thread[Symbol.asyncDispose]());

async function acceptsSample(parser: Parser): Promise<boolean> {
  for (const sample of samplesOf(parser)) {
    if ((await tryInput(parser, sample)) === 'result') return true;
  }
  return false;
}

test.each(names)('%s: changed, long and deep inputs get a result or a refusal', async (target) => {
  for (const [name, parser] of Object.entries((await requireTarget(target).load()).parsers)) {
    expect(await acceptsSample(parser), name).toBe(true);
  }
  await thread.tryTarget(target);
});

test('the sources of all targets exist', () => {
  const starts = Object.values(targets).flatMap(({ sources }) => sources);
  expect(starts.filter((start) => globSync(`${start}*`).length === 0)).toEqual([]);
});

test('recursion without a limit is found, even if its error is of a class for refusals', async () => {
  const depthOf = (value: unknown): number => (Array.isArray(value) ? 1 + depthOf(value[0]) : 0);
  const parser = textParser(
    (text) => depthOf(JSON.parse(text)),
    ['[[1]]'],
    SyntaxError,
    RangeError,
  );
  await expect(tryMany(parser, 200)).rejects.toThrow('Maximum call stack');
});

test('memory for a claimed length is found', async () => {
  const parser = textParser((text) => Buffer.allocUnsafeSlow(Number(text)), []);
  await expect(tryInput(parser, Buffer.from('2000000000'))).rejects.toThrow('Too much memory');
});

const USES = [
  ['garbage', 'result'],
  ['in use', 'Too much memory'],
];

test.each(level === 'quick' ? [] : USES)('many buffers that are %s: %s', async (use, outcome) => {
  const kept: Buffer[] = [];
  const parser = textParser(async () => {
    // The first reading always keeps them, as a late collector would.
    const isKept = use === 'in use' || kept.length === 0;
    for (let count = 0; count < 8; count++) {
      const buffer = Buffer.allocUnsafeSlow(10_000_000);
      if (isKept) kept.push(buffer);
      await setImmediate();
    }
  }, []);
  usedBufferBytes();
  expect(await tryInput(parser, Buffer.of()).catch(String)).toContain(outcome);
});

test('coverage leads the search to a bug that chance would not find', async () => {
  const probes = new Probes();
  const source = `(input) => {
    if (input[0] === 1 && input[1] === 2 && input[2] === 4 && input[3] === 8) throw new Error('bug');
  }`;
  const read = runInNewContext(probes.addTo('planted', source), {
    fuzzCounts: probes.counts,
  }) as Parser['read'];
  const search = new Search(
    { planted: { samples: [Buffer.alloc(4)], refusals: [], read } },
    probes,
    new Prng(1),
  );
  const findings: Finding[] = [];
  search.onFinding = (finding) => findings.push(finding);
  await search.run(() => findings.length > 0 || search.executions > 1_000_000);
  expect(findings.map(({ input }) => [...input.subarray(0, 4)])).toEqual([[1, 2, 4, 8]]);
});
