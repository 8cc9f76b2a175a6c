import { expect, test } from 'vitest';
import { findingsIn, listSearchers } from './searchers.ts';

const files = [
  { path: 'raft/raft.test.ts', project: 'unit' },
  { path: 'test/architecture.test.ts', project: 'architecture' },
  { path: 'test/kubernetes/campaigns/edited-objects.test.ts', project: 'kubernetes-api' },
];
const searchers = listSearchers(files, 1);

test.each([
  ['properties', 'raft/raft.test.ts'],
  ['campaigns', 'test/kubernetes/campaigns/edited-objects.test.ts'],
] as const)('%s takes only its files that depend on the seed or the level', (name, path) => {
  for (const turn of [0, 1]) {
    const command = searchers[name].command({ seed: 7, turn, seconds: 60 });
    expect(command).toBe(`GANTRY_LEVEL=search SEED=7 npx vitest run --bail 1 ${path}`);
  }
});

test('a file is searched if only its helper asks for the level', () => {
  const path = 'test/java/mqadmin/mqadmin.test.ts';
  const { campaigns } = listSearchers([...files, { path, project: 'java' }], 1);
  const commands = [0, 1].map((turn) => campaigns.command({ seed: 7, turn, seconds: 60 }));
  expect(commands).toContainEqual(expect.stringContaining(path));
});

test.each([
  [
    'lives',
    '--mode dledger --seeds 7: lost [POP]\n--sites --seeds 9: stuck []\ndledger: 9 lives',
    [
      "make lives ARGS='--mode dledger --seeds 7 --log'",
      "make lives ARGS='--sites --seeds 9 --log'",
    ],
  ],
  ['fuzz', 'a/json.bodies.1.input: slow', ["make fuzz ARGS='--again a/json.bodies.1.input'"]],
  ['properties', ' FAIL  |unit| a > b\nAssertionError: no', ['the command']],
  ['lives', 'out of memory', ['the command']],
] as const)('each finding of %s has its replay: %j', (name, output, replays) => {
  const findings = findingsIn(output, 'the command', searchers[name]);
  expect(findings.map(({ replay }) => replay)).toEqual(replays);
});
