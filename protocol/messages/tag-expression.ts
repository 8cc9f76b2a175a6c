/**
 * A tag expression selects messages by their tag. It is `*` or empty for all messages, or tags
 * separated by `||`. Blanks around a tag do not count.
 */

/**
 * The tags that the expression names, in its order; none if it selects all messages. Undefined if
 * it has only separators. A `*` beside a separator is a tag like any other, as in RocketMQ.
 */
export function parseTagExpression(expression: string): string[] | undefined {
  const trimmed = expression.trim();
  if (trimmed === '' || trimmed === '*') return [];
  const tags = splitTagExpression(trimmed).filter((tag) => tag !== '');
  return tags.length === 0 ? undefined : tags;
}

/** Returns the texts between the separators, including empty texts. */
export function splitTagExpression(expression: string): string[] {
  return expression.split('||').map((part) => part.trim());
}
