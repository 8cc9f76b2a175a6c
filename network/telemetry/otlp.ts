/**
 * The parts of OTLP 1 that spans and metrics share: the tags of its fields, attributes, times, and
 * the frame of a request. Fields are written directly, without an object for each message.
 */
import { WIRE, WireWriter } from '../../protocol/mod.ts';

export type Attributes = Readonly<Record<string, string | number | boolean | undefined>>;

const varint = (field: number): number => field * 8 + WIRE.varint;
const fixed = (field: number): number => field * 8 + WIRE.fixed64;
const nested = (field: number): number => field * 8 + WIRE.delimited;

export const TAG = {
  /** The fields on the path from a request down to its spans or metrics. */
  request: { ofResource: nested(1), resource: nested(1), ofScope: nested(2), item: nested(2) },
  resource: { attribute: nested(1) },
  scope: { scope: nested(1), name: nested(1), schemaUrl: nested(3) },
  response: { partialSuccess: nested(1), rejected: varint(1), reason: nested(2) },
  attribute: {
    key: nested(1),
    value: nested(2),
    text: nested(1),
    flag: varint(2),
    int: varint(3),
    list: nested(5),
    element: nested(1),
  },
  span: {
    traceId: nested(1),
    spanId: nested(2),
    parentId: nested(4),
    name: nested(5),
    kind: varint(6),
    start: fixed(7),
    end: fixed(8),
    attribute: nested(9),
    status: nested(15),
  },
  status: { message: nested(2), code: varint(3) },
  metric: {
    name: nested(1),
    description: nested(2),
    unit: nested(3),
    gauge: nested(5),
    counter: nested(7),
    histogram: nested(9),
  },
  data: { point: nested(1), temporality: varint(2), isMonotonic: varint(3) },
  point: { start: fixed(2), time: fixed(3) },
  number: { double: fixed(4), int: fixed(6), attribute: nested(7) },
  histogram: {
    count: fixed(4),
    sum: fixed(5),
    counts: nested(6),
    bounds: nested(7),
    attribute: nested(9),
  },
} as const;

const WORD = 2 ** 32;

/** The sender of the data. Its `service.name` is `gantry-` plus the role. */
export interface Source {
  readonly role: 'broker' | 'controller' | 'proxy';
  readonly cluster: string;
  /** Tells the replicas of a group apart. */
  readonly instance: string;
}

export class OtlpWriter extends WireWriter {
  /** Begins a nested message; pass the result to `close`. */
  begin(tag: number): number {
    this.varint(tag);
    return this.open();
  }

  textField(tag: number, value: string): void {
    this.varint(tag);
    this.text(value);
  }

  numberField(tag: number, value: number): void {
    this.varint(tag);
    this.varint(value);
  }

  /** Writes a fixed64 or sfixed64, without a tag. */
  long(value: number): void {
    this.fixed64(Math.floor(value / WORD), value);
  }

  /** Writes a time in nanoseconds. A double limits the precision to a quarter of a microsecond. */
  time(tag: number, ms: number): void {
    this.varint(tag);
    this.long(Math.max(0, ms) * 1e6);
  }

  attribute(tag: number, key: string, value: string | number | boolean): void {
    const pair = this.begin(tag);
    this.textField(TAG.attribute.key, key);
    const any = this.begin(TAG.attribute.value);
    if (typeof value === 'string') this.textField(TAG.attribute.text, value);
    else if (typeof value === 'number') this.numberField(TAG.attribute.int, Math.round(value));
    else this.numberField(TAG.attribute.flag, Number(value));
    this.close(any);
    this.close(pair);
  }

  listAttribute(tag: number, key: string, texts: readonly string[]): void {
    const pair = this.begin(tag);
    this.textField(TAG.attribute.key, key);
    const any = this.begin(TAG.attribute.value);
    const list = this.begin(TAG.attribute.list);
    for (const text of texts) {
      const element = this.begin(TAG.attribute.element);
      this.textField(TAG.attribute.text, text);
      this.close(element);
    }
    for (const start of [list, any, pair]) this.close(start);
  }

  attributes(tag: number, attributes: Attributes): void {
    for (const key in attributes) {
      const value = attributes[key];
      if (value !== undefined) this.attribute(tag, key, value);
    }
  }

  /** Returns a copy of the content, and empties the writer. */
  take(): Buffer {
    const bytes = Buffer.allocUnsafeSlow(this.at);
    this.buffer.copy(bytes, 0, 0, this.at);
    this.at = 0;
    return bytes;
  }

  /**
   * Begins a request whose items follow. Returns a function that ends the request and gives its bytes,
   * which are valid until the writer is used again.
   */
  beginRequest(source: Source, scope: { name: string; schemaUrl?: string }): () => Buffer {
    const ofResource = this.begin(TAG.request.ofResource);
    const resource = this.begin(TAG.request.resource);
    this.attributes(TAG.resource.attribute, {
      'service.name': `gantry-${source.role}`,
      'service.namespace': source.cluster || undefined,
      'service.instance.id': source.instance,
    });
    this.close(resource);
    const ofScope = this.begin(TAG.request.ofScope);
    const named = this.begin(TAG.scope.scope);
    this.textField(TAG.scope.name, scope.name);
    this.close(named);
    if (scope.schemaUrl !== undefined) this.textField(TAG.scope.schemaUrl, scope.schemaUrl);
    return () => {
      this.close(ofScope);
      this.close(ofResource);
      const request = this.buffer.subarray(0, this.at);
      this.at = 0;
      return request;
    };
  }
}
