/** Interprets a decoded header block as a gRPC call or a plain HTTP request, or refuses it. */
import { GRPC_STATUS } from './call.ts';
import { HEADER_LIST_BYTES_MAX } from './frames.ts';
import { HeaderDecoder, INVALID_TIMEOUT } from './header-decoder.ts';
import { type HeaderNames, SLOT } from './header-names.ts';
import type { RequestHead } from './http-call.ts';
import { refusalHeaders } from './response-headers.ts';

const { INTERNAL, RESOURCE_EXHAUSTED, UNIMPLEMENTED } = GRPC_STATUS;
/** The path of a gRPC method is `/service/method`. */
const LONGER_THAN_A_METHOD = /^\/[^/]*\/[^/]*\//;

export class RequestHeaders extends HeaderDecoder {
  readonly #metadataSlots: readonly number[];
  readonly #httpSlots: HeaderNames['httpSlots'];
  #metadata: readonly (string | undefined)[];
  #acceptedType = 'application/grpc';

  constructor(names: HeaderNames) {
    super(names);
    this.#metadataSlots = names.metadataSlots;
    this.#httpSlots = names.httpSlots;
    this.#metadata = this.#copyMetadata();
  }

  get isHttpRequest(): boolean {
    const { values } = this;
    const isComplete = values[SLOT.METHOD] !== undefined && values[SLOT.SCHEME] !== undefined;
    const te = this.#text(SLOT.TE) ?? 'trailers';
    const isTeValid = te === 'trailers' || te.toLowerCase() === 'trailers';
    const isLengthValid = !Number.isNaN(this.contentBytes);
    return isComplete && this.path !== '' && !this.isMalformed && isTeValid && isLengthValid;
  }

  get areTrailers(): boolean {
    const pseudoValues = this.values.slice(0, SLOT.AUTHORITY + 1);
    return !this.isMalformed && pseudoValues.every((value) => value === undefined);
  }

  /** The value of `content-length`; NaN if it is no number. */
  get contentBytes(): number | undefined {
    const text = this.#text(SLOT.CONTENT_LENGTH);
    if (text === undefined) return undefined;
    return /^\d+$/.test(text) ? Number(text) : Number.NaN;
  }

  get expectsContinue(): boolean {
    return (
      this.listed.includes('expect') &&
      this.head.headers.get('expect')?.toLowerCase() === '100-continue'
    );
  }

  get method(): string {
    return this.#text(SLOT.METHOD) ?? '';
  }

  get path(): string {
    return this.#text(SLOT.PATH) ?? '';
  }

  /** The type alone does not tell, because the body of a plain request may have any type. */
  get isMeantAsGrpc(): boolean {
    const hasType = /^application\/grpc/i.test(this.#text(SLOT.CONTENT_TYPE) ?? '');
    return hasType && !LONGER_THAN_A_METHOD.test(this.path);
  }

  get head(): RequestHead {
    const headers = new Map<string, string>();
    for (const [name, slot] of this.#httpSlots) {
      const value = this.#text(slot);
      if (value === undefined) continue;
      let earlier = '';
      for (const one of this.replaced) if (one[0] === slot) earlier += `${one[1]}, `;
      headers.set(name, earlier + value);
    }
    for (let index = 0; index < this.listed.length; index += 2) {
      const [name = '', value = ''] = this.listed.slice(index, index + 2);
      headers.set(name, headers.has(name) ? `${headers.get(name)}, ${value}` : value);
    }
    return { method: this.method, target: this.path, headers };
  }

  get isGzip(): boolean {
    return this.values[SLOT.ENCODING] === 'gzip';
  }

  get timeoutMs(): number {
    const value = this.values[SLOT.TIMEOUT];
    return typeof value === 'number' ? value : Infinity;
  }

  /** Returns the same array as for the previous call, unless a value has changed. */
  get metadata(): readonly (string | undefined)[] {
    const slots = this.#metadataSlots;
    for (let index = 0; index < slots.length; index++) {
      if (this.#metadata[index] !== this.#text(slots[index] ?? 0)) {
        this.#metadata = this.#copyMetadata();
      }
    }
    return this.#metadata;
  }

  /** The response headers that refuse an invalid gRPC call; undefined if the call is valid. */
  findRefusal(): Buffer | undefined {
    if (this.listBytes > HEADER_LIST_BYTES_MAX) {
      return refusalHeaders(
        431,
        RESOURCE_EXHAUSTED,
        `Expected at most ${HEADER_LIST_BYTES_MAX} bytes of headers, is ${this.listBytes}`,
      );
    }
    const { method } = this;
    if (method !== 'POST') {
      return refusalHeaders(405, INTERNAL, `Expected the method POST, is "${method}"`);
    }
    const type = this.#text(SLOT.CONTENT_TYPE) ?? '';
    if (type !== this.#acceptedType && !/^application\/grpc(?:$|[+;])/i.test(type)) {
      return refusalHeaders(
        415,
        INTERNAL,
        `Expected the content type application/grpc, is "${type}"`,
      );
    }
    this.#acceptedType = type;
    const encoding = this.#text(SLOT.ENCODING) ?? 'identity';
    if (encoding !== 'identity' && encoding !== 'gzip') {
      return refusalHeaders(
        200,
        UNIMPLEMENTED,
        `Expected the encoding identity or gzip, is "${encoding}"`,
      );
    }
    if (this.timeoutMs !== INVALID_TIMEOUT) return undefined;
    return refusalHeaders(
      200,
      INTERNAL,
      'Expected digits and a unit in grpc-timeout, such as 3000m',
    );
  }

  #copyMetadata(): (string | undefined)[] {
    return this.#metadataSlots.map((slot) => this.#text(slot));
  }

  #text(slot: number): string | undefined {
    const value = this.values[slot];
    return typeof value === 'string' ? value : undefined;
  }
}
