/** Valid names of topics and groups on brokers, and the reserved names. */
import Type from 'typebox';
import type { Rule } from '../schema/rule.ts';

export const TOPIC_NAME_LENGTH_MAX = 127;
export const GROUP_NAME_LENGTH_MAX = 255;

export const remotingName = (maxLength: number, description: string) =>
  Type.String({
    pattern: '^[%|a-zA-Z0-9_-]+$',
    maxLength,
    expected: 'letters, digits, %, |, - and _',
    description,
  });

const RESERVED_TOPICS = [
  'TBW102',
  'SCHEDULE_TOPIC_XXXX',
  'BenchmarkTest',
  'RMQ_SYS_TRANS_HALF_TOPIC',
  'RMQ_SYS_TRACE_TOPIC',
  'RMQ_SYS_TRANS_OP_HALF_TOPIC',
  'TRANS_CHECK_MAX_TIME_TOPIC',
  'SELF_TEST_TOPIC',
  'OFFSET_MOVED_EVENT',
  'CHECKPOINT_TOPIC',
];
const RESERVED_GROUPS = [
  'TOOLS_CONSUMER',
  'FILTERSRV_CONSUMER',
  'SELF_TEST_C_GROUP',
  'CID_ONS-HTTP-PROXY',
  'CID_ONSAPI_PULL',
  'CID_ONSAPI_PERMISSION',
  'CID_ONSAPI_OWNER',
  'CID_RMQ_SYS_TRANS',
];

/** Matches the topics that brokers create for themselves or for a group. Also valid in CEL. */
export const reservedTopics = `^(rmq_sys_.*|%RETRY%.*|%DLQ%.*|${RESERVED_TOPICS.join('|')})$`;
export const reservedGroups = `^(CID_RMQ_SYS_.*|${RESERVED_GROUPS.join('|')})$`;

/** Describes the spec field that holds the name that clients use. */
interface NameRules<Field extends string> {
  readonly field: Field;
  readonly noun: 'topic' | 'group';
  readonly lengthMax: number;
  readonly reserved: string;
}

type WithName<Field extends string> = { readonly [Name in Field]?: string | undefined };

/** Rules for the name of a topic or group: it must be valid on brokers, and must not be reserved. */
export function nameRules<Field extends string>({
  field,
  noun,
  lengthMax,
  reserved,
}: NameRules<Field>): Rule<WithName<Field>>[] {
  const path = `spec.${field}`;
  return [
    {
      path,
      at: 'root',
      cel: `has(self.spec.${field}) || (!self.metadata.name.contains('.') && size(self.metadata.name) <= ${lengthMax})`,
      message: ({ metadata }) =>
        `"${metadata.name}" cannot be the name of a ${noun}, which has at most ${lengthMax} letters and no dots; set ${field}`,
      stated: `metadata.name cannot be the name of a ${noun}, which has at most ${lengthMax} letters and no dots; set ${field}`,
    },
    {
      // Only the field is checked. Its default, `metadata.name`, is lower case and so never reserved.
      path,
      cel: `!has(self.${field}) || !self.${field}.matches('${reserved}')`,
      message: ({ spec }) =>
        `"${spec[field]}" is a ${noun} that brokers keep for themselves; use another name`,
      stated: `brokers keep that ${noun} for themselves; use another name`,
    },
  ];
}
