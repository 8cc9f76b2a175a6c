/**
 * Finds the problems of a client in the outcomes of its requests, so that no kind of client has to
 * report them itself. It sends nothing, and costs nothing while all is well.
 *
 * Only requests that the client repeats can end a failure: lookups, heartbeats, sends, pulls and pops.
 */
import {
  type CallObserver,
  isStandbyRefusal,
  type Outgoing,
  RemoteRefusal,
  type RouteLookup,
} from '../../network/remoting/mod.ts';
import {
  AUTO_CREATE_TOPIC,
  brokerRequests,
  isRetryTopic,
  MASTER_ID,
  MalformedFrame,
  nameServerRequests,
  responseCodes,
} from '../../protocol/mod.ts';
import { NetworkError } from '../../runtime/mod.ts';
import { causeOfFailure, causeOfRefusal, type ProblemCode } from './causes.ts';
import type { Problems } from './problems.ts';
import { type BrokerRoute, routeOf, subscribeQueues, type TopicRoute } from './route.ts';

/** A reader counts as a consumer. */
export type Role = 'producer' | 'consumer';

type Work = 'send' | 'pull' | 'pop';

const WORK: ReadonlyMap<number, Work> = new Map([
  [brokerRequests.SEND_MESSAGE_V2.code, 'send'],
  [brokerRequests.SEND_BATCH_MESSAGE.code, 'send'],
  [brokerRequests.PULL_MESSAGE.code, 'pull'],
  [brokerRequests.POP_MESSAGE.code, 'pop'],
  [brokerRequests.POP_LITE_MESSAGE.code, 'pop'],
]);

const NAME_SERVERS = 'name servers';
const HEARTBEAT = 'heartbeat to ';
const BROKER = 'broker group ';

export class Watch implements CallObserver {
  /** Whether a name server has ever answered a lookup. */
  hasFoundNameServer = false;
  readonly #problems: Problems;
  readonly #role: Role;
  readonly #routes: () => Iterable<TopicRoute>;
  /** The topics in use that the name servers lacked at the last lookup. */
  readonly #absent = new Set<string>();
  /** The brokers that have answered since the last failure or lookup. Their next answers change nothing. */
  readonly #reached = new Set<string>();
  #hasReachedBroker = false;
  #isMember = false;

  constructor(problems: Problems, role: Role, routes: () => Iterable<TopicRoute>) {
    this.#problems = problems;
    this.#role = role;
    this.#routes = routes;
  }

  observeLookup(topic: string, lookup: Promise<RouteLookup>): void {
    lookup.then(
      (found) => this.#noteLookup(topic, found),
      (error: unknown) => this.#noteFailedLookup(error),
    );
  }

  /** Call it if the topic has no route, and the client cannot create it. */
  noteMissing(topic: string): void {
    const detail = `Cannot find the topic "${topic}"`;
    this.#problems.raise('TopicMissing', { key: `route of ${topic}`, subject: topic, detail });
  }

  onAnswer(address: string, request: Outgoing, refusal?: RemoteRefusal): void {
    const { code } = request;
    if (code === nameServerRequests.GET_ROUTEINFO_BY_TOPIC.code) return;
    const isHeartbeat = code === brokerRequests.HEART_BEAT.code;
    this.#hasReachedBroker = true;
    this.#isMember ||= isHeartbeat && refusal === undefined;
    if (refusal === undefined && !this.#problems.hasFailures) return;
    if (!this.#reached.has(address)) this.#noteReached(address);
    if (isHeartbeat) this.#noteHeartbeat(address, refusal);
    else this.#noteWork(request, refusal);
  }

  onFailure(address: string, error: NetworkError): void {
    this.#reached.clear();
    this.#problems.clear(HEARTBEAT + address);
    const [subject] = this.#groupsLedBy(address);
    if (subject === undefined) return;
    const detail = `Cannot reach the broker group "${subject}": ${error.message}`;
    const sighting = { key: BROKER + subject, subject, detail, hasWorked: this.#hasReachedBroker };
    this.#problems.raise(causeOfFailure(error, 'broker'), sighting);
  }

  #noteLookup(topic: string, { route }: RouteLookup): void {
    const problems = this.#problems;
    this.hasFoundNameServer = true;
    this.#reached.clear();
    problems.clear(NAME_SERVERS);
    // A retry topic is created by the first heartbeat.
    if (topic === AUTO_CREATE_TOPIC || isRetryTopic(topic)) return;
    const isConsumer = this.#role === 'consumer';
    const key = `route of ${topic}`;
    if (route === undefined) {
      // A known route stays in use, so its brokers show whether the topic is gone or they are down.
      if (this.#hasRoute(topic)) this.#absent.add(topic);
      else if (isConsumer) this.noteMissing(topic);
      return;
    }
    this.#absent.delete(topic);
    if (!isConsumer || subscribeQueues(routeOf(topic, route)).length > 0) problems.clear(key);
    else {
      const detail = `Cannot read "${topic}": it has no readable queue`;
      problems.raise('Forbidden', { key, detail });
    }
  }

  #noteFailedLookup(error: unknown): void {
    const code = findCauseOfLookup(error);
    if (code === undefined || !(error instanceof Error)) return;
    const hasWorked = this.hasFoundNameServer;
    this.#problems.raise(code, { key: NAME_SERVERS, detail: error.message, hasWorked });
  }

  /** Also forgets the brokers that have left the routes, because nobody asks them again. */
  #noteReached(address: string): void {
    this.#reached.add(address);
    const brokers = this.#brokers();
    const reached = this.#groupsLedBy(address);
    this.#problems.clearAll((key) => {
      if (key.startsWith(HEARTBEAT)) {
        const refusing = key.slice(HEARTBEAT.length);
        return !brokers.some((broker) => hasAddress(broker, refusing));
      }
      if (!key.startsWith(BROKER)) return false;
      const name = key.slice(BROKER.length);
      return reached.includes(name) || !brokers.some(({ brokerName }) => brokerName === name);
    });
  }

  #noteHeartbeat(address: string, refusal: RemoteRefusal | undefined): void {
    const key = HEARTBEAT + address;
    if (refusal === undefined) this.#problems.clear(key);
    else if (this.#groupsLedBy(address).length > 0) {
      const sighting = { key, detail: refusal.message, hasWorked: this.#isMember };
      this.#problems.raise(causeOfRefusal(refusal), sighting);
    }
  }

  #noteWork({ code, fields }: Outgoing, refusal: RemoteRefusal | undefined): void {
    const work = WORK.get(code);
    // A send names its topic in the field `b`.
    const topic = fields?.[work === 'send' ? 'b' : 'topic'];
    if (topic === undefined) return;
    const key = `work on ${topic}`;
    if (refusal === undefined) {
      if (work === undefined) return;
      this.#problems.clear(key);
      if (work === 'send') this.#problems.clear(`route of ${topic}`);
      return;
    }
    const cause = this.#findCause(topic, work, refusal);
    if (cause === undefined) return;
    const subject = cause === 'TopicMissing' ? topic : undefined;
    this.#problems.raise(cause, { key, subject, detail: refusal.message, hasWorked: true });
  }

  #findCause(topic: string, work: Work | undefined, refusal: RemoteRefusal) {
    if (refusal.code === responseCodes.FLOW_CONTROL || isStandbyRefusal(refusal)) return undefined;
    const cause = causeOfRefusal(refusal);
    // While name servers have the topic, it has only left this broker.
    if (cause === 'TopicMissing') return this.#absent.has(topic) ? cause : undefined;
    if (cause !== 'Refused') return cause;
    if (work === 'pop' && refusal.failure === 'InvalidParameter') return 'WrongValue';
    // The application hears why a single message was refused.
    return work === 'pull' || work === 'pop' ? cause : undefined;
  }

  #hasRoute(topic: string): boolean {
    return [...this.#routes()].some((route) => route.topic === topic);
  }

  #brokers(): BrokerRoute[] {
    return [...this.#routes()].flatMap(({ brokers }) => brokers);
  }

  /** The groups that the client cannot use without this broker. A proxy stands for all of them. */
  #groupsLedBy(address: string): string[] {
    return this.#brokers()
      .filter((broker) => hasAddress(broker, address))
      .filter(({ addresses }) => (addresses.get(MASTER_ID) ?? address) === address)
      .map(({ brokerName }) => brokerName)
      .toSorted();
  }
}

/** Undefined if the application has aborted the lookup. */
function findCauseOfLookup(error: unknown): ProblemCode | undefined {
  if (error instanceof NetworkError) return causeOfFailure(error, 'nameServer');
  if (error instanceof MalformedFrame) return 'NotNameServer';
  if (!(error instanceof RemoteRefusal)) return undefined;
  if (error.failure === 'RequestNotSupported') return 'NotNameServer';
  const cause = causeOfRefusal(error);
  return cause === 'Refused' ? 'NameServerUnreachable' : cause;
}

function hasAddress({ addresses }: BrokerRoute, address: string): boolean {
  return addresses.values().some((one) => one === address);
}
