/**
 * Sends the same requests to the Java servers and to ours, whose answers must be the same: first
 * the examples of the known differences, then random sequences. The random run is short by default,
 * and GANTRY_LEVEL=search makes it long. README.md has the other settings.
 */
import { expect, test } from 'vitest';
import { brokerRequests, nameServerRequests } from '../../../protocol/mod.ts';
import { firstSeed, isAtLeast, isSearch } from '../../levels/level.ts';
import { isNewerRequest, RELEASES, type Release } from '../releases.ts';
import { compareSequences } from './compare.ts';
import { checkExamples } from './examples.ts';
import { createTopic, registerBroker } from './fixed-steps.ts';
import { knownDifferences } from './known-differences.ts';
import { sequencesOf } from './sequences.ts';
import { PeerCrash, type RunningSides, startSides } from './sides.ts';
import type { Server } from './steps.ts';

/** RocketMQ does not know these requests. */
function isOurs(name: string, code: number): boolean {
  return (code >= 52_000 && code < 53_000) || name === 'CONTROLLER_GET_SYNC_STATE_DATA';
}

const seed = Number(process.env['GANTRY_COMPARE_SEED'] ?? firstSeed);
const chosen = process.env['GANTRY_COMPARE_PEER'] || undefined;
const answers = Number(process.env['GANTRY_COMPARE_ANSWERS'] || (isSearch ? 100_000 : 1000));
const BROKER_SHARE = isSearch ? 0.8 : 0.7;
const SEQUENCES_AT_A_TIME = answers >= 10_000 ? 500 : 50;
/** Stop after this many differences: they are enough to work on. */
const SHOWN_MAX = 10;
/** Limit for crashes of the Java servers in a long run. Each crash costs the results of a round. */
const CRASHES_MAX = isSearch ? 10 : 0;
const LONG_MS = 6 * 3_600_000;

const all = RELEASES.flatMap((release) =>
  (['nameserver', 'broker'] as const).map((server) => ({ server, release })),
);
/** The gate takes each server from another release. */
const pairs = all.filter(({ server, release }) => {
  if (chosen !== undefined) return release === chosen;
  return isAtLeast('release') || (server === 'broker') === (release === '5.5.1');
});
if (pairs.length === 0) throw new Error(`GANTRY_COMPARE_PEER is not ${RELEASES.join(' or ')}`);

test.each(pairs)(
  'the $server answers as that of RocketMQ $release does, except for the known differences',
  async ({ server, release }) => {
    await using sides = await startSides(server, release);
    // The examples come first, while no random sequence has left anything in the servers.
    await expectExamples(sides, server);
    const { compared, crashes, unknown } = await compareServer(sides, server);
    console.log(
      `${server} ${release}: ${compared} answers compared, from seed ${seed} on; ${crashes} crashes of the peer`,
    );
    expect(unknown.join('\n\n')).toBe('');
  },
  isSearch ? LONG_MS : undefined,
);

async function expectExamples(sides: RunningSides, server: Server): Promise<void> {
  const rows = knownDifferences(sides.release).filter(
    ({ example }) => example[0].server === server,
  );
  const startMs = performance.now();
  const problems = await sides.during(checkExamples(sides, rows));
  const tookMs = Math.round(performance.now() - startMs);
  console.log(`${server} ${sides.release}: ${rows.length} examples played in ${tookMs} ms`);
  expect.soft(problems.join('\n\n')).toBe('');

  // The check can fail: both sides give the same answer here.
  const same = server === 'broker' ? createTopic() : registerBroker();
  const gone = await sides.during(checkExamples(sides, [{ reason: 'Gone', example: [same] }]));
  expect(gone).toEqual(['The example of "Gone" shows no difference']);
}

/** Begins with the servers of `first`, and starts new ones after a crash. */
async function compareServer(first: RunningSides, server: Server) {
  const { release } = first;
  const sequences = sequencesOf(server, release, servedBy(server, release));
  const wanted = answers * (server === 'broker' ? BROKER_SHARE : 1 - BROKER_SHARE);
  const sum = { compared: 0, crashes: 0, unknown: [] as string[] };
  const shown = new Set<string>();
  const isDone = (): boolean => sum.compared >= wanted || sum.unknown.length >= SHOWN_MAX;
  for (let round = 0; !isDone();) {
    await using sides = sum.crashes === 0 ? first : await startSides(server, release);
    try {
      while (!isDone()) {
        const run = {
          seed: seed + round++,
          sequences: SEQUENCES_AT_A_TIME,
          atOnce: isSearch ? 48 : 16,
          shown,
        };
        const comparison = await sides.during(compareSequences(sides, sequences, run));
        sum.compared += comparison.compared;
        sum.unknown.push(...comparison.unknown);
      }
    } catch (error) {
      if (!(error instanceof PeerCrash) || sum.crashes++ === CRASHES_MAX) throw error;
    }
  }
  return sum;
}

function servedBy(server: Server, release: Release): string[] {
  if (server === 'nameserver') return Object.keys(nameServerRequests);
  return (
    Object.entries(brokerRequests)
      .filter(([, { code }]) => release === '5.5.1' || !isNewerRequest(code))
      .filter(([name, { code }]) => !isOurs(name, code))
      .map(([name]) => name)
      // The Java broker here has no store for users.
      .filter((name) => !name.startsWith('AUTH_'))
  );
}
