/**
 * A client for calls with one request and one response, to one server. It makes one call at a time, and
 * keeps its connection for the next call. After a connection failure or a timeout, it reconnects.
 *
 * Bounds: the client holds one request, and one response of at most `RESPONSE_BYTES_MAX`. Between two
 * requests it reads at most `INPUT_BYTES_MAX`. That limits its work and the number of pings it answers.
 */
import {
  type Address,
  assert,
  type Connection,
  type ConnectionEvents,
  formatAddress,
  NetworkError,
  type Runtime,
} from '../../runtime/mod.ts';
import { type Frame, FrameReader } from './frame-reader.ts';
import {
  ConnectionError,
  DEFAULT_WINDOW_BYTES,
  FLAG,
  FRAME,
  FRAME_HEAD_BYTES,
  INT31_MAX,
  MESSAGE_HEAD_BYTES,
  PAYLOAD_BYTES_MAX,
  PREFACE,
  readInt31,
  SETTING,
} from './frames.ts';
import { HeaderDecoder } from './header-decoder.ts';
import { HeaderNames } from './header-names.ts';
import { encodeField } from './response-headers.ts';
import { encodeSetting, readSettings } from './settings.ts';

/** A response must fit into half of the default stream window, which this client never enlarges. */
const RESPONSE_BYTES_MAX = 30_000;
const INPUT_BYTES_MAX = 256 * 1024;
/** With more unsent bytes than this, the server counts as not reading. A few ping answers must fit. */
const UNSENT_BYTES_MAX = 1024;
const NOTHING = Buffer.alloc(0);
const TABLE_SIZE_ZERO = 0x20;

export interface ClientOptions {
  readonly address: Address;
  /** `https` if the network of the runtime encrypts. */
  readonly scheme: 'http' | 'https';
}

export interface Request {
  readonly path: string;
  /** Names in lower case and values in ASCII; at most 8 KiB together. */
  readonly metadata: readonly (readonly [string, string])[];
  /** Do not change the buffer until the call has ended. It is not copied, to avoid full GCs. */
  readonly message: Buffer;
  readonly timeoutMs: number;
}

export interface Response {
  /** A gRPC status; `UNKNOWN` if the answer has none. */
  readonly status: number;
  readonly statusMessage: string;
  /** Empty if the answer has no message, or if the message is compressed. */
  readonly message: Buffer;
}

const UNKNOWN = 2;

export class GrpcClient {
  readonly #runtime: Pick<Runtime, 'clock' | 'network'>;
  readonly #options: ClientOptions;
  #link: Link | undefined;
  #isClosed = false;

  constructor(runtime: Pick<Runtime, 'clock' | 'network'>, options: ClientOptions) {
    this.#runtime = runtime;
    this.#options = options;
  }

  /** Resolves at once if the client is connected. Rejects with a `NetworkError`. */
  async connect(timeoutMs: number): Promise<void> {
    await this.#requireLink(timeoutMs);
  }

  /** Rejects with a `NetworkError`. The server may still have taken the request. */
  async call({ path, metadata, message, timeoutMs }: Request): Promise<Response> {
    const { clock } = this.#runtime;
    const { address, scheme } = this.#options;
    const endMs = clock.monotonicMs() + timeoutMs;
    const link = await this.#requireLink(timeoutMs);
    const leftMs = Math.max(1, Math.ceil(endMs - clock.monotonicMs()));
    const timer = clock.after(leftMs, () => {
      link.end(new NetworkError('TimedOut', `no answer within ${timeoutMs} ms`));
    });
    const fields: Request['metadata'] = [
      [':method', 'POST'],
      [':scheme', scheme],
      [':path', path],
      [':authority', formatAddress(address)],
      ['content-type', 'application/grpc'],
      ['te', 'trailers'],
      ['grpc-timeout', `${leftMs}m`],
      ...metadata,
    ];
    // The client announces that it uses no dynamic table, whatever size the server allows.
    const block = [TABLE_SIZE_ZERO, ...fields.flatMap((field) => encodeField(...field))];
    try {
      return await link.call(Buffer.from(block), message);
    } finally {
      timer.cancel();
    }
  }

  /** A running call and all later calls are rejected. */
  close(): void {
    this.#isClosed = true;
    this.#link?.end(closed());
  }

  async #requireLink(timeoutMs: number): Promise<Link> {
    if (this.#isClosed) throw closed();
    if (this.#link?.isUsable === true) return this.#link;
    this.#link?.end(closed());
    const link = (this.#link = new Link());
    link.start(await this.#runtime.network.dial(this.#options.address, link, timeoutMs));
    return link;
  }
}

function closed(): NetworkError {
  return new NetworkError('Reset', 'the connection is closed');
}

interface RunningCall extends PromiseWithResolvers<Response> {
  readonly unsent: Buffer[];
  windowBytes: number;
  received: Buffer;
}

class Link implements ConnectionEvents {
  readonly mustWait = false;
  readonly #reader = new FrameReader(this, 'server');
  readonly #names = new HeaderNames([':status', 'grpc-status', 'grpc-message']);
  readonly #headers = new HeaderDecoder(this.#names);
  #connection: Connection | undefined;
  #output: Buffer[] = [PREFACE];
  #failure: NetworkError | undefined;
  #isLeaving = false;
  #inputBytes = 0;
  #streamId = -1;
  #call: RunningCall | undefined;
  #windowBytes = DEFAULT_WINDOW_BYTES;
  #initialWindowBytes = DEFAULT_WINDOW_BYTES;

  constructor() {
    this.#addFrame(FRAME.SETTINGS, 0, 0, encodeSetting(SETTING.ENABLE_PUSH, 0));
  }

  get isUsable(): boolean {
    if (this.#connection === undefined || this.#failure !== undefined) return false;
    const isRead = this.#connection.unsentBytes <= UNSENT_BYTES_MAX;
    return isRead && !this.#isLeaving && this.#streamId < INT31_MAX;
  }

  start(connection: Connection): void {
    this.#connection = connection;
    if (this.#failure === undefined) this.#flush();
    else connection.destroy();
  }

  call(block: Buffer, message: Buffer): Promise<Response> {
    assert(this.#call === undefined, 'one call at a time');
    assert(block.length <= PAYLOAD_BYTES_MAX, 'headers that fit into a frame');
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const head = Buffer.alloc(MESSAGE_HEAD_BYTES);
    head.writeUInt32BE(message.length, 1);
    const unsent = message.length === 0 ? [head] : [head, message];
    const outcome = Promise.withResolvers<Response>();
    this.#call = { ...outcome, unsent, windowBytes: this.#initialWindowBytes, received: NOTHING };
    this.#streamId += 2;
    this.#inputBytes = 0;
    this.#addFrame(FRAME.HEADERS, FLAG.END_HEADERS, this.#streamId, block);
    this.#flush();
    return outcome.promise;
  }

  end(failure: NetworkError): void {
    this.#failure ??= failure;
    this.#call?.reject(failure);
    this.#call = undefined;
    this.#connection?.destroy();
  }

  onData(bytes: Buffer): void {
    this.#inputBytes += bytes.length;
    if (this.#inputBytes > INPUT_BYTES_MAX) {
      const reason = `the server sent more than ${INPUT_BYTES_MAX} bytes since the last request`;
      this.end(new NetworkError('Other', reason));
      return;
    }
    try {
      this.#reader.push(bytes);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.end(new NetworkError('Other', `the answer is not valid gRPC: ${error.message}`));
    }
  }

  onDrain(): void {
    // Nothing to do. If the server answers before the whole request is sent, `#finish` disconnects.
  }

  onClose(error?: Error): void {
    this.end(new NetworkError('Reset', error?.message ?? 'the server closed the connection'));
  }

  onInputEnd(): void {
    this.#flush();
  }

  onFrame(frame: Frame): void {
    const { type, streamId, flags, buffer, start, end } = frame;
    const call = streamId === this.#streamId ? this.#call : undefined;
    if (streamId === 0) this.#onConnectionFrame(frame);
    else if (type === FRAME.DATA) this.#onContent(frame, call);
    else if (type === FRAME.HEADERS) this.#headers.decode(buffer, start, end);
    if (call === undefined || call !== this.#call) return;
    if (type === FRAME.WINDOW_UPDATE) call.windowBytes += readInt31(buffer, start);
    else if (type === FRAME.RST_STREAM) {
      const code = buffer.readUInt32BE(start);
      this.end(new NetworkError('Reset', `the server reset the call with code ${code}`));
    } else if (type <= FRAME.HEADERS && (flags & FLAG.END_STREAM) !== 0) this.#finish(call);
  }

  #onConnectionFrame(frame: Frame): void {
    const { type, flags, buffer, start, end } = frame;
    if (type === FRAME.SETTINGS) this.#onSettings(frame);
    else if (type === FRAME.WINDOW_UPDATE) this.#windowBytes += readInt31(buffer, start);
    else if (type === FRAME.PING && (flags & FLAG.ACK) === 0) {
      this.#addFrame(FRAME.PING, FLAG.ACK, 0, Buffer.from(buffer.subarray(start, end)));
    } else if (type === FRAME.GOAWAY) {
      this.#isLeaving = true;
      const isServed = this.#call !== undefined && readInt31(buffer, start) >= this.#streamId;
      if (!isServed) this.end(new NetworkError('Reset', 'the server is closing the connection'));
    }
  }

  #onSettings(frame: Frame): void {
    const settings = readSettings(frame);
    if (settings === undefined) return;
    const { initialWindow = this.#initialWindowBytes } = settings;
    if (this.#call) this.#call.windowBytes += initialWindow - this.#initialWindowBytes;
    this.#initialWindowBytes = initialWindow;
    this.#addFrame(FRAME.SETTINGS, FLAG.ACK, 0, NOTHING);
  }

  #onContent({ buffer, start, end, payloadBytes }: Frame, call: RunningCall | undefined): void {
    if (payloadBytes === 0) return;
    const increment = Buffer.alloc(4);
    increment.writeUInt32BE(payloadBytes);
    this.#addFrame(FRAME.WINDOW_UPDATE, 0, 0, increment);
    if (call === undefined) return;
    call.received = Buffer.concat([call.received, buffer.subarray(start, end)]);
    if (call.received.length <= RESPONSE_BYTES_MAX) return;
    this.end(new NetworkError('Other', `the answer has more than ${RESPONSE_BYTES_MAX} bytes`));
  }

  #finish({ received, unsent, resolve }: RunningCall): void {
    const [http = '200', status, text = ''] = this.#names.metadataSlots.map((slot) =>
      this.#headers.values[slot]?.toString(),
    );
    const hasStatus = status !== undefined && /^\d{1,2}$/.test(status);
    this.#call = undefined;
    resolve({
      status: hasStatus ? Number(status) : UNKNOWN,
      statusMessage: hasStatus ? decodePercent(text) : `HTTP status ${http} without a gRPC status`,
      message: received[0] === 0 ? received.subarray(MESSAGE_HEAD_BYTES) : NOTHING,
    });
    // Close the connection if the server has answered before the whole request was sent.
    if (unsent.length > 0) this.end(closed());
  }

  /** Writes all frames so far, and as much of the request as flow control allows. */
  #flush(): void {
    const call = this.#call;
    const connection = this.#connection;
    if (connection === undefined) return;
    if (call !== undefined) this.#addRequest(call);
    if (this.#output.length > 0) connection.writeAll(this.#output);
    this.#output = [];
  }

  #addRequest(call: RunningCall): void {
    const { unsent } = call;
    for (let part = unsent[0]; part !== undefined; part = unsent[0]) {
      const bytes = Math.min(part.length, call.windowBytes, this.#windowBytes, PAYLOAD_BYTES_MAX);
      if (bytes <= 0) return;
      if (bytes < part.length) unsent[0] = part.subarray(bytes);
      else unsent.shift();
      call.windowBytes -= bytes;
      this.#windowBytes -= bytes;
      const flags = unsent.length === 0 ? FLAG.END_STREAM : 0;
      this.#addFrame(FRAME.DATA, flags, this.#streamId, part.subarray(0, bytes));
    }
  }

  #addFrame(type: number, flags: number, streamId: number, payload: Buffer): void {
    const head = Buffer.alloc(FRAME_HEAD_BYTES);
    head.writeInt32BE((payload.length << 8) | type);
    head[4] = flags;
    head.writeInt32BE(streamId, 5);
    this.#output.push(head, payload);
  }
}

/** Invalid escapes are left unchanged. */
function decodePercent(text: string): string {
  const bytes = text.replaceAll(/%([\da-f]{2})/gi, (_, hex: string) =>
    String.fromCodePoint(Number.parseInt(hex, 16)),
  );
  return Buffer.from(bytes, 'latin1').toString();
}
