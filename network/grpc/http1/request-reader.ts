/**
 * Reads the requests of HTTP/1.0 and HTTP/1.1 (RFC 9112). It copies nothing: it leaves an incomplete
 * head or line unread, and the caller passes those bytes again when more have arrived.
 *
 * The reader is strict, so that it never disagrees with a gateway about where a request ends. Lines
 * must end with CRLF, headers must not be folded, and a body must have one length or be chunked.
 *
 * Bounds: `HEAD_BYTES_MAX` for a head, and for the trailers; `LINE_BYTES_MAX` for a chunk's size line.
 */
import { HEADER_LIST_BYTES_MAX } from '../frames.ts';
import type { RefusalStatus } from '../http-call.ts';
import type { HttpRequest } from '../http-stream.ts';

export const HEAD_BYTES_MAX = HEADER_LIST_BYTES_MAX;
const LINE_BYTES_MAX = 256;
const CR = 0x0d;
const LF = 0x0a;
const SPACE = 0x20;
const EMPTY_LINE = Buffer.from('\r\n\r\n');

const REQUEST_LINE =
  /^([A-Z]+) (?:https?:\/\/[!-.0-~]*)?(\/[!-~\x80-\xff]*|\*) HTTP\/1\.([01])\r\n/;
const FIELD = /^[\w!#$%&'*+.^`|~-]+:[\t -~\x80-\xff]*$/;
const FIELDS = new RegExp(`(?:${FIELD.source.slice(1, -1)}\\r\\n)*$`, 'y');
const CHUNK_SIZE = /^([\da-f]{1,12})(?:[\t ]*;[\t -~]*)?$/i;
const CLOSE = /(?:^|[\t ,])close(?:$|[\t ,])/i;
const KEEP_ALIVE = /(?:^|[\t ,])keep-alive(?:$|[\t ,])/i;

export interface Http1Request extends HttpRequest {
  readonly isVersion10: boolean;
  readonly keepsAlive: boolean;
}

export interface RequestSink {
  onHead(request: Http1Request): void;
  onBody(buffer: Buffer, start: number, end: number): void;
  onEnd(): void;
}

/** The client gets the status and the message, and the connection is closed. */
export class MalformedRequest extends Error {
  override readonly name = 'MalformedRequest';
  readonly status: RefusalStatus;

  constructor(expected: string, status: RefusalStatus = 400) {
    super(`Cannot read the request: expected ${expected}`);
    this.status = status;
  }
}

type State = 'head' | 'body' | 'chunk size' | 'chunk' | 'chunk end' | 'trailers' | 'end';

export class RequestReader {
  readonly #sink: RequestSink;
  readonly #names: FieldNames;
  #state: State = 'head';
  /** The remaining bytes of the body or the chunk, or the remaining room for the trailers. */
  #leftBytes = 0;

  constructor(sink: RequestSink, names: FieldNames) {
    this.#names = names;
    this.#sink = sink;
  }

  /** Reads up to the end of one request, and returns how many bytes it took. Throws `MalformedRequest`. */
  push(bytes: Buffer): number {
    let at = 0;
    while (this.#state !== 'end') {
      const next = at < bytes.length ? this.#step(bytes, at) : at;
      if (next === at) return at;
      at = next;
    }
    this.#state = 'head';
    this.#sink.onEnd();
    return at;
  }

  #step(bytes: Buffer, start: number): number {
    if (this.#state === 'head') return this.#readHead(bytes, start);
    if (this.#state === 'body' || this.#state === 'chunk') return this.#readData(bytes, start);
    const bytesMax = this.#state === 'trailers' ? this.#leftBytes : LINE_BYTES_MAX;
    const end = bytes.indexOf(LF, start);
    if ((end < 0 ? bytes.length : end) - start > bytesMax) {
      throw new MalformedRequest('shorter lines between the chunks of the body, and after them');
    }
    if (end < 0) return start;
    if (end === start || bytes[end - 1] !== CR) throw new MalformedRequest('CRLF after each line');
    this.#readLine(bytes.toString('latin1', start, end - 1));
    return end + 1;
  }

  #readHead(bytes: Buffer, start: number): number {
    // Some clients send an empty line after a body.
    if (bytes[start] === CR && bytes[start + 1] === LF) return start + 2;
    const end = bytes.indexOf(EMPTY_LINE, start);
    if ((end < 0 ? bytes.length : end + 4) - start > HEAD_BYTES_MAX) {
      throw new MalformedRequest(`at most ${HEAD_BYTES_MAX} bytes of address and headers`, 431);
    }
    if (end < 0) {
      if (bytes.includes('\n\n', start)) throw new MalformedRequest('CRLF after each line');
      return start;
    }
    const request = parseHead(bytes.toString('latin1', start, end + 2), this.#names);
    const { contentBytes } = request;
    this.#leftBytes = contentBytes ?? 0;
    if (contentBytes === undefined) this.#state = 'chunk size';
    else this.#state = contentBytes === 0 ? 'end' : 'body';
    this.#sink.onHead(request);
    return end + 4;
  }

  #readData(bytes: Buffer, start: number): number {
    const end = Math.min(bytes.length, start + this.#leftBytes);
    this.#leftBytes -= end - start;
    if (this.#leftBytes === 0) this.#state = this.#state === 'body' ? 'end' : 'chunk end';
    this.#sink.onBody(bytes, start, end);
    return end;
  }

  #readLine(line: string): void {
    if (this.#state === 'chunk end') {
      if (line !== '') throw new MalformedRequest('as many bytes in a chunk as its size says');
      this.#state = 'chunk size';
    } else if (this.#state === 'chunk size') {
      const bytes = Number.parseInt(CHUNK_SIZE.exec(line)?.[1] ?? '', 16);
      if (Number.isNaN(bytes)) throw new MalformedRequest('the size of a chunk in hexadecimal');
      this.#state = bytes === 0 ? 'trailers' : 'chunk';
      this.#leftBytes = bytes === 0 ? HEAD_BYTES_MAX : bytes;
    } else if (line === '') this.#state = 'end';
    else if (FIELD.test(line)) this.#leftBytes -= line.length + 2;
    else throw new MalformedRequest('trailers in the form "name: value"');
  }
}

/** `text` includes the CRLF of the last header. */
function parseHead(text: string, names: FieldNames): Http1Request {
  const first = REQUEST_LINE.exec(text);
  if (first === null) {
    throw new MalformedRequest('a first line such as "POST /path HTTP/1.1", with %20 for a space');
  }
  FIELDS.lastIndex = first[0].length;
  if (!FIELDS.test(text)) throw new MalformedRequest('headers in the form "Name: value"');
  const headers = readFields(text, first[0].length, names);
  const isVersion10 = first[3] === '0';
  if (!isVersion10 && !headers.has('host')) throw new MalformedRequest('the header Host');
  const connection = headers.get('connection');
  const closes = connection !== undefined && CLOSE.test(connection);
  return {
    head: { method: first[1] as string, target: first[2] as string, headers },
    contentBytes: contentBytesOf(headers, isVersion10),
    isVersion10,
    keepsAlive: !closes && (!isVersion10 || KEEP_ALIVE.test(connection ?? '')),
  };
}

/** The values of a repeated name become one list. */
function readFields(text: string, first: number, names: FieldNames): Map<string, string> {
  const headers = new Map<string, string>();
  for (let at = first; at < text.length;) {
    const colon = text.indexOf(':', at);
    const name = names.find(text, at, colon);
    let start = colon + 1;
    let end = text.indexOf('\r', colon);
    at = end + 2;
    if (name === undefined) continue;
    while (start < end && text.charCodeAt(start) <= SPACE) start++;
    while (start < end && text.charCodeAt(end - 1) <= SPACE) end--;
    const value = text.slice(start, end);
    const before = headers.get(name);
    headers.set(name, before === undefined ? value : `${before}, ${value}`);
  }
  return headers;
}

/** Undefined for a chunked body. */
function contentBytesOf(headers: Map<string, string>, isVersion10: boolean): number | undefined {
  const length = headers.get('content-length');
  const coding = headers.get('transfer-encoding');
  if (coding === undefined) {
    if (length === undefined || /^\d{1,15}$/.test(length)) return Number(length ?? 0);
    throw new MalformedRequest('one number in Content-Length');
  }
  if (length === undefined && !isVersion10 && coding.toLowerCase() === 'chunked') return undefined;
  throw new MalformedRequest('either Content-Length, or HTTP/1.1 and "Transfer-Encoding: chunked"');
}

/** The headers that the connection itself needs. */
const OWN_NAMES = ['host', 'connection', 'content-length', 'transfer-encoding', 'expect'];
/** This bit makes a letter lower case. Of the other characters in names, it changes only `^` and `_`. */
const SMALL = 0x20;

/** The headers of HTTP/1 that a server reads. A name is compared in place, so no string is made for it. */
export class FieldNames {
  readonly #byLength: (string[] | undefined)[] = [];
  readonly #prefixes: readonly string[];

  /** `wanted` are the `headerNames` of an `HttpService`, with only letters, digits and `-`. */
  constructor(wanted: readonly string[]) {
    this.#prefixes = wanted.filter((name) => name.endsWith('-'));
    for (const name of [...OWN_NAMES, ...wanted]) (this.#byLength[name.length] ??= []).push(name);
  }

  /** Returns the header name at `text[start, end)` in lower case, or undefined if it is not wanted. */
  find(text: string, start: number, end: number): string | undefined {
    const names = this.#byLength[end - start];
    if (names !== undefined) for (const name of names) if (isAt(name, text, start)) return name;
    for (const prefix of this.#prefixes) {
      if (isAt(prefix, text, start)) return text.slice(start, end).toLowerCase();
    }
    return undefined;
  }
}

function isAt(name: string, text: string, start: number): boolean {
  for (let index = 0; index < name.length; index++) {
    if ((text.charCodeAt(start + index) | SMALL) !== name.charCodeAt(index)) return false;
  }
  return true;
}
