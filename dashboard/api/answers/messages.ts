/** The answers about messages, and about actions. */
import {
  dictionary,
  flag,
  list,
  number,
  object,
  oneOf,
  orNull,
  text,
} from '../../../admin/shapes/mod.ts';
import { figure, finding, gaps, queue } from './cluster.ts';

export const BODY_FORMATS = ['json', 'text', 'gb18030', 'protobuf', 'msgpack', 'hex'] as const;

const summaryFields = {
  ...queue,
  queueOffset: number,
  messageId: text,
  offsetMessageId: text,
  storeTimestamp: number,
  tag: orNull(text),
  keys: list(text),
  /** The size of the body. If there is no preview, this is the stored size, possibly compressed. */
  bodyBytes: number,
  /** The first 256 bytes; null for a person who may not read bodies. */
  preview: orNull(object({ text, isBinary: flag })),
};

export const messageSummary = object(summaryFields);

const scanFields = {
  /** Pass this value to get the next page. */
  cursor: text,
  hasMore: flag,
  /** How many messages were read to find the listed ones. */
  scanned: number,
  /** Why brokers have refused to read some of the queues. */
  refusals: list(text),
  /** The store time of the topic's newest message. A live tail continues from this time. */
  newestTimestamp: number,
  gaps,
};

export const messageList = object({ messages: list(messageSummary), ...scanFields });

export const deadLetterList = object({
  messages: list(
    object({
      ...summaryFields,
      originTopic: text,
      failures: number,
      /** The handler's last error. It may quote the body, so it is shown only together with bodies. */
      error: orNull(text),
      isResent: orNull(flag),
    }),
  ),
  ...scanFields,
});

export const messageHits = object({
  messages: list(messageSummary),
  /** Continues the search in more topics, or in older messages if `by` was given. Null at the end. */
  cursor: orNull(text),
  topicsLeft: number,
  topicCount: number,
  /** True if a broker may have more hits than it returned. */
  isCut: flag,
  /** Why some topics could not be searched. */
  errors: list(text),
});

export const message = object({
  ...summaryFields,
  bornTimestamp: number,
  bornHost: text,
  storeHost: text,
  reconsumeTimes: number,
  priority: orNull(text),
  liteTopic: orNull(text),
  /** The OpenTelemetry trace. `url` is set only if the trace is sampled and `traceUrl` is configured. */
  trace: orNull(object({ id: text, url: orNull(text) })),
  /** Why the body cannot be decompressed. It is then shown as it is stored. */
  bodyError: orNull(text),
  properties: list(object({ key: text, value: text })),
  body: orNull(
    object({
      format: oneOf(...BODY_FORMATS),
      /** The formats in which the body can be shown. */
      formats: list(oneOf(...BODY_FORMATS)),
      text,
      isCut: flag,
    }),
  ),
});

const lifeStep = object({
  kind: text,
  timestamp: figure,
  group: orNull(text),
  host: orNull(text),
  durationMs: figure,
  attempt: figure,
  isRecorded: flag,
});

export const life = object({
  steps: list(lifeStep),
  groups: list(object({ group: text, state: text, facts: dictionary(number) })),
  groupsOmitted: number,
  hasTrace: flag,
  gaps,
});

const waitingFields = {
  topic: text,
  brokerName: text,
  messageId: text,
  offsetMessageId: text,
  bornTimestamp: number,
  keys: list(text),
};

export const delayedList = object({
  messages: list(object({ ...waitingFields, dueTimestamp: number, level: figure })),
  /** True if not all timer messages were read. */
  isCut: flag,
  hasMore: flag,
  gaps,
});

export const transactionList = object({
  messages: list(object({ ...waitingFields, producerGroup: text, checks: number })),
  hasMore: flag,
  isCut: flag,
  gaps,
});

const change = object({
  name: text,
  before: orNull(text),
  after: orNull(text),
  /** For an offset reset: the number of skipped messages. If negative, messages are repeated. */
  difference: figure,
});

export const preview = object({
  /** Use this id within ten minutes to confirm. Null if the operator manages the action's target. */
  id: orNull(text),
  notes: list(finding),
  changes: list(change),
  /** The equivalent `gantry admin` command. */
  command: text,
  /** If the operator manages the target: what to put into the manifest instead. */
  manifest: orNull(text),
});

export const job = object({
  id: text,
  state: oneOf('running', 'done', 'failed', 'stopped'),
  done: number,
  total: figure,
  notes: list(finding),
  error: orNull(text),
  /** The input with which the action `restore-offsets` undoes this action. */
  undo: orNull(
    object({
      group: text,
      topic: text,
      offsets: list(object({ brokerName: text, queueId: number, offset: number })),
    }),
  ),
});
