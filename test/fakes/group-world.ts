/** A simulated group with controllers, and requests to its master. */
import type { brokerRequests } from '../../protocol/mod.ts';
import { Cluster, LOG_FILE_BYTES } from '../simulation/life/cluster.ts';
import { expire } from '../simulation/life/expired-log.ts';
import { type Fields, GroupClient } from '../simulation/life/group-client.ts';
import type { Host } from '../simulation/mod.ts';

export class Group extends Cluster {
  #target = '';
  readonly #runtime = this.simulation.host('client').boot();
  readonly #client = new GroupClient(this.#runtime, () => [this.#target]);

  static async ofThree(controllers?: string[]): Promise<Group> {
    const group = new Group(1, undefined, controllers);
    group.grow(3);
    await group.heal();
    return group;
  }

  get roles(): [master: Host, one: Host, other: Host] {
    return [this.master, ...this.replicas()] as [Host, Host, Host];
  }

  /** Resolves with the queue offset if the master acknowledges the message. */
  send(topic: string, bytes = 1, properties = ''): Promise<number | undefined> {
    this.#target = `${this.master.name}:10911`;
    return this.simulation.settle(this.#client.send(topic, 'x'.repeat(bytes), properties));
  }

  /** Lets no time pass. */
  sendSoon(topic: string, properties = '', sysFlag = 0, bytes = 1) {
    this.#target = `${this.master.name}:10911`;
    const bornTimestamp = this.#runtime.clock.wallMs();
    return this.#client.attemptSend(topic, 'x'.repeat(bytes), {
      properties,
      sysFlag,
      bornTimestamp,
    });
  }

  async codeOf(...request: Parameters<Group['answerOf']>) {
    return (await this.answerOf(...request))?.code;
  }

  answerOf(...request: Parameters<Group['askSoon']>) {
    return this.simulation.settle(this.askSoon(...request));
  }

  /** Lets no time pass. */
  askSoon(name: keyof typeof brokerRequests, fields: Fields, body?: object, host = this.master) {
    this.#target = `${host.name}:10911`;
    return this.#client.ask(name, fields, body && JSON.stringify(body));
  }

  /** All messages so far expire. */
  async forget(hosts = this.brokers.filter(({ isRunning }) => isRunning)): Promise<void> {
    const expired = this.brokerOn(this.master)?.store.writtenEnd;
    for (let count = 0; count < 6; count++) await this.send('filler', 30_000);
    await expire(this, hosts, expired);
  }

  async forgetAllButLastFile(): Promise<void> {
    const end = this.brokerOn(this.master)?.store.writtenEnd ?? 0;
    await expire(this, this.brokers, end - (end % LOG_FILE_BYTES) - 1);
  }
}
