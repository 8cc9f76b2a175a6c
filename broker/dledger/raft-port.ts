/**
 * Carries Raft's messages between the brokers of a DLedger group, through the ports in `dLegerPeers`.
 * It has a server of its own, so that busy clients do not delay an election.
 */
import { dledgerRequests, Failure, type RequestHeader } from '../../protocol/mod.ts';
import { decodeStreamMessage, encodeStreamMessage, type StreamMessage } from '../../raft/mod.ts';
import {
  dispatcher,
  type Handlers,
  NO_ANSWER,
  PeerSender,
  RemotingClient,
  type RemotingServer,
  type ServerConnection,
  withinGroup,
} from '../../remoting/mod.ts';
import {
  type Address,
  changeState,
  formatAddress,
  type Runtime,
  SampledWarning,
} from '../../runtime/mod.ts';
import type { BrokerConfig } from '../config.ts';
import { type Peer, peersOf } from '../options/dledger.ts';
import type { OpenPort } from '../replication/elections.ts';

const CONNECT_MS = 500;
const MIXED =
  'A DLedger group cannot have brokers of both RocketMQ and Gantry: stop all, and start all as one kind';

const { DLEDGER_RAFT_MESSAGE: row } = dledgerRequests;

type Header = RequestHeader<typeof dledgerRequests, 'DLEDGER_RAFT_MESSAGE'>;

export interface RaftPortParts {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly onMessage: (message: StreamMessage) => void;
  /** The connection on which this broker sent its last message has closed. */
  readonly onClosed: (id: string) => void;
}

/** Where a broker serves clients, and where it sends its log from. */
export interface PeerAddresses {
  readonly master: Address;
  readonly log: Address;
}

export class RaftPort {
  readonly #parts: RaftPortParts;
  readonly #peers: readonly Peer[];
  readonly #header: Header;
  readonly #client: RemotingClient;
  readonly #sender: PeerSender;
  readonly #heard = new Map<string, PeerAddresses & { readonly connection: object }>();
  readonly #mixed: SampledWarning;
  readonly #strangers: SampledWarning;
  #server: RemotingServer | undefined;

  constructor(parts: RaftPortParts) {
    const { config, runtime } = parts;
    const { brokerName, dLegerGroup: group, haListenPort, listenPort } = config;
    this.#parts = parts;
    this.#peers = peersOf(config);
    const ids = this.#peers.map(({ id }) => id);
    const peers = ids.toSorted().join(';');
    this.#header = { group, brokerName, peers, listenPort, haListenPort };
    this.#client = new RemotingClient(withinGroup(runtime, config), {
      connectTimeoutMs: CONNECT_MS,
    });
    this.#sender = new PeerSender(runtime.clock, this.#client);
    this.#mixed = new SampledWarning(runtime, MIXED);
    this.#strangers = new SampledWarning(runtime, 'Refused a message of another DLedger group');
  }

  /** Undefined until that broker has sent a message. */
  addressesOf(id: string): PeerAddresses | undefined {
    return this.#heard.get(id);
  }

  async listen(open: OpenPort): Promise<void> {
    const { config, onClosed, runtime } = this.#parts;
    const port = this.#peers.find(({ id }) => id === config.dLegerSelfId)?.place.port ?? 0;
    this.#server = await open(port, {
      dispatcher: dispatcher(runtime, dledgerRequests, this.#handlers()),
      onClosed: (closed) => {
        for (const [id, { connection }] of this.#heard) if (connection === closed) onClosed(id);
      },
    });
  }

  send(message: StreamMessage): void {
    const peer = this.#peers.find(({ id }) => id === message.to);
    if (peer === undefined) return;
    const fields = row.request.encode(this.#header);
    this.#sender.send(peer, { code: row.code, fields, body: encodeStreamMessage(message) });
  }

  async close(): Promise<void> {
    await Promise.all([this.#client.close(), this.#server?.close()]);
  }

  #handlers(): Handlers<typeof dledgerRequests> {
    const refuse = ({ connection }: { connection: { remote: Address } }): never => {
      this.#mixed.raise({ remote: formatAddress(connection.remote) });
      throw new Failure('IllegalOperation', MIXED);
    };
    return {
      DLEDGER_VOTE: refuse,
      DLEDGER_HEART_BEAT: refuse,
      DLEDGER_RAFT_MESSAGE: ({ body, connection, header }) => {
        const message = read(body);
        const { host } = this.#requireSender(header, message, connection).place;
        const master = { host, port: header.listenPort };
        const log = { host, port: header.haListenPort };
        this.#heard.set(message.from, { master, log, connection });
        this.#sender.onMessageFrom(message.from, connection.remote.host);
        changeState(() => this.#parts.onMessage(message));
        return NO_ANSWER;
      },
    };
  }

  /**
   * Brokers with different lists of peers would count different majorities. A master with another
   * `brokerName` would leave the group without a master in the routes.
   */
  #requireSender(header: Header, { from, to }: StreamMessage, connection: ServerConnection): Peer {
    const { brokerName: ownName, dLegerSelfId: ownId } = this.#parts.config;
    const describe = (id: string, { brokerName = ownName, group, peers }: Header): string =>
      `"${id}" of "${group}" with the name "${brokerName}" and the peers ${peers}`;
    const [found, expected] = [describe(to, header), describe(ownId, this.#header)];
    const peer = this.#peers.find(({ id }) => id === from && id !== ownId);
    if (peer !== undefined && found === expected) return peer;
    const reason = `it is from "${from}" for ${found}, this is ${expected}. Check brokerName, dLegerGroup, dLegerPeers and dLegerSelfId`;
    this.#strangers.raise({ reason });
    // An old DNS record may have led here. The sender looks the name up again.
    connection.destroy();
    throw new Failure('InvalidParameter', `Cannot take a Raft message: ${reason}`);
  }
}

function read(body: Buffer): StreamMessage {
  try {
    return decodeStreamMessage(body);
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof RangeError)) throw error;
    throw new Failure('MalformedRequest', `Cannot read a Raft message: ${error.message}`);
  }
}
