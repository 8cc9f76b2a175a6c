/**
 * Copies readers (consumer groups with offsets) between a leaving broker group and the other groups.
 * Otherwise a reader could skip unread messages, or be forgotten with the leaving group. Pure.
 */
import type { CopyReaders } from '../actions.ts';
import type { Witness } from './witnesses.ts';

export function findReadersToCopy(
  leaving: Witness,
  witnesses: readonly Witness[],
  isEmpty: boolean,
): CopyReaders[] {
  const copy = (from: Witness, to: Witness): CopyReaders[] => {
    // Create missing consumer groups only once `leaving` is empty. A person may be deleting a consumer
    // group that blocks the drain.
    const isDue = (group: string) => isEmpty || to.inventory?.groups.has(group) === true;
    const isNeeded = missingReaders(from, to).some(isDue);
    return isNeeded ? [{ kind: 'CopyReaders', from: from.name, to: to.name }] : [];
  };
  return witnesses.flatMap((other) => [
    // Copy no readers to a drained group. It has no unread messages, and readers would delay its
    // removal.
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
