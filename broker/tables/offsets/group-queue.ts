/** Identifies a queue, or a group in a queue, for the offset checks after a loss of messages. */
export interface Queue {
  readonly topic: string;
  readonly queueId: number;
}

export interface GroupQueue extends Queue {
  readonly group: string;
  /** The group's commit, if this is a light queue. Such commits are not in the ordinary table. */
  readonly lightCommit?: number | undefined;
}

export function queueKeyOf({ topic, queueId }: Queue): string {
  return `${topic}@${queueId}`;
}

export function keyOf(place: GroupQueue): string {
  return `${queueKeyOf(place)}@${place.group}`;
}
