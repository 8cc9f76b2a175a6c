/** Transcripts of broker 1 in a group of three. Each line is an input, and after `->` its effects. */
import { expect, test } from 'vitest';
import { ReplicaCore } from './core.ts';
import type { Event, Facts } from './core-events.ts';
import type { Quorum } from './quorum.ts';

const ALL = [1, 2, 3];
const IN_SYNC: Quorum = { voters: ALL, votes: 3, copies: 1, inSyncMin: 2, electable: ALL };
const ASYNC: Quorum = { ...IN_SYNC, votes: 0, inSyncMin: 1 };
const MAJORITY: Quorum = { ...IN_SYNC, votes: 2, electable: 'majority' };
const ELECTED = `
  won 5            -> copyFrom, saveEpoch 5
  epochSaved 5 100 -> admitSends 1, becomeMaster, moveClients isFirst`;
const SERVING = `${ELECTED}
  log 200
  replicas 200 200
  confirm          -> 200
  tick 25          -> admitSends 3`;

test.each([
  [
    'a replica takes over, is cut off, and follows its successor',
    [IN_SYNC],
    `
  lost 4           -> becomeSlave, copyFrom master, moveClients isFirst
  won 5            -> copyFrom, saveEpoch 5
  epochSaved 5 100 -> admitSends 1, becomeMaster, moveClients
  replicas 100 60
  tick 25          -> admitSends 2
  confirm          -> 60
  log 200
  replicas
  isolated
  tick 25          -> admitSends 1, sendClientsAway
  confirm          -> 0
  lost 6           -> becomeSlave, copyFrom master, moveClients`,
  ],
  [
    'a broker without a role, or whose disk refuses the epoch, confirms nothing and enters no route',
    [IN_SYNC],
    `
  replicas 100 100
  won 5            -> copyFrom, saveEpoch 5
  epochRefused     -> becomeSlave, copyFrom, moveClients
  confirm          -> 0
  handOver         -> refuseHandOver Cannot hand over to a replica: this is a slave`,
  ],
  [
    'a majority confirms older records only together with one of this epoch',
    [MAJORITY],
    `${ELECTED}
  replicas 100 100
  tick 25          -> appendEmptyRecord, admitSends 1
  confirm          -> 0
  log 150
  replicas 120 100
  tick 25          -> admitSends 2
  confirm          -> 120`,
  ],
  [
    'a master that nobody copies resigns, and takes its epoch back',
    [MAJORITY],
    `${ELECTED}
  log 150
  tick 15000       -> resign 100`,
  ],
  [
    'a master that resigns keeps an epoch with promises',
    [MAJORITY],
    `${SERVING}
  replicas
  tick 15000       -> resign`,
  ],
  [
    'a hand-over waits for the successor and for the answers',
    [IN_SYNC, MAJORITY],
    `${SERVING}
  log 300
  replicas 200 250
  handOver         -> holdSends 3, wakeSoon
  handOver 2       -> refuseHandOver Cannot hand over to 2: a hand-over is under way
  woken            -> wakeSoon
  replicas 300 300
  woken            -> wakeSoon
  confirm          -> 300
  woken            -> elect 3
  lost 6           -> becomeSlave, copyFrom master, moveClients
  electionEnded    -> recheckWaiting, endHandOver 3`,
  ],
  [
    'a hand-over fails if the successor stays behind, or if another broker is elected',
    [IN_SYNC],
    `${SERVING}
  log 300
  handOver 2       -> holdSends 2, wakeSoon
  tick 3000        -> admitSends 1
  woken            -> recheckWaiting, endHandOver 2 broker 2 lacked messages after 3000 ms
  handOver 2       -> holdSends 2, wakeSoon
  noMaster         -> becomeSlave, copyFrom, moveClients
  woken            -> recheckWaiting, endHandOver 2 this broker is no longer the master`,
  ],
  [
    'a master that waits for nobody waits for a successor as long as that may be elected',
    [ASYNC],
    `${SERVING}
  handOver 2       -> holdSends 2, wakeSoon
  woken            -> elect 2
  electionLate 500 -> recheckWaiting, endHandOver 2 late
  log 300
  upToDate         -> recheckWaiting
  confirm          -> 200
  tick 500         -> admitSends 3
  upToDate         -> recheckWaiting
  confirm          -> 300`,
  ],
  [
    'a store that is not whole serves only when no other has more',
    [IN_SYNC, MAJORITY],
    `notWhole
  won 5            -> copyFrom, saveEpoch 5
  epochSaved 5 100 -> feedReplicas, moveClients isFirst
  noneHasMore      -> admitSends 1, becomeMaster, moveClients`,
  ],
  [
    'after a forced election it does not wait for brokers that are away',
    [IN_SYNC],
    `notWhole
  forced
  won 5            -> copyFrom, saveEpoch 5
  epochSaved 5 100 -> feedReplicas, moveClients isFirst
  tick 3000        -> admitSends 1, becomeMaster, moveClients`,
  ],
  [
    'a full master hands over',
    [IN_SYNC, MAJORITY],
    `${SERVING}
  full
  tick 25          -> admitSends 3, holdSends 2 the disk is full, wakeSoon`,
  ],
  [
    'a master that clients cannot find hands over',
    [IN_SYNC, MAJORITY],
    `${SERVING}
  tick 20000       -> admitSends 3
  listed 3
  tick 14000       -> admitSends 3
  tick 1000        -> admitSends 3, holdSends 3 this broker reaches no name server, wakeSoon`,
  ],
])('%s', (_, quorums, transcript) => {
  for (const quorum of quorums) expect(play(quorum, transcript)).toEqual(linesOf(transcript));
});

test.each([
  ['won 5', 'one election for an epoch'],
  ['lost 6\nepochSaved 7 100', 'an election before an epoch'],
  ['lost 4', 'an epoch that does not fall'],
  ['log 150\ntick 25', 'all that it has promised'],
])('%j breaks an invariant', (lines, invariant) => {
  expect(() => play(IN_SYNC, `${SERVING}\n${lines}`)).toThrow(invariant);
});

function linesOf(transcript: string): string[] {
  return transcript
    .trim()
    .split('\n')
    .map((line) => line.trim().replaceAll(/ +/g, ' '));
}

/** The same inputs, with the effects that they really have. */
function play(quorum: Quorum, transcript: string): string[] {
  const inputs = inputsOf(quorum);
  return linesOf(transcript).map((line) => {
    const [input = ''] = line.split(' -> ');
    const [name = '', ...numbers] = input.split(' ');
    expect(inputs).toHaveProperty(name);
    const effects = inputs[name]?.(...numbers.map(Number));
    return effects === undefined ? input : `${input} -> ${effects}`;
  });
}

function inputsOf(quorum: Quorum): Record<string, (...numbers: number[]) => string | undefined> {
  const core = new ReplicaCore({
    dLegerElectionTimeoutMillis: 1000,
    flushDiskType: 'ASYNC_FLUSH',
    haMaxTimeSlaveNotCatchup: 2000,
    syncFlushTimeout: 5000,
  });
  const log = {
    appendedEnd: 100,
    writtenEnd: 100,
    flushedEnd: 0,
    confirmOffset: 0,
    isFull: false,
  };
  let [nowMs, listedId, ends] = [0, 0, new Map<number, number>()];
  const saved = { kind: 'epochSaved' as const, isWhole: true, acceptsLoss: false };
  let contact: Facts['contact'] = 'electors';
  const replicas = { ends: () => ends, endOf: (id: number) => ends.get(id) ?? 0 };
  const step = (event: Event): string => {
    const peers = [2, 3].map((id) => ({ id, isListed: id === listedId, isPreferred: false }));
    const own = { ownId: 1, isListed: false, log, promisedEnd: log.confirmOffset };
    return core
      .step(event, { ...own, nowMs, quorum, peers, contact, replicas })
      .map((one) => show(one))
      .join(', ');
  };
  return {
    won: (epoch) => step({ kind: 'won', epoch, mayUseReserve: false }),
    lost: (epoch) => step({ kind: 'lost', epoch, master: { address: { host: 'b', port: 1 } } }),
    noMaster: () => step({ kind: 'lost' }),
    epochSaved: (epoch, start) => step({ ...saved, epoch, start }),
    notWhole: () => void (saved.isWhole = false),
    forced: () => void (saved.acceptsLoss = true),
    noneHasMore: () => step({ kind: 'noneHasMore' }),
    epochRefused: () => step({ kind: 'epochRefused' }),
    handOver: (wanted) => step({ kind: 'handOver', wanted }),
    woken: () => step({ kind: 'woken' }),
    electionEnded: () => step({ kind: 'electionEnded' }),
    electionLate: (unsureMs) => step({ kind: 'electionEnded', failure: 'late', unsureMs }),
    upToDate: () => step({ kind: 'upToDate', asOfMs: nowMs }),
    tick: (elapsedMs) => {
      nowMs += elapsedMs;
      return step({ kind: 'tick', elapsedMs });
    },
    confirm: () => {
      const limit = Math.min(log.writtenEnd, core.confirmLimit(quorum, 1, replicas));
      log.confirmOffset = Math.max(log.confirmOffset, limit);
      return String(limit);
    },
    log: (end) => void (log.appendedEnd = log.writtenEnd = end),
    replicas: (...all) => void (ends = new Map(all.map((end, place) => [place + 2, end]))),
    isolated: () => void (contact = 'none'),
    full: () => void (log.isFull = true),
    listed: (id) => void (listedId = id),
  };
}

/** Numbers and texts as they are, and the names of the other fields that are set. */
function show(effect: object): string {
  return Object.entries(effect)
    .filter(([, value]) => value !== undefined && value !== false)
    .map(([name, value]) => (value === true || typeof value === 'object' ? name : String(value)))
    .join(' ');
}
