/**
 * Asks the other broker groups of a topic which consumer groups read it there. A broker group that is
 * in no route is not asked. Callers that ask about one topic at the same time share the answers.
 */
import { type GroupList, groupList } from '../../../protocol/bodies/mod.ts';
import { brokerRequests, Failure } from '../../../protocol/mod.ts';
import { NetworkError } from '../../../runtime/mod.ts';
import type { NameServerList } from '../peers/name-server-list.ts';
import type { OtherBrokers } from '../peers/other-brokers.ts';

export interface Elsewhere {
  /** What the name servers have said. Only with `found` are the topic's broker groups known. */
  readonly route: 'found' | 'denied' | 'unanswered';
  /** By broker group. */
  readonly answers: ReadonlyMap<string, GroupList>;
  /** The broker groups that cannot be reached, or that refuse the question. */
  readonly silent: readonly string[];
}

export class GroupsElsewhere {
  readonly #config: { readonly brokerName: string };
  readonly #nameServers: Pick<NameServerList, 'isConfigured'>;
  readonly #otherBrokers: Pick<OtherBrokers, 'ask' | 'askRoute'>;
  /** By topic, so there is at most one entry for each topic. */
  readonly #asking = new Map<string, Promise<Elsewhere>>();

  constructor(
    config: { readonly brokerName: string },
    nameServers: Pick<NameServerList, 'isConfigured'>,
    otherBrokers: Pick<OtherBrokers, 'ask' | 'askRoute'>,
  ) {
    this.#config = config;
    this.#nameServers = nameServers;
    this.#otherBrokers = otherBrokers;
  }

  /** False for a broker without name servers, which is alone. */
  get mayExist(): boolean {
    return this.#nameServers.isConfigured;
  }

  ask(topic: string): Promise<Elsewhere> {
    const running = this.#asking.get(topic);
    if (running !== undefined) return running;
    const asking = this.#askAll(topic).finally(() => this.#asking.delete(topic));
    this.#asking.set(topic, asking);
    return asking;
  }

  async #askAll(topic: string): Promise<Elsewhere> {
    const route = await this.#otherBrokers.askRoute(topic);
    const answers = new Map<string, GroupList>();
    const silent: string[] = [];
    if (typeof route === 'string') return { route, answers, silent };
    const names = route.brokerDatas.map(({ brokerName }) => brokerName);
    const askOne = async (brokerName: string): Promise<void> => {
      const row = brokerRequests.QUERY_TOPIC_CONSUME_BY_WHO;
      const header = { topic, withAges: true };
      try {
        const { body } = await this.#otherBrokers.ask({ brokerName, topic }, row, { header });
        answers.set(brokerName, groupList.decode(body));
      } catch (error) {
        if (!(error instanceof NetworkError || error instanceof Failure)) throw error;
        silent.push(brokerName);
      }
    };
    await Promise.all(names.filter((name) => name !== this.#config.brokerName).map(askOne));
    return { route: 'found', answers, silent };
  }
}
