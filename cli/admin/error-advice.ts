/**
 * Adds an exit code and advice to the errors of the client: network errors and refusals. A "not
 * found" may also come from a mistyped name, or from brokers that are not running.
 */
import { connect, findSimilarTopic, isTopicMissing } from '../../admin/mod.ts';
import { Admin, RemoteRefusal, UnconfirmedSend } from '../../client/mod.ts';
import { type ClusterStatus, clustersOf, findSupervisor } from '../../local/mod.ts';
import { Failure, type FailureName } from '../../protocol/mod.ts';
import { CommandError, type ExitName, type HintCluster, hint } from '../../runtime/command/mod.ts';
import { NetworkError, type Runtime } from '../../runtime/mod.ts';
import type { NameServerChoice } from './name-server-choice.ts';

const EXITS: Partial<Record<FailureName, ExitName>> = {
  TopicNotFound: 'NotFound',
  BrokerNotFound: 'NotFound',
  GroupNotFound: 'NotFound',
  InvalidParameter: 'Usage',
  IllegalMessage: 'Usage',
  SubscriptionUnparsable: 'Usage',
  ServiceNotAvailable: 'Unreachable',
};

interface MissingTopic {
  /** A sentence that says which brokers are not running. */
  readonly absence?: string | undefined;
  /** An existing topic with a similar name. */
  readonly near?: string | undefined;
}

/** Returns the same error with advice and a suitable exit code; bugs are returned unchanged. */
export function explained(
  error: unknown,
  choice: NameServerChoice & MissingTopic,
  gantry: string,
): unknown {
  if (choice.near !== undefined && isTopicMissing(error)) {
    const message = `${error.message} (did you mean ${choice.near}?)`;
    return new CommandError('NotFound', message, { cause: error });
  }
  if (choice.absence !== undefined && isTopicMissing(error)) {
    const message = `${error.message}\n${choice.absence}`;
    return new CommandError('Unreachable', message, { cause: error });
  }
  if (error instanceof UnconfirmedSend) return unconfirmed(error, gantry);
  if (error instanceof NetworkError) return unreachable(error, choice, gantry);
  if (error instanceof Failure) {
    const exit = EXITS[error.name] ?? 'Failed';
    return new CommandError(exit, withAdvice(error, error.name, gantry), { cause: error });
  }
  if (error instanceof RemoteRefusal) {
    const advised = withAdvice(error, error.failure, gantry);
    return new CommandError(isTopicMissing(error) ? 'NotFound' : 'Rejected', advised, {
      cause: error,
    });
  }
  return error;
}

function unconfirmed(error: UnconfirmedSend, gantry: string): CommandError {
  const exit = error.cause instanceof NetworkError ? 'Unreachable' : 'Rejected';
  const find = `${gantry} admin message view ${error.messageId} --topic ${error.queue.topic}`;
  const advice = `Before you send it again, look for it: \`${find}\``;
  return new CommandError(exit, `${error.message}\n${advice}`, { cause: error });
}

function unreachable(
  error: NetworkError,
  { addresses, remedy }: NameServerChoice,
  gantry: string,
): CommandError {
  const { message } = error;
  if (!addresses.some((address) => message.includes(address))) {
    const advice = `The name server says that a broker is there: \`${gantry} admin cluster list\` shows which answer`;
    return new CommandError('Unreachable', `${message}\n${advice}`, { cause: error });
  }
  const all = addresses.length === 1 ? '' : `; none of ${addresses.join(', ')} answers`;
  return new CommandError('Unreachable', `${message}${all}\n${remedy}`, { cause: error });
}

function withAdvice({ message }: Error, failure: FailureName | undefined, gantry: string): string {
  if (failure !== 'TopicNotFound') return message;
  const list = `\`${gantry} admin topic list\` shows what topics there are`;
  return `${message}\n${list}, \`topic create\` makes one, \`cluster list\` shows which brokers are up`;
}

export interface TargetCluster {
  /** The name servers, host:port. */
  readonly addresses: readonly string[];
  /** The state folder of local clusters. */
  readonly state: string;
}

/** Returns a sentence for the user if a broker is known to be missing. */
export async function findAbsence(
  runtime: Runtime,
  target: TargetCluster,
): Promise<string | undefined> {
  const stopped = await findStopped(target).catch(withoutAnswer);
  return stopped ?? (await findEmpty(runtime, target).catch(withoutAnswer));
}

/** Turns "not found" into "unreachable" if no broker runs, because the item may well exist. */
export async function doubtNotFound(
  error: unknown,
  runtime: Runtime,
  target: TargetCluster,
): Promise<unknown> {
  if (!(error instanceof CommandError) || error.exit !== 'NotFound') return error;
  const isLocalFile = error.cause instanceof Error && 'syscall' in error.cause;
  const absence = isLocalFile ? undefined : await findEmpty(runtime, target).catch(withoutAnswer);
  if (absence === undefined) return error;
  return new CommandError('Unreachable', `${error.message}\n${absence}`, { cause: error });
}

function withoutAnswer(error: unknown): undefined {
  if (error instanceof NetworkError || error instanceof CommandError) return undefined;
  throw error;
}

/** Finds stopped brokers of a local cluster, whose state says which brokers should be running. */
async function findStopped({ addresses, state }: TargetCluster): Promise<string | undefined> {
  for (const folder of clustersOf(state)) {
    const served = folder.findDesired()?.nameServers ?? [];
    if (!served.some((address) => addresses.includes(address))) continue;
    const status = await (await findSupervisor(folder))?.ask({ want: 'status' });
    const stopped = status && absentOf(status, { name: folder.cluster, state });
    if (stopped !== undefined) return stopped;
  }
  return undefined;
}

async function findEmpty(
  runtime: Runtime,
  { addresses }: TargetCluster,
): Promise<string | undefined> {
  await using admin = Admin.start(runtime, { nameServers: addresses });
  const { brokers } = await admin.clusterInfo();
  return brokers.size > 0
    ? undefined
    : `No broker has registered with ${addresses.join(', ')}: nothing can be found there now`;
}

/** Returns a sentence about the brokers of a local cluster that are not ready, if there are any. */
export function absentOf(
  { pods }: Pick<ClusterStatus, 'pods'>,
  cluster: HintCluster,
): string | undefined {
  const absent = pods.filter(({ role, ready }) => role === 'broker' && !ready);
  if (absent.length === 0) return undefined;
  const states = absent.map(({ name, state }) => `${name}, which is ${state}`).join(', or ');
  const stopped = absent.find(({ state }) => state === 'stopped')?.name;
  const remedy =
    stopped === undefined
      ? `\`${hint('status', cluster)}\` shows how it is`
      : `\`${hint(`start ${stopped}`, cluster)}\` starts it`;
  return `It may be on broker ${states}: ${remedy}`;
}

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
