/** An administrator who creates, disables and deletes users. They are as last acknowledged. */
import type { GroupClient } from '../group-client.ts';
import type { Complain, Connect, Model } from './model.ts';

/** Each with the status that the user has afterwards. */
const STEPS = [
  ['AUTH_CREATE_USER', 'enable'],
  ['AUTH_UPDATE_USER', 'disable'],
  ['AUTH_DELETE_USER', undefined],
] as const;

export class UserModel implements Model {
  worked = 0;
  isSending = true;
  readonly #complain: Complain;
  /** Of the users that change no more. */
  readonly #statuses = new Map<string, string | undefined>();

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  start(connect: Connect): void {
    void this.#run(connect());
  }

  async audit(client: GroupClient): Promise<void> {
    const expected = [...this.#statuses];
    const { body } = await client.readFromMaster(() => client.attempt('AUTH_LIST_USER', {}));
    const users = JSON.parse(body.toString() || '[]') as Record<string, string>[];
    for (const [name, status] of expected) {
      const found = users.find((user) => user['username'] === name)?.['userStatus'];
      if (found !== status) this.#complain(`${name} is ${found}, expected ${status}`);
    }
  }

  async #run(client: GroupClient): Promise<never> {
    for (let count = 0; ; count++) {
      await client.pause(400);
      if (this.isSending) await this.#change(client, `user${count}`, 1 + (count % STEPS.length));
    }
  }

  /** After a failure nothing is known of the user. */
  async #change(client: GroupClient, username: string, length: number): Promise<void> {
    for (const [request, userStatus] of STEPS.slice(0, length)) {
      const body = JSON.stringify({ username, password: 'simulated', userStatus });
      const answer = await client.attempt(request, { username }, body);
      if (answer === undefined) return;
      // Tools ask all brokers, so a slave does not refuse. It remarks that it has changed nothing.
      if (answer.remark) return client.changeBroker();
    }
    this.#statuses.set(username, STEPS[length - 1]?.[1]);
    this.worked++;
  }
}
