/**
 * Takes back a message that waits for its time. That is a message too, which waits in the same slot:
 * when the slot opens, it keeps the other one from being delivered.
 */
import {
  type brokerRequests,
  decodeHandle,
  Failure,
  PERMISSION,
  PROPERTY,
  PropertyList,
  parseProperties,
  type RecallHandle,
} from '../../protocol/mod.ts';
import { type Handlers, NO_ANSWER, type Request } from '../../remoting/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import { requirePutOk } from '../storing/append-failures.ts';
import { fillAppend } from '../storing/store-message.ts';
import type { SlowSendParts } from './send-request.ts';

type Table = typeof brokerRequests;

export interface RecallParts extends SlowSendParts {
  readonly clock: Clock;
  readonly role: { readonly isMaster: boolean };
}

const TAG = '_RECALL_TAG_';
const BODY = Buffer.from('0');

export function recallHandlers(parts: RecallParts): Pick<Handlers<Table>, 'RECALL_MESSAGE'> {
  return {
    RECALL_MESSAGE: (request) => {
      requireRecall(parts, request.header.topic);
      const handle = decodeHandle(request.header.recallHandle);
      requireFitting(parts, request.header.topic, handle);
      recall(parts, request, handle);
      return NO_ANSWER;
    },
  };
}

function requireRecall({ admission, config, role, topics }: RecallParts, topic: string): void {
  if (!config.recallMessageEnable) {
    throw new Failure(
      'NoPermission',
      'Cannot take back the message: recallMessageEnable is false on this broker',
    );
  }
  if (!role.isMaster) {
    throw new Failure('SlaveNotAvailable', 'Cannot take back the message: this broker is a slave');
  }
  admission.require();
  if ((config.brokerPermission & PERMISSION.write) === 0) {
    throw new Failure(
      'ServiceNotAvailable',
      'Cannot take back the message: brokerPermission does not allow writing',
    );
  }
  if (topics.find(topic) === undefined) {
    const remark = `Cannot take back the message: topic "${topic}" does not exist`;
    throw new Failure('TopicNotFound', remark);
  }
}

function requireFitting({ clock, config }: RecallParts, topic: string, handle: RecallHandle): void {
  const leftMs = handle.timeMs - clock.wallMs();
  const isPossible = leftMs > 0 && leftMs < config.timerMaxDelaySec * 1000;
  const problems: readonly (readonly [boolean, string])[] = [
    [handle.topic !== topic, `its handle is of topic "${handle.topic}"`],
    [
      handle.brokerName !== config.brokerName,
      `its handle is of broker "${handle.brokerName}", this is "${config.brokerName}"`,
    ],
    [!isPossible, 'it is delivered already, or will be within a moment'],
  ];
  const problem = problems.find(([isProblem]) => isProblem);
  if (problem === undefined) return;
  throw new Failure('IllegalOperation', `Cannot take back the message: ${problem[1]}`);
}

function recall(
  parts: RecallParts,
  { command, connection, header }: Request<Table, 'RECALL_MESSAGE'>,
  { timeMs, topic: name, uniqueKey }: RecallHandle,
): void {
  const { bornHosts, clock, config, extraProperties, intake, timerTopic, topics } = parts;
  const topic = topics.find(name);
  const properties = new Map([
    [PROPERTY.TAGS, TAG],
    [PROPERTY.TIMER_DELETE_UNIQUE_KEY, `${name}+${uniqueKey}`],
    [PROPERTY.UNIQUE_KEY, uniqueKey],
    [PROPERTY.TIMER_DELIVER_MS, String(timeMs)],
    [PROPERTY.PRODUCER_GROUP, header.producerGroup ?? ''],
    ...parseProperties(extraProperties),
  ]);
  const destination = topic && timerTopic.route({ topic, queueId: 0 }, PropertyList.of(properties));
  if (destination === undefined) {
    throw new Failure('IllegalOperation', 'Cannot take back the message: its time has come');
  }
  fillAppend(intake.input, {
    ...destination,
    flag: 0,
    sysFlag: 0,
    bornTimestamp: clock.wallMs(),
    bornHost: bornHosts.of(connection),
    reconsumeTimes: 0,
    preparedTransactionOffset: 0,
    body: BODY,
  });
  requirePutOk(intake.append(destination.topic), config);
  const fields = { msgId: uniqueKey, MSG_REGION: config.regionId };
  intake.acknowledge(connection, command.opaque, command.serialization === 'ROCKETMQ', { fields });
}
