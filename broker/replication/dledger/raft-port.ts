/**
 * Carries Raft's messages between the brokers of a DLedger group, through the ports in `dLegerPeers`.
 * It has a server of its own, so that busy clients do not delay an election.
 */

import { dispatcher, NO_ANSWER, PeerSender } from '../../../network/remoting/mod.ts';
import { dledgerRequests, Failure, type RequestHeader } from '../../../protocol/mod.ts';
import {
  decodeStreamMessage,
  encodeStreamMessage,
  requireMessage,
  type StreamMessage,
} from '../../../raft/mod.ts';
import { type Address, changeState, formatAddress, SampledWarning } from '../../../runtime/mod.ts';
import type { Master } from '../core-events.ts';
import type { ElectionParts } from '../driver.ts';
import type { OpenPort } from '../elections.ts';
import { type Peer, peersOf } from './options.ts';

const MIXED =
  'A DLedger group cannot have brokers of both RocketMQ and Gantry: stop all, and start all as one kind';

const { DLEDGER_RAFT_MESSAGE: row } = dledgerRequests;

type Header = RequestHeader<typeof dledgerRequests, 'DLEDGER_RAFT_MESSAGE'>;

export class RaftPort {
  readonly #peers: readonly Peer[];
  /** The other brokers from which a Raft message has arrived, by their ids. */
  readonly heard = new Map<string, Master & { readonly connection: object }>();
  readonly #parts: ElectionParts;
  readonly #header: Header;
  readonly #sender: PeerSender;
  readonly #strangers: SampledWarning;

  constructor(parts: ElectionParts) {
    const { config, runtime } = parts;
    const { brokerName, dLegerGroup: group, haListenPort, listenPort } = config;
    this.#parts = parts;
    this.#peers = peersOf(config);
    const ids = this.#peers.map(({ id }) => id);
    this.#header = { group, brokerName, peers: ids.sort().join(';'), listenPort, haListenPort };
    this.#sender = new PeerSender(runtime.clock, parts.lifetime.createClient());
    this.#strangers = new SampledWarning(runtime, 'Refused a message of another DLedger group');
  }

  /** `onLost` is called when the connection that carried a broker's last message closes. */
  async listen(open: OpenPort, take: (one: StreamMessage) => void, onLost: (id: string) => void) {
    const { config, runtime } = this.#parts;
    const mixed = new SampledWarning(runtime, MIXED);
    const refuse = ({ connection }: { connection: { remote: Address } }): never => {
      mixed.raise({ remote: formatAddress(connection.remote) });
      throw new Failure('IllegalOperation', MIXED);
    };
    const port = this.#peers.find(({ id }) => id === config.dLegerSelfId)?.place.port ?? 0;
    return await open(port, {
      dispatcher: dispatcher(runtime, dledgerRequests, {
        DLEDGER_VOTE: refuse,
        DLEDGER_HEART_BEAT: refuse,
        DLEDGER_RAFT_MESSAGE: ({ body, connection, header }) => {
          const message = requireMessage(decodeStreamMessage, body);
          const { host } = this.#requireSender(header, message, connection).place;
          const address = { host, port: header.listenPort };
          const log = { host, port: header.haListenPort };
          this.heard.set(message.from, { address, log, connection });
          this.#sender.onMessageFrom(message.from, connection.remote.host);
          changeState(() => take(message));
          return NO_ANSWER;
        },
      }),
      onClosed: (closed) => {
        for (const [id, { connection }] of this.heard) if (connection === closed) onLost(id);
      },
    });
  }

  send(message: StreamMessage): void {
    const peer = this.#peers.find(({ id }) => id === message.to);
    if (peer === undefined) return;
    const fields = row.request.encode(this.#header);
    this.#sender.send(peer, { code: row.code, fields, body: encodeStreamMessage(message) });
  }

  /**
   * Refuses a sender whose settings differ from this broker's. Brokers with different lists of peers
   * would count different majorities. A master with another `brokerName` would register under that
   * name, so the routes would show no master for this group.
   */
  #requireSender(header: Header, { from, to }: StreamMessage, connection: { destroy(): void }) {
    const { brokerName: ownName, dLegerSelfId: ownId } = this.#parts.config;
    const describe = (id: string, { brokerName = ownName, group, peers }: Header): string =>
      `"${id}" of "${group}" with the name "${brokerName}" and the peers ${peers}`;
    const found = describe(to, header);
    const expected = describe(ownId, this.#header);
    const peer = this.#peers.find(({ id }) => id === from && id !== ownId);
    if (peer !== undefined && found === expected) return peer;
    const reason = `it is from "${from}" for ${found}, this is ${expected}. Check brokerName, dLegerGroup, dLegerPeers and dLegerSelfId`;
    this.#strangers.raise({ reason });
    // The sender may have used an old DNS record. Closing makes it resolve the name again.
    connection.destroy();
    throw new Failure('InvalidParameter', `Cannot take a Raft message: ${reason}`);
  }
}
