/** What the models of all features have in common. They learn only what clients can see. */
import { NetworkError } from '../../../../runtime/mod.ts';
import type { GroupClient } from '../group-client.ts';

export type Complain = (complaint: string) => void;
export type Connect = () => GroupClient;

/** The clients of one feature, and what they may expect. */
export interface Model {
  /** Rises whenever the feature has worked: a message has come, or a change was acknowledged. */
  readonly worked: number;
  /** While this is false, it sends and changes nothing new. */
  isSending: boolean;
  /** False while something that was sent has not come. */
  readonly isDrained?: boolean;
  /** How long it may take to work again or to drain, if its clients have long timers. */
  readonly patienceMs?: number;
  /** Changes how a client of any feature reaches the group. */
  equip?(client: GroupClient): void;
  /** Resolves when its topics exist. Its clients go on for ever. */
  start?(connect: Connect): Promise<void> | void;
  /** Compares all that must still hold with what the master shows. */
  audit?(client: GroupClient): Promise<void>;
  /** All that was sent so far becomes older than `fileReservedTime`. */
  onExpiry?(): void;
  /** A last check, which may run the simulation. */
  finish?(): Promise<void> | void;
}

/** Does `step` after each pause of the client, also if the network fails it. */
export async function repeat(
  client: GroupClient,
  pauseMs: number,
  step: () => Promise<void>,
): Promise<never> {
  for (;;) {
    await client.pause(pauseMs);
    await step().catch((error: unknown) => {
      if (!(error instanceof NetworkError)) throw error;
    });
  }
}
