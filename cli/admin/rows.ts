/** What the tables of several commands share. */

export const DEFAULT_ROWS = 20;

export function showAttributes(attributes: Readonly<Record<string, string>> = {}): string {
  const pairs = Object.entries(attributes).map((pair) => pair.join('='));
  return pairs.toSorted().join(' ') || '-';
}

export function showYesOrNo(value: boolean): string {
  return value ? 'yes' : 'no';
}
