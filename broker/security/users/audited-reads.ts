/**
 * Logs the allowed requests with which people and tools read messages. The audit sees what a request
 * asks for, never the answer. The fast access check leaves these requests to the full check.
 */
import {
  findNameOfPerson,
  ReadAudit,
  type ReadRanges,
  showRanges,
  widenRange,
} from '../../../network/access/mod.ts';
import type { ServerParts } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  CLIENT_ADDRESS,
  type Command,
  isLightName,
  PERSON,
  splitLiteQueue,
  TOOLS_GROUP,
} from '../../../protocol/mod.ts';
import { type Address, formatAddress, type Log, type Runtime } from '../../../runtime/mod.ts';
import type { QueueStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { type AccessParts, loadedTopicAt } from './broker-access.ts';
import type { Users } from './users.ts';

interface Tables {
  readonly topics: { find(name: string): unknown };
  readonly users: Users;
}

type Messages = Pick<AccessParts, 'namedMessages' | 'store'>;

/** By request code. Applications use the `ofTools` ones too, so those need a person or the tools' group. */
const READS = new Map(
  Object.entries(brokerRequests)
    .filter(([, { handling }]) => handling.readAudit !== 'never')
    .map(([request, { code, handling }]) => [code as number, { request, ...handling }]),
);
const TEXT_LENGTH_MAX = 255;

export class AuditedReads {
  readonly #parts: Tables & Messages & { readonly log: Log };
  readonly #audit: ReadAudit<{ readonly user: string; readonly person: string | undefined }>;

  constructor(
    { clock, log }: Runtime,
    { namedMessages, store }: Messages,
    { topics, users }: Tables,
  ) {
    this.#parts = { log, namedMessages, store, topics, users };
    this.#audit = new ReadAudit(clock, (reader, topics) =>
      log.info('Allowed more reads', { audit: true, ...reader, topics }),
    );
  }

  /** Wraps the access check so that it also logs reads. This needs authentication to know the reader. */
  after<Guard extends Pick<ServerParts, 'access'>>(guard: Guard, config: BrokerConfig): Guard {
    const { access } = guard;
    if (access === undefined || !config.authenticationEnabled) return guard;
    const audited: typeof access = (command, connection) => {
      const refusal = access(command, connection);
      const read = refusal === undefined ? READS.get(command.code) : undefined;
      if (read === undefined) return refusal;
      const { fields } = command;
      if (
        read.readAudit === 'always' ||
        fields[PERSON] !== undefined ||
        fields['consumerGroup'] === TOOLS_GROUP
      ) {
        this.#note(read.request, command, connection.userName, connection.remote);
      }
      return undefined;
    };
    return { ...guard, access: audited };
  }

  flush(): void {
    this.#audit.flush();
  }

  #note(request: string, command: Command, user: string, remote: Address): void {
    const { fields } = command;
    const { log, store, topics, users } = this.#parts;
    const { role, userType } = users.find(user) ?? {};
    const isByOffset = request === 'VIEW_MESSAGE_BY_ID';
    const named = isByOffset
      ? loadedTopicAt(this.#parts, Number(fields['offset']), command)
      : fields['topic'];
    // If the message is not loaded yet, there is no topic, and the check is repeated after the load.
    const topic = shown(named ?? undefined);
    // Skip brokers' reads by offset: replicas use them to compare logs.
    if (topic === undefined || (isByOffset && role === 'broker')) return;
    const person = shown(findNameOfPerson(fields[PERSON]));
    // Group by person only for a Super user. Others could flood the audit log with invented names.
    const reader = { user, person: userType === 'Super' ? person : undefined };
    const ranges = rangesOf(request, fields);
    const summed = isByOffset ? topic : summedAs(store, topics, topic);
    if (!this.#audit.note(reader, summed, ranges)) return;
    log.info('Allowed a read', {
      audit: true,
      request,
      user,
      person,
      remote: formatAddress(remote),
      client: shown(fields[CLIENT_ADDRESS]),
      topic,
      group: shown(fields['consumerGroup']),
      key: shown(fields['key']),
      offsets: showRanges(ranges),
    });
  }
}

function summedAs(store: QueueStore, topics: Tables['topics'], topic: string): string {
  const parent = splitLiteQueue(topic)?.[0] ?? topic;
  return (isLightName(parent) ? store.light : topics).find(parent) === undefined ? '*' : parent;
}

function rangesOf(request: string, fields: Command['fields']): ReadRanges {
  const ranges: ReadRanges = new Map();
  const numberOf = (key: string): number => Number(fields[key]) || 0;
  if (request === 'VIEW_MESSAGE_BY_ID') widenRange(ranges, 'log', numberOf('offset'));
  if (request.endsWith('PULL_MESSAGE')) {
    const topic = shown(fields['topic']) ?? '';
    const place = isLightName(topic) ? topic : `queue ${numberOf('queueId')}`;
    const first = numberOf('queueOffset');
    widenRange(ranges, place, first, first + Math.max(1, numberOf('maxMsgNums')) - 1);
  }
  return ranges;
}

function shown(text: string | undefined): string | undefined {
  return text?.slice(0, TEXT_LENGTH_MAX);
}
