/** Asks one broker about the two sites of its group, and changes which of them is the primary. */
import {
  type LostTail,
  lostMessages,
  lostTails,
  resendResult,
  type SiteStatus,
  siteStatus,
} from '../../protocol/bodies/mod.ts';
import { brokerRequests, responseCodes } from '../../protocol/mod.ts';
import type { CallOptions } from '../../remoting/mod.ts';
import type { Calls } from './direct-calls.ts';

/** A change includes an election, and replicas that connect again. */
const CHANGE_MS = 8000;
/** The broker waits for the other site. */
const RESEND_MS = 30_000;

type Page = LostTail & { readonly offset: number };

export class SiteAdmin {
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Undefined if the group has no second site. */
  async findStatus(broker: string, limits: CallOptions = {}): Promise<SiteStatus | undefined> {
    const { body } = await this.#calls.ask(broker, brokerRequests.GET_SITE_STATUS, {
      header: {},
      outcomes: [responseCodes.REQUEST_CODE_NOT_SUPPORTED],
      what: 'read the state of a site',
      ...limits,
    });
    return body.length === 0 ? undefined : siteStatus.decode(body);
  }

  /** The site of `broker`, which is in `generation`, lets the other one take over. */
  async stepDown(broker: string, generation: number): Promise<void> {
    const request = { header: { generation }, what: 'switch over', timeoutMs: CHANGE_MS };
    await this.#calls.ask(broker, brokerRequests.SWITCH_SITE, request);
  }

  /** The site of `broker` takes over, without the messages that it has not copied. */
  async promote(broker: string, generation: number): Promise<void> {
    const request = { header: { generation }, what: 'promote a site', timeoutMs: CHANGE_MS };
    await this.#calls.ask(broker, brokerRequests.PROMOTE_SITE, request);
  }

  /** The ends of its log that `broker` has given up for the other site. */
  async listTails(broker: string): Promise<readonly LostTail[]> {
    const { body } = await this.#calls.ask(broker, brokerRequests.LIST_LOST_TAILS, {
      header: {},
      outcomes: [responseCodes.REQUEST_CODE_NOT_SUPPORTED],
      what: 'list lost messages',
    });
    return body.length === 0 ? [] : lostTails.decode(body).tails;
  }

  async listLost(broker: string, page: Page) {
    const request = { header: page, what: 'list lost messages' };
    const answer = await this.#calls.ask(broker, brokerRequests.LIST_LOST_MESSAGES, request);
    return { ...answer.header, ...lostMessages.decode(answer.body) };
  }

  async resendLost(broker: string, page: Page & { readonly recalls: boolean }) {
    const request = { header: page, what: 'resend lost messages', timeoutMs: RESEND_MS };
    const answer = await this.#calls.ask(broker, brokerRequests.RESEND_LOST_MESSAGES, request);
    return { ...answer.header, ...resendResult.decode(answer.body) };
  }

  async discardTail(broker: string, tail: LostTail): Promise<void> {
    const request = { header: tail, what: 'remove lost messages' };
    await this.#calls.ask(broker, brokerRequests.DISCARD_LOST_TAIL, request);
  }
}
