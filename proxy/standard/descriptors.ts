/**
 * Describes services in the format of Google's `descriptor.proto`, from the tables of their codecs.
 * So a description has the fields that the proxy reads and writes, and its enums are numbers.
 */

import { WireWriter } from '../../protocol/mod.ts';
import {
  bool,
  type Decoded,
  type FieldType,
  int,
  type Kind,
  long,
  type MessageCodec,
  message,
  repeated,
  type Table,
  text,
  type Written,
} from '../api/protobuf.ts';

export interface MethodRow {
  readonly request: Pick<Kind<unknown>, 'type'>;
  readonly response: Pick<Kind<unknown>, 'type'>;
  readonly streams?: 'responses' | 'both';
}

export interface DescribedFile {
  readonly name: string;
  readonly symbols: readonly string[];
  readonly bytes: Buffer;
}

const SCALARS: Readonly<Record<string, number>> = {
  float: 2,
  int64: 3,
  int32: 5,
  'packed int32': 5,
  bool: 8,
  string: 9,
  bytes: 12,
};
const MESSAGE = 11;
const LABEL = { optional: 1, repeated: 3 };

const fieldDescriptor = message({
  name: [1, text],
  number: [3, int],
  label: [4, int],
  type: [5, int],
  typeName: [6, text],
  jsonName: [10, text],
});
const messageDescriptor = message({ name: [1, text], field: [2, repeated(fieldDescriptor)] });
const methodDescriptor = message({
  name: [1, text],
  inputType: [2, text],
  outputType: [3, text],
  clientStreaming: [5, bool],
  serverStreaming: [6, bool],
});
const fileDescriptor = message({
  name: [1, text],
  packageName: [2, text],
  dependency: [3, repeated(text)],
  messageType: [4, repeated(messageDescriptor)],
  service: [6, repeated(message({ name: [1, text], method: [2, repeated(methodDescriptor)] }))],
  syntax: [12, text],
});

type Described<C extends MessageCodec<unknown>> = Written<Decoded<C>>;

/** The message types of one file. Each type is named after the place of its first use. */
class Types {
  readonly #packageName: string;
  readonly #names = new Map<Table, string>();
  readonly #messages: Described<typeof messageDescriptor>[] = [];

  constructor(packageName: string) {
    this.#packageName = packageName;
  }

  /** Returns the full name of a message type, and adds the type if it is new. */
  nameOf(type: FieldType, name: string): string {
    if (typeof type === 'string') return `.google.protobuf.${type}`;
    const known = this.#names.get(type);
    if (known !== undefined) return known;
    const fullName = `.${this.#packageName}.${name}`;
    this.#names.set(type, fullName);
    const field = Object.entries(type).map((row) => this.#describeField(name, row));
    this.#messages.push({ name, field });
    return fullName;
  }

  toFile(parts: Described<typeof fileDescriptor> & { readonly name: string }): DescribedFile {
    const packageName = this.#packageName;
    const messageType = this.#messages;
    const writer = new WireWriter();
    fileDescriptor.encode(writer, { ...parts, packageName, messageType, syntax: 'proto3' });
    return {
      name: parts.name,
      symbols: [...messageType, ...(parts.service ?? [])].map(
        ({ name }) => `${packageName}.${name}`,
      ),
      bytes: Buffer.from(writer.buffer.subarray(0, writer.at)),
    };
  }

  #describeField(
    owner: string,
    [jsonName, [number, { type, isRepeated }]]: [string, Table[string]],
  ): Described<typeof fieldDescriptor> {
    const scalar = typeof type === 'string' ? SCALARS[type] : undefined;
    const ownName = owner + jsonName.charAt(0).toUpperCase() + jsonName.slice(1);
    return {
      name: jsonName.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
      jsonName,
      number,
      label: isRepeated || type === 'packed int32' ? LABEL.repeated : LABEL.optional,
      type: scalar ?? MESSAGE,
      typeName: scalar === undefined ? this.nameOf(type, ownName) : undefined,
    };
  }
}

/** The files that every service depends on. */
export const GOOGLE_FILES = ['Duration', 'Timestamp'].map((name) => {
  const types = new Types('google.protobuf');
  types.nameOf({ seconds: [1, long], nanos: [2, int] }, name);
  return types.toFile({ name: `google/protobuf/${name.toLowerCase()}.proto` });
});

export function describeService(
  fullName: string,
  rows: Readonly<Record<string, MethodRow>>,
): DescribedFile {
  const dot = fullName.lastIndexOf('.');
  const types = new Types(fullName.slice(0, dot));
  const method = Object.entries(rows).map(([name, { request, response, streams }]) => ({
    name,
    inputType: types.nameOf(request.type, `${name}Request`),
    outputType: types.nameOf(response.type, `${name}Response`),
    clientStreaming: streams === 'both',
    serverStreaming: streams !== undefined,
  }));
  return types.toFile({
    name: `${fullName.replaceAll('.', '/')}.proto`,
    dependency: GOOGLE_FILES.map(({ name }) => name),
    service: [{ name: fullName.slice(dot + 1), method }],
  });
}
