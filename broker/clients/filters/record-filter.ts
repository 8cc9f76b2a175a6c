/** Parses the filter expression of a consumer, and evaluates it on messages in the log. */
import {
  type Evaluate,
  Failure,
  FilterSyntaxError,
  type PropertyLookup,
  readExpression,
} from '../../../protocol/mod.ts';
import type { PropertyReader, QueueQuery } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';

const SHOWN_CHARACTERS_MAX = 500;

interface Stated {
  readonly expression: string;
  readonly expressionType: string | undefined;
}

/**
 * Throws a `Failure` for an expression that the broker cannot use.
 * `refusal` names the failure for an expression that cannot be parsed.
 */
export function requireExpression(
  { enablePropertyFilter }: Pick<BrokerConfig, 'enablePropertyFilter'>,
  { expression, expressionType }: Stated,
  refusal: 'FilterDataNotFound' | 'SubscriptionUnparsable' = 'SubscriptionUnparsable',
): Evaluate {
  if (!enablePropertyFilter || expressionType !== 'SQL92') {
    const remark = `The broker does not support consumer to filter message by ${expressionType}`;
    throw new Failure('InternalError', remark);
  }
  try {
    return readExpression(expression);
  } catch (error) {
    if (!(error instanceof FilterSyntaxError)) throw error;
    throw new Failure(
      refusal,
      `cannot read the filter "${cut(expression)}": ${cut(error.message)}`,
    );
  }
}

/** Shortens a long expression, because the refusal that quotes it must fit into a header. */
function cut(text: string): string {
  return text.length > SHOWN_CHARACTERS_MAX ? `${text.slice(0, SHOWN_CHARACTERS_MAX)}…` : text;
}

export type RecordFilter = NonNullable<QueueQuery['accepts']>;

/** The cost of one value in the expression. The unit is the work of reading one property character. */
const WORK_OF_VALUE = 20;
/** The work limits: about 10 ms for one read, and about 100 ms for one message. */
const WORK_MAX = { ofRead: 2_000_000, ofMessage: 20_000_000 };

/** Evaluates a filter expression on messages in the log. */
export function recordFilter(
  properties: Pick<PropertyReader, 'find'>,
  evaluate: Evaluate,
): RecordFilter {
  let found: PropertyLookup | undefined;
  let ofRead = 0;
  let ofMessage = 0;
  const counting: PropertyLookup = {
    has: (name) => found?.has(name) === true,
    get(name) {
      const value = found?.get(name);
      ofMessage += value?.length ?? 0;
      if (ofMessage <= WORK_MAX.ofMessage) return value;
      throw new Failure(
        'SubscriptionUnparsable',
        `Cannot apply the filter: it reads more than ${WORK_MAX.ofMessage} characters of one message. Name long properties less often, or use IN`,
      );
    },
  };
  const accepts = (logOffset: number, size: number): boolean => {
    found = properties.find(logOffset, size);
    ofMessage = WORK_OF_VALUE * (evaluate.valueCount ?? 1);
    // Accept a damaged record. The code that sends it detects the damage and repairs the queue.
    const isAccepted = found === undefined || evaluate(counting) === true;
    ofRead += ofMessage;
    return isAccepted;
  };
  accepts.endsRead = (): boolean => {
    if (ofRead < WORK_MAX.ofRead) return false;
    ofRead = 0;
    return true;
  };
  return accepts;
}
