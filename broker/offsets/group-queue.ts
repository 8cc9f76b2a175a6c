/** The places that the checks after a loss are about, and their keys in tables. */
export interface Queue {
  readonly topic: string;
  readonly queueId: number;
}

export interface GroupQueue extends Queue {
  readonly group: string;
  /** The commits of light queues are in a table of their own. */
  readonly lightCommit?: number | undefined;
}

export function queueKeyOf({ topic, queueId }: Queue): string {
  return `${topic}@${queueId}`;
}

export function keyOf(place: GroupQueue): string {
  return `${queueKeyOf(place)}@${place.group}`;
}
