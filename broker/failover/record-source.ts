/** Fetches records from the other brokers of the group, for a store whose log is damaged. */
import { brokerRequests } from '../../protocol/mod.ts';
import type { RemotingClient } from '../../remoting/mod.ts';
import { type Clock, NetworkError, sleep } from '../../runtime/mod.ts';
import type { RecordSource } from '../../store/mod.ts';
import type { FindOthers } from '../replication/elections.ts';
import type { Replication } from '../replication/replication.ts';
import { requireExpected } from './controllers.ts';

/** Consumers wait about this many seconds for a broker that does not answer. */
const ATTEMPTS_MAX = 60;
const RETRY_MS = 1000;

export interface RecordSourceParts {
  readonly clock: Clock;
  readonly client: RemotingClient;
  readonly findOthers: FindOthers;
  readonly replication: Pick<Replication, 'epochAt'> & { readonly requiredCopies: number };
  readonly isStopped: () => boolean;
}

/** How many brokers, this one included, have no valid copy, and how many have not answered. */
interface Misses {
  answered: number;
  away: number;
}

export function recordSource(parts: RecordSourceParts): RecordSource {
  return async (offset, isValid) => {
    for (let attempts = 0; !parts.isStopped(); await sleep(parts.clock, RETRY_MS)) {
      const result = await askAll(parts, offset, isValid);
      if (Buffer.isBuffer(result)) return result;
      // A group that cannot take messages waits without a limit.
      if (result === undefined || result.answered < parts.replication.requiredCopies) continue;
      if (result.away === 0 || ++attempts === ATTEMPTS_MAX) break;
    }
    return undefined;
  };
}

/** Resolves with the first valid copy; undefined if the other brokers are not known. */
async function askAll(
  { client, findOthers, replication }: RecordSourceParts,
  offset: number,
  isValid: (record: Buffer) => boolean,
): Promise<Buffer | Misses | undefined> {
  const others = await findOthers().catch(requireExpected);
  if (others === undefined || others instanceof Error) return undefined;
  const { epoch = -1, start: epochStart = -1 } = replication.epochAt(offset) ?? {};
  const misses = { answered: 1, away: 0 };
  const { promise: copy, resolve } = Promise.withResolvers<Buffer>();
  const answers = others.map(async ({ address: to }) => {
    const answer = await client
      .request(to, brokerRequests.COPY_LOG_RECORD, { header: { offset, epoch, epochStart } })
      .catch(requireExpected);
    if (!(answer instanceof Error) && isValid(answer.body)) resolve(answer.body);
    else misses[answer instanceof NetworkError ? 'away' : 'answered']++;
  });
  return Promise.race([copy, Promise.all(answers).then(() => misses)]);
}
