/**
 * Two POP groups, a plain and an ordered one. Each acknowledged message comes until it is finished,
 * not while it is invisible, and not after its acknowledgement.
 */
import { PopGroup } from '../../clients/pop-consumers.ts';
import type { GroupClient } from '../group-client.ts';
import type { Complain, Connect, Model } from './model.ts';

const TASKS = 'tasks';
/** Shorter than the time that a client waits for an answer. */
const POLL_MS = 500;

export class PopModel implements Model {
  readonly #complain: Complain;
  readonly #groups = [new PopGroup(false), new PopGroup(true)];
  readonly #sent: string[] = [];
  isSending = true;

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  get worked(): number {
    return this.#groups.reduce((sum, { finished }) => sum + finished.size, 0);
  }

  get isDrained(): boolean {
    return this.#groups.every(({ finished }) => this.#sent.every((name) => finished.has(name)));
  }

  async start(connect: Connect): Promise<void> {
    const sender = connect();
    await sender.createTopic(TASKS);
    void this.#send(sender);
    for (const group of this.#groups) {
      const client = connect();
      const fields = { topic: TASKS, pollTime: POLL_MS };
      void group.consume(client.runtime, client.callMaster, fields);
    }
  }

  finish(): void {
    for (const { broken } of this.#groups) for (const it of broken.splice(0)) this.#complain(it);
  }

  async #send(client: GroupClient): Promise<never> {
    for (let count = 0; ; count++) {
      await client.pause(400);
      this.finish();
      const name = `task ${count}`;
      if (this.isSending && (await client.send(TASKS, name)) !== undefined) this.#sent.push(name);
    }
  }
}
