/** Parses the filter expression of a consumer, and refuses an expression that the broker cannot use. */
import {
  type Evaluate,
  Failure,
  FilterSyntaxError,
  readExpression,
} from '../../../protocol/mod.ts';
import type { BrokerConfig } from '../../config.ts';

const SHOWN_CHARACTERS_MAX = 500;

interface Stated {
  readonly expression: string;
  readonly expressionType: string | undefined;
}

/** Throws a `Failure`; `refusal` names the failure for an expression that cannot be parsed. */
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
