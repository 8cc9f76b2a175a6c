/** Pull requests: checked, then answered with messages or held until some arrive. */
import { type brokerRequests, CLIENT_ID, isOneway, PULL_FLAG } from '../../../protocol/mod.ts';
import { type Handler, type Handlers, NO_ANSWER, type Request } from '../../../remoting/mod.ts';
import { hasElections } from '../../config.ts';
import { ActivePull } from './active-pull.ts';
import { startCanaryPull } from './canary-pull.ts';
import { pullLogical } from './logical-pull.ts';
import { deadlineOf, type PullHandlerParts, type PullName } from './pull-request.ts';
import { PullTerms } from './pull-terms.ts';

type Table = typeof brokerRequests;

export function pullHandlers(parts: PullHandlerParts): Pick<Handlers<Table>, PullName> {
  const pull = (request: Request<Table, PullName>): ReturnType<Handler<Table, PullName>> => {
    const { header, command, connection, name } = request;
    const { consumerGroup, topic, subVersion, subscription, expressionType } = header;
    const { sysFlag, lo } = header;
    parts.lostOffsets.noteClient(connection, command.fields);
    parts.pullers.noteClient(connection, command.fields[CLIENT_ID]);
    parts.offsetLimit.requireRoomForTopic(topic, consumerGroup);
    const mapping = parts.topics.find(topic)?.mapping;
    const isStated = (sysFlag & PULL_FLAG.subscription) !== 0;
    const stated = new PullTerms(parts, {
      isLite: name === 'LITE_PULL_MESSAGE',
      isPhysical: mapping !== undefined,
      group: consumerGroup,
      topic,
      version: subVersion,
      filter: isStated ? { expression: subscription, expressionType } : undefined,
      zone: mapping === undefined ? findZone(parts, header.__ZONE_NAME) : undefined,
    });
    const terms = parts.knownTerms.of(command.fields, stated);
    if (mapping === undefined || lo === false) return pullPhysical(parts, request, terms);
    parts.canaryPulls.requireStable(consumerGroup, topic, { connection, fields: command.fields });
    return pullLogical(parts, request, terms, mapping);
  };
  return { PULL_MESSAGE: pull, LITE_PULL_MESSAGE: pull };
}

function pullPhysical(
  parts: PullHandlerParts,
  { command, connection, header }: Request<Table, PullName>,
  terms: PullTerms,
): ReturnType<Handler<Table, PullName>> {
  const { queueId, queueOffset: offset, sysFlag } = header;
  const place = { topic: terms.topic, group: terms.group, queueId };
  const { mode, topic } = terms.permit(queueId, connection.remote);
  const hasCommit = (sysFlag & PULL_FLAG.commitOffset) !== 0 && header.commitOffset >= 0;
  const commitOffset = hasCommit ? header.commitOffset : undefined;
  const canary =
    mode === undefined || terms.isPhysical
      ? undefined
      : parts.canaryPulls.begin(place, topic, {
          connection,
          fields: command.fields,
          offset,
          commitOffset,
        });
  if (canary === undefined && hasCommit) {
    parts.lostOffsets.commit(place, header.commitOffset, connection);
  }
  if (isOneway(command) && !(canary instanceof Promise)) return NO_ANSWER;
  const startMs = parts.clock.monotonicMs();
  const asked = {
    connection,
    opaque: command.opaque,
    isBinary: command.serialization === 'ROCKETMQ',
    queueId,
    offset,
    messagesMax: header.maxMsgNums,
    isLarge: (sysFlag & PULL_FLAG.large) !== 0,
    bytesMax: header.maxMsgBytes ?? Number.MAX_SAFE_INTEGER,
    startMs,
    deadlineMs: deadlineOf(parts, startMs, sysFlag, header.suspendTimeoutMillis),
  };
  if (canary !== undefined) return startCanaryPull(parts, terms, asked, canary);
  new ActivePull(parts, terms, asked).start();
  return NO_ANSWER;
}

/** The client's zone. Undefined without elections, because zone reads need to know who is in sync. */
function findZone({ config }: PullHandlerParts, named = ''): string | undefined {
  return named !== '' && hasElections(config) ? named.toLowerCase() : undefined;
}
