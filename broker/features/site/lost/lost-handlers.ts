/**
 * Requests with which an administrator lists and resends a lost log tail, page by page. The broker that
 * has the tail sends each page directly to the primary. So the administrator never gets a message body,
 * and only a broker can store a lost message. This also works after the second site is removed.
 */

import { RemoteRefusal } from '../../../../network/remoting/mod.ts';
import {
  type LostMessage,
  lostMessages,
  lostTails,
  resendResult,
} from '../../../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  decodeRecord,
  Failure,
  messagesIn,
  PROPERTY,
  parseProperties,
} from '../../../../protocol/mod.ts';
import { NetworkError } from '../../../../runtime/mod.ts';
import type { TailRange } from '../../../../store/mod.ts';
import type { GroupHandlers } from '../../../replication/elections.ts';
import { type HandlerParts, requireOtherSite } from '../site-handlers.ts';
import { classify, type LostRecord } from './kinds.ts';
import { type ResendParts, storeLost } from './resend.ts';

const STORE_MS = 20_000;

type Parts = ResendParts & HandlerParts;

export function lostHandlers(parts: Parts): GroupHandlers {
  const { site } = parts;
  return {
    LIST_LOST_TAILS: () => ({ body: lostTails.encode({ tails: site?.lost.list() ?? [] }) }),

    LIST_LOST_MESSAGES: async ({ header }) => {
      const { chosen, next, problem } = await readPage(parts, header, 'messages');
      if (problem !== undefined) {
        throw new Failure('IllegalOperation', `Cannot list all lost messages: ${problem}`);
      }
      return {
        header: { next },
        body: lostMessages.encode({ messages: chosen.flatMap(describe) }),
      };
    },

    RESEND_LOST_MESSAGES: async ({ header }) => {
      const pass = header.recalls ? 'recalls' : 'messages';
      const { chosen, next, problem } = await readPage(parts, header, pass);
      const body = await sendToPrimary(parts, Buffer.concat(chosen.map(({ bytes }) => bytes)));
      return { header: { next }, body: problem === undefined ? body : withProblem(body, problem) };
    },

    STORE_LOST_MESSAGES: async (request) => {
      if (!isOfOwnGroup(parts, request.command)) requireOtherSite(parts, request);
      const { brokerName } = parts.config;
      if (request.header.brokerName !== brokerName) {
        const reason = `they are of ${request.header.brokerName}, this is ${brokerName}`;
        throw new Failure('IllegalOperation', `Cannot store lost messages: ${reason}`);
      }
      return { body: resendResult.encode(await storeLost(parts, request.body)) };
    },

    DISCARD_LOST_TAIL: ({ header }) => {
      site?.lost.discard(header);
      return {};
    },
  };
}

/** The number of lost messages for the runtime info. It is reported even without a second site. */
export function lostInfo(site: Parts['site']): Record<string, string> {
  const count = site?.lost.messageCount ?? 0;
  return count === 0 ? {} : { lostMessages: String(count) };
}

/** Whether the caller is a replica of this group, which has elections and only one site. */
function isOfOwnGroup({ config, isFromBroker, site }: Parts, command: Command) {
  if (site === undefined || config.otherSiteAddr.length > 0) return false;
  return isFromBroker(command) || !config.authenticationEnabled;
}

async function readPage(
  { site }: Parts,
  place: TailRange & { readonly offset: number },
  pass: string,
) {
  if (site === undefined) {
    throw new Failure('IllegalOperation', 'Cannot read lost messages: this group has no sites');
  }
  const page = await site.lost.read(place, place.offset, pass === 'recalls');
  const { damagedBytes, next, problem, records, survey } = page;
  const all = records.map((bytes) => ({ ...classify(decodeRecord(bytes)), bytes }));
  survey.noteDamage(damagedBytes);
  return { next, problem, chosen: all.filter((lost) => survey.passOf(lost) === pass) };
}

/** Any problem in the answer makes the command keep the tail. */
function withProblem(body: Buffer, problem: string): Buffer {
  const { counts, problems } = resendResult.decode(body);
  return resendResult.encode({
    counts,
    problems: new Map(problems).set('older messages', problem),
  });
}

function describe({ kind, queueId, record, topic }: LostRecord): LostMessage[] {
  return messagesIn(record).map((message) => {
    const properties = parseProperties(message.properties);
    const names = [PROPERTY.UNIQUE_KEY, PROPERTY.KEYS, PROPERTY.TAGS];
    const [id = '', keys = '', tags = ''] = names.map((name) => properties.get(name));
    return { storedMs: record.storeTimestamp, kind, topic, queueId, id, keys, tags };
  });
}

async function sendToPrimary(parts: Parts, body: Buffer): Promise<Buffer> {
  const { config, role, site } = parts;
  if (body.length === 0) return resendResult.encode({ counts: new Map(), problems: new Map() });
  if (role.isMaster) return resendResult.encode(await storeLost(parts, body));
  const { address, client } = site?.pathToPrimary ?? {};
  if (address === undefined || client === undefined) refuse('the primary does not answer');
  try {
    const header = { brokerName: config.brokerName };
    const request = { header, body, timeoutMs: STORE_MS, what: 'store them' };
    return (await client.request(address, brokerRequests.STORE_LOST_MESSAGES, request)).body;
  } catch (error) {
    if (error instanceof NetworkError || error instanceof RemoteRefusal) refuse(error.message);
    throw error;
  }
}

function refuse(reason: string): never {
  throw new Failure('ServiceNotAvailable', `Cannot resend lost messages now: ${reason}`);
}
