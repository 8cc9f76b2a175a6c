/**
 * Recalls a timed message before it is delivered. The recall is a message too, and waits in the same
 * timer slot. When the slot is due, the recall prevents the delivery of the recalled message.
 *
 * A recall has two formats, and each release of RocketMQ reads only one of them. So both are stored.
 */

import { type Handlers, NO_ANSWER, type Request } from '../../network/remoting/mod.ts';
import {
  type brokerRequests,
  decodeHandle,
  Failure,
  PERMISSION,
  PROPERTY,
  PropertyList,
  parseProperties,
  type RecallHandle,
  readRecallKey,
  recallKey,
  TIMER_TOPIC,
} from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { RetentionStore, SearchStore } from '../../store/mod.ts';
import { requirePutOk } from '../storing/append-failures.ts';
import type { BrokerRole } from '../storing/role.ts';
import { fillAppend, findMessage } from '../storing/store-message.ts';
import { addedPropertiesOf, type SlowSendParts } from './send-request.ts';

type Table = typeof brokerRequests;

export interface RecallParts extends SlowSendParts {
  readonly clock: Clock;
  readonly store: SearchStore & RetentionStore;
  readonly role: Pick<BrokerRole, 'isMaster' | 'isStandby'>;
}

const TAG = '_RECALL_TAG_';
const BODY = Buffer.from('0');

export function recallHandlers(parts: RecallParts): Pick<Handlers<Table>, 'RECALL_MESSAGE'> {
  return {
    RECALL_MESSAGE: (request) => {
      requireRecall(parts, request.header.topic);
      const handle = decodeHandle(request.header.recallHandle);
      requireFitting(parts, request.header.topic, handle);
      const { command, connection } = request;
      const fields = { msgId: handle.uniqueKey, MSG_REGION: parts.config.regionId };
      if (isRecalled(parts, handle)) {
        parts.intake.acknowledgeAgain(connection, command, { fields, waits: true });
        return NO_ANSWER;
      }
      storeRecall(parts, request, handle);
      const isBinary = command.serialization === 'ROCKETMQ';
      parts.intake.acknowledge(connection, command.opaque, isBinary, { fields });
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

/** Whether the message is already recalled. A second recall would miscount the waiting messages. */
function isRecalled(
  { store }: RecallParts,
  { timeMs, topic, uniqueKey: key }: RecallHandle,
): boolean {
  const offsets = store.keys.find({
    topic: TIMER_TOPIC,
    key,
    hitsMax: 1,
    beginMs: 0,
    endMs: timeMs,
  });
  // Check the topic: the index knows only hashes, and in other topics a client can set any property.
  const found = findMessage(store, offsets[0] ?? -1);
  if (found?.topic !== TIMER_TOPIC) return false;
  const properties = parseProperties(found.properties);
  const recalled = properties.get(PROPERTY.TIMER_DELETE_UNIQUE_KEY) ?? '';
  return (
    properties.get(PROPERTY.REAL_TOPIC) === topic &&
    readRecallKey(topic, recalled) === recallKey(topic, key) &&
    !properties.has(PROPERTY.RECALL_REPEATED) &&
    properties.get(PROPERTY.TIMER_DELIVER_MS) === String(timeMs)
  );
}

function storeRecall(
  parts: RecallParts,
  request: Request<Table, 'RECALL_MESSAGE'>,
  handle: RecallHandle,
): void {
  const { userName } = request.connection;
  const topic = parts.topics.find(handle.topic);
  parts.quotas.requireCredit(topic, userName);
  // `isRecalled` checks only the second record. In this order, a retry completes a partial recall.
  storeMarker(parts, request, handle, [
    [PROPERTY.TIMER_DELETE_UNIQUE_KEY, handle.uniqueKey],
    [PROPERTY.RECALL_REPEATED, 'true'],
  ]);
  const bytes = storeMarker(parts, request, handle, [
    [PROPERTY.TIMER_DELETE_UNIQUE_KEY, recallKey(handle.topic, handle.uniqueKey)],
  ]);
  parts.quotas.count(topic, userName, 1, bytes);
}

/** Stores one format of the recall. Returns the size of its properties. */
function storeMarker(
  parts: RecallParts,
  { connection, header }: Request<Table, 'RECALL_MESSAGE'>,
  { timeMs, topic: name, uniqueKey }: RecallHandle,
  form: readonly (readonly [string, string])[],
): number {
  const { bornHosts, clock, config, intake, timerTopic, topics } = parts;
  const topic = topics.find(name);
  const properties = new Map([
    [PROPERTY.TAGS, TAG],
    ...form,
    [PROPERTY.UNIQUE_KEY, uniqueKey],
    [PROPERTY.TIMER_DELIVER_MS, String(timeMs)],
    [PROPERTY.PRODUCER_GROUP, header.producerGroup ?? ''],
    ...parseProperties(addedPropertiesOf(parts, name, connection.userName, true)),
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
  return destination.properties.length;
}
