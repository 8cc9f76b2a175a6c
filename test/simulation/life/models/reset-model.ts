/**
 * Offsets of running consumers are reset. Each reset holds against the consumer's next commit, and
 * moves its next pull, but no later one.
 */
import type { GroupClient } from '../group-client.ts';
import type { Complain, Connect, Model } from './model.ts';

/** The consumers are here, and the resets set them back by one. */
const POSITION = 2;

export class ResetModel implements Model {
  worked = 0;
  isSending = true;
  isDrained = true;
  readonly #complain: Complain;
  readonly #isLight: boolean;
  /** An expired queue has no offset to go back to, so a new one takes its place. */
  #generation = 0;
  #messages = 0;
  /** Groups that have not pulled since their reset, and those that have. */
  #waiting: string[] = [];
  #told: string[] = [];

  constructor(complain: Complain, kind: 'light' | 'ordinary') {
    this.#complain = complain;
    this.#isLight = kind === 'light';
  }

  start(connect: Connect): void {
    void this.#run(connect());
  }

  async audit(client: GroupClient): Promise<void> {
    for (const group of this.#told.slice(-4)) {
      if (await this.#isSetBack(client, group)) {
        this.#complain(`${this.#topic}: the reset of ${group} happens again`);
      }
    }
    // The oldest has waited through the whole fault.
    const groups = this.#waiting.splice(0).filter((_, index) => index < 4 || index % 4 === 0);
    for (const group of groups) {
      const isSetBack = await this.#isSetBack(client, group);
      if (isSetBack === false) this.#complain(`${this.#topic}: the reset of ${group} is undone`);
      if (isSetBack === true) this.#told.push(group);
    }
    if (!this.isSending) this.#told = [];
  }

  onExpiry(): void {
    this.#generation++;
    this.#messages = 0;
    this.#waiting = [];
  }

  get #topic(): string {
    return `${this.#isLight ? '%LMQ%' : ''}replays${this.#generation}`;
  }

  async #run(client: GroupClient): Promise<never> {
    for (let count = 0; ; count++) {
      await client.pause(500);
      if (!this.isSending) continue;
      this.isDrained = false;
      await this.#fill(client);
      await this.#reset(client, `${this.#isLight ? 'light' : 'plain'}-replayers${count}`);
      this.isDrained = true;
    }
  }

  async #fill(client: GroupClient): Promise<void> {
    const [topic, properties] = this.#isLight
      ? ['replays', `INNER_MULTI_DISPATCH\u0001${this.#topic}\u0002`]
      : [this.#topic, ''];
    while (this.#messages <= POSITION) {
      if ((await client.send(topic, 'replay', properties)) !== undefined) this.#messages++;
    }
  }

  async #reset(client: GroupClient, group: string): Promise<void> {
    const { unanswered } = client;
    await client.createGroup(group);
    const place = { group, topic: this.#topic, queueId: 0, offset: POSITION - 1 };
    await client.change('INVOKE_BROKER_TO_RESET_OFFSET', { ...place, timestamp: 0, isForce: true });
    this.worked++;
    if (client.unanswered === unanswered) this.#waiting.push(group);
  }

  /** Undefined if a pull whose answer does not count may have been told. */
  async #isSetBack(client: GroupClient, consumerGroup: string): Promise<boolean | undefined> {
    const place = { consumerGroup, topic: this.#topic, queueId: 0 };
    let pulls = 0;
    const { fields } = await client.readFromMaster(async () => {
      pulls++;
      // After a promotion, a jump without a seek is set back, which would look like a reset.
      if (!(await client.seek(this.#topic))) return undefined;
      await client.ask('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset: POSITION });
      return client.pull(this.#topic, POSITION, consumerGroup);
    });
    return pulls > 1 ? undefined : Number(fields['nextBeginOffset']) < POSITION;
  }
}
