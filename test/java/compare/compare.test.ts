/**
 * Sends the same requests to the Java servers and to ours, whose answers must be the same. The run
 * is short by default. GANTRY_FORM=long makes it long, and GANTRY_COMPARE_SEED=n selects another
 * seed.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { brokerRequests, nameServerRequests } from '../../../protocol/mod.ts';
import { brokerRequestStates } from '../../../tools/served-requests.ts';
import { firstSeed, isLong } from '../../form.ts';
import { compareSequences } from './compare.ts';
import { knownDifferences } from './known-differences.ts';
import { sequencesOf } from './sequences.ts';
import { PeerCrash, type RunningSides, startSides } from './sides.ts';
import type { Server } from './steps.ts';

/** RocketMQ does not know these requests. */
const OURS: readonly string[] = [
  'CONTROLLER_GET_SYNC_STATE_DATA',
  'COPY_LOG_RECORD',
  'GET_BROKER_SUMMARY',
  'GET_POP_STATE',
  'FIND_SUBSCRIPTIONGROUP',
  'HAND_OVER',
  'PREPARE_REPLICA',
  'TAKE_SLAVE_PROGRESS',
];

const seed = Number(process.env['GANTRY_COMPARE_SEED'] ?? firstSeed);
/** Minimum number of requests to compare. */
const wanted: Readonly<Record<Server, number>> = isLong
  ? { broker: 85_000, nameserver: 20_000 }
  : { broker: 700, nameserver: 300 };
const SEQUENCES_AT_A_TIME = isLong ? 500 : 50;
/** Stop after this many differences: they are enough to work on. */
const SHOWN_MAX = 10;
/** Limit for crashes of the Java servers in a long run. Each crash costs the results of a round. */
const CRASHES_MAX = isLong ? 5 : 0;
const LONG_MS = 6 * 3_600_000;

let sides: RunningSides;
let served: Readonly<Record<Server, readonly string[]>>;
const needed = new Set<string>();

beforeAll(async () => {
  const stateOf = await brokerRequestStates();
  served = {
    // The Java broker here has no store for users.
    broker: Object.keys(brokerRequests).filter(
      (name) => !name.startsWith('AUTH_') && !OURS.includes(name) && stateOf(name) === 'yes',
    ),
    nameserver: Object.keys(nameServerRequests),
  };
  sides = await startSides();
});
afterAll(() => sides[Symbol.asyncDispose]());

test.each(['nameserver', 'broker'] as const)(
  'the %s answers as the Java one does',
  async (server) => {
    const sequences = sequencesOf(server, served[server]);
    const unknown: string[] = [];
    let compared = 0;
    let crashes = 0;
    for (let round = 0; compared < wanted[server] && unknown.length < SHOWN_MAX; round++) {
      const run = { seed: seed + round, sequences: SEQUENCES_AT_A_TIME, atOnce: 16 };
      const comparison = await sides
        .during(compareSequences(sides, sequences, run))
        .catch((error: unknown) => {
          if (!(error instanceof PeerCrash) || crashes++ === CRASHES_MAX) throw error;
        });
      if (comparison === undefined) {
        await sides[Symbol.asyncDispose]();
        sides = await startSides();
        continue;
      }
      compared += comparison.compared;
      for (const { reason } of comparison.known.keys()) needed.add(reason);
      unknown.push(...comparison.unknown);
    }
    console.log(
      `${server}: ${compared} answers compared, from seed ${seed} on; ${crashes} crashes of the peer`,
    );
    expect(unknown.join('\n\n')).toBe('');
    // After a long run, every difference that is not rare should have occurred.
    const awaited = isLong && server === 'broker' ? knownDifferences : [];
    const idle = awaited.filter(({ reason, isRare }) => isRare !== true && !needed.has(reason));
    expect(idle.map(({ reason }) => reason)).toEqual([]);
  },
  isLong ? LONG_MS : undefined,
);
