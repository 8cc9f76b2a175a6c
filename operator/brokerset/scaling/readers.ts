/**
 * A leaving group and its witnesses exchange their readers. Otherwise a reader could begin at the end
 * of queues that it has not read, or be forgotten when the group that knew it is gone. Pure.
 */
import type { CopyReaders } from '../actions.ts';
import type { Witness } from './witnesses.ts';

export function findReadersToCopy(
  leaving: Witness,
  witnesses: readonly Witness[],
  isEmpty: boolean,
): CopyReaders[] {
  const copy = (from: Witness, to: Witness): CopyReaders[] => {
    // A person may be deleting a consumer group that blocks the drain, on one broker after another.
    const isDue = (group: string) => isEmpty || to.inventory?.groups.has(group) === true;
    const isNeeded = missingReaders(from, to).some(isDue);
    return isNeeded ? [{ kind: 'CopyReaders', from: from.name, to: to.name }] : [];
  };
  return witnesses.flatMap((other) => [
    // Nothing can be skipped on an empty group, and new readers must not hold it up again and again.
    ...(isEmpty ? [] : copy(other, leaving)),
    ...copy(leaving, other),
  ]);
}

function missingReaders({ inventory: from }: Witness, { inventory: to }: Witness): string[] {
  if (from === undefined || to === undefined) return [];
  return [...to.begun].flatMap(([topic, begun]) =>
    [...(from.readers.get(topic) ?? [])].filter((it) => from.groups.has(it) && !begun.has(it)),
  );
}
