/**
 * Fetches records from the other brokers of the group, to repair a damaged log. If no broker of the
 * group has the record, a standby asks the primary site.
 */
import { brokerRequests } from '../../protocol/mod.ts';
import { NetworkError, sleep } from '../../runtime/mod.ts';
import type { RecordSource, WantedRecord } from '../../store/mod.ts';
import { requireExpected } from '../replication/members.ts';
import type { Replication } from '../replication/replication.ts';

/** After this many attempts, one a second, the repair stops waiting for a broker that is down. */
const ATTEMPTS_MAX = 60;
const RETRY_MS = 1000;

export function recordSource(
  replication: Replication,
  findPrimarySite: () => string | undefined = () => undefined,
): RecordSource {
  const { elections, isStopped, runtime } = replication;
  // With Raft, two answers are enough, because a slave may know no broker other than its master.
  const answersMax = elections.term === undefined ? Number.POSITIVE_INFINITY : 2;
  return async (wanted) => {
    for (let attempts = 0; !isStopped(); await sleep(runtime.clock, RETRY_MS)) {
      const result = await askAll(replication, wanted);
      if (Buffer.isBuffer(result)) return result;
      // Do not count this attempt: with so few brokers, the group cannot take messages anyway.
      if (result.answered < Math.min(answersMax, replication.requiredCopies)) continue;
      if (result.away > 0 && ++attempts < ATTEMPTS_MAX) continue;
      const primary = findPrimarySite();
      if (primary === undefined) return undefined;
      const copy = await askOne(replication, primary, wanted).catch(requireExpected);
      return Buffer.isBuffer(copy) ? copy : undefined;
    }
    // The broker stops, so never resolve. After a result of undefined, the store would treat the record
    // as lost, and readers would skip it.
    return Promise.withResolvers<undefined>().promise;
  };
}

/**
 * Resolves with the first valid copy. If no broker has one, resolves with two counts: the brokers that
 * lack the record (`answered`, which includes this broker), and the brokers that are down (`away`).
 */
async function askAll(replication: Replication, wanted: WantedRecord) {
  const others = await replication.findOthers();
  if (others === undefined) return { answered: 0, away: 1 };
  const misses = { answered: 1, away: 0 };
  const { promise: copy, resolve } = Promise.withResolvers<Buffer>();
  const answers = others.map(async ({ address }) => {
    const answer = await askOne(replication, address, wanted).catch(requireExpected);
    if (Buffer.isBuffer(answer)) resolve(answer);
    else misses[answer instanceof NetworkError ? 'away' : 'answered']++;
  });
  return Promise.race([copy, Promise.all(answers).then(() => misses)]);
}

async function askOne(replication: Replication, address: string, wanted: WantedRecord) {
  const copy = await askForRecord(replication, address, wanted.offset);
  if (replication.epochAt(wanted.offset) !== undefined) {
    return wanted.isValid(copy) ? copy : askWithoutEpoch(replication, address, wanted);
  }
  if (!wanted.isValid(copy)) return undefined;
  // Without an epoch, check the copy's content: a former master may have another record at this offset.
  if (wanted.resembles(copy)) return copy;
  for (const { bytes, offset } of wanted.findWitnesses(copy)) {
    const theirs = await askForRecord(replication, address, offset);
    if (bytes.equals(theirs.subarray(0, bytes.length))) return copy;
  }
  return undefined;
}

/** Asks a broker that may have lost its epochs. Then only the content shows that the copy is right. */
async function askWithoutEpoch({ client }: Replication, address: string, wanted: WantedRecord) {
  const copy = await askForRecord({ client, epochAt: () => undefined }, address, wanted.offset);
  return wanted.isValid(copy) && wanted.resembles(copy) ? copy : undefined;
}

/** Fetches a record. The result is empty unless the other broker has the same epoch at `offset`. */
export async function askForRecord(
  { client, epochAt }: Pick<Replication, 'client' | 'epochAt'>,
  from: string,
  offset: number,
) {
  const { epoch = -1, start: epochStart = -1 } = epochAt(offset) ?? {};
  const header = { offset, epoch, epochStart };
  return (await client.request(from, brokerRequests.COPY_LOG_RECORD, { header })).body;
}
