/** Suggests an existing topic for a name that may be mistyped. */
import { connect, findSimilarTopic } from '../../admin/mod.ts';
import { NetworkError, type Runtime } from '../../runtime/mod.ts';

/** `error` must be an error about a missing topic that quotes the topic's name. */
export async function findNearTopic(
  runtime: Runtime,
  nameServers: readonly string[],
  error: Error,
): Promise<string | undefined> {
  const name = /"([^"]+)"/.exec(error.message)?.[1];
  if (name === undefined) return undefined;
  await using connection = connect(runtime, { nameServers });
  try {
    return await findSimilarTopic(connection, name);
  } catch (thrown) {
    if (thrown instanceof NetworkError) return undefined;
    throw thrown;
  }
}
