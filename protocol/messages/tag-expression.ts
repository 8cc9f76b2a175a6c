/**
 * A tag expression selects messages by their tag. It is `*` or empty for all messages, or tags
 * separated by `||`. Spaces around a tag are ignored.
 */

/**
 * Returns the tags of the expression in order, or an empty list if it selects all messages. Returns
 * undefined if it has only separators. As in RocketMQ, a `*` next to a separator is an ordinary tag.
 */
export function parseTagExpression(expression: string): string[] | undefined {
  const trimmed = expression.trim();
  if (trimmed === '' || trimmed === '*') return [];
  const tags = splitTagExpression(trimmed).filter((tag) => tag !== '');
  return tags.length === 0 ? undefined : tags;
}

export function splitTagExpression(expression: string): string[] {
  return expression.split('||').map((part) => part.trim());
}
