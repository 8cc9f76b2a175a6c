/** Checks of the parts that several requests share: names and filters. */
import {
  Failure,
  findLiteTopicProblem,
  isSystemTopic,
  parseTagExpression,
  requireGroupName,
  requireTopicName,
} from '../../protocol/mod.ts';
import { FILTER_TYPE, type FilterExpression, type Resource } from './messages.ts';
import { type CodeName, quoted, StatusError } from './status.ts';

const EXPRESSION_LENGTH_MAX = 65_536;

export const topicName = nameCheck('ILLEGAL_TOPIC', requireTopicName, isSystemTopic);

export const groupName = nameCheck('ILLEGAL_CONSUMER_GROUP', requireGroupName, (name) =>
  name.startsWith('CID_RMQ_SYS_'),
);

function nameCheck(
  code: CodeName,
  requireName: (name: string) => void,
  isReserved: (name: string) => boolean,
): (resource: Resource) => string {
  let lastValid: string | undefined;
  return ({ name }) => {
    if (name === lastValid) return name;
    try {
      requireName(name);
    } catch (error) {
      throw error instanceof Failure ? new StatusError(code, error.message) : error;
    }
    if (isReserved(name)) {
      throw new StatusError(code, `Cannot use "${name}": the name is reserved for the cluster`);
    }
    lastValid = name;
    return name;
  };
}

export interface Filter {
  readonly type: 'TAG' | 'SQL92';
  readonly expression: string;
  /** Empty if the tag does not matter. */
  readonly tags: readonly string[];
}

/** Checks a tag expression. An SQL92 expression is left for the broker to check. */
export function filterOf({ type, expression }: FilterExpression): Filter {
  const refusal = (expected: string): StatusError =>
    new StatusError(
      'ILLEGAL_FILTER_EXPRESSION',
      `Cannot filter by ${quoted(expression)}: expected ${expected}`,
    );
  if (expression.length > EXPRESSION_LENGTH_MAX) {
    throw refusal(`at most ${EXPRESSION_LENGTH_MAX} characters`);
  }
  if (type === FILTER_TYPE.SQL) {
    if (expression.trim() === '') throw refusal('an SQL92 expression');
    return { type: 'SQL92', expression, tags: [] };
  }
  const tags = parseTagExpression(expression);
  if (tags === undefined) throw refusal('* or tags separated by ||');
  return { type: 'TAG', expression: tags.length === 0 ? '*' : expression, tags };
}

export function liteTopicName(
  { maxLiteTopicSize }: { readonly maxLiteTopicSize: number },
  name: string,
): string {
  const problem = findLiteTopicProblem(name, maxLiteTopicSize);
  if (problem === undefined) return name;
  throw new StatusError(
    'ILLEGAL_LITE_TOPIC',
    `Cannot use ${quoted(name)} as a lite topic: ${problem}`,
  );
}
