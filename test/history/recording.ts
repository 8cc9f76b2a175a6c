/** The history of clients that run in this process. */
import type { Event, Write } from './events.ts';
import { History } from './history.ts';

export class Recording {
  readonly events: Event[] = [];
  readonly write: Write;

  constructor(nowMs: () => number = Date.now) {
    this.write = (happening) => void this.events.push({ ...happening, atMs: nowMs() });
  }

  read(): History {
    return new History(this.events);
  }
}
