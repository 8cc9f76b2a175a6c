/** Remoting frames. The scanner must also agree with the decoder. */
import { equal } from 'node:assert/strict';
import { FrameCutter } from '../../../network/remoting/frame-cutter.ts';
import {
  type Command,
  copyUnescaped,
  decodeCommand,
  encodeCommand,
  Failure,
  type HeaderScan,
  HeaderScans,
  MalformedFrame,
  NamedFields,
  ScannedSignature,
  SigningKey,
  signed,
} from '../../../protocol/mod.ts';
import {
  brokerRequests,
  controllerRequests,
  nameServerRequests,
  type RequestRow,
} from '../../../protocol/requests/mod.ts';
import { inPieces, type Parser, type Parsers } from '../parser.ts';

const rows = [brokerRequests, nameServerRequests, controllerRequests].flatMap((table) =>
  Object.values<RequestRow>(table),
);
const rowsByCode = Map.groupBy(rows, ({ code }) => code);
const scans = new HeaderScans();
const signature = new ScannedSignature();
const key = new SigningKey('secret');
const named = new NamedFields(['topic', 'queueId', 'AccessKey', 'Signature']);
const refusals = [MalformedFrame, Failure];

function frames(serialization: Command['serialization']): Buffer[] {
  return rows
    .filter(({ code }) => [11, 17, 29, 30, 103, 310].includes(code))
    .map(({ code, request }) => {
      const fields = Object.fromEntries(
        request.rows.map(({ key, field }) => [key, field.expected === 'text' ? 'a\u0001é' : '12']),
      );
      const header = { code, language: 0, version: 479, opaque: 7, flag: 0, remark: 'r', fields };
      const command = { ...header, serialization, body: Buffer.alloc(0) };
      return encodeCommand(signed(command, { accessKey: 'user', secretKey: 'secret' }));
    });
}

function readFrame(frame: Buffer): void {
  const scan = scans.for(frame, 0);
  const isScanned = scan.scan(frame, 0, frame.length);
  if (isScanned && signature.read(scan, frame)) signature.isSignedWith(key);
  if (isScanned && named.find(scan, frame)) {
    named.text(scan, frame, 0);
    named.number(scan, frame, 1);
  }
  const command = decodeCommand(frame);
  if (isScanned) checkScan(scan, frame, command);
  for (const { request } of rowsByCode.get(command.code) ?? []) {
    request.encode(request.decode(command.fields));
  }
}

function checkScan(scan: HeaderScan, frame: Buffer, command: Command): void {
  for (const name of ['code', 'opaque', 'flag', 'version'] as const) {
    equal(scan[name], command[name]);
  }
  for (const name of ['topic', 'b', 'i']) {
    const index = name.length === 1 ? scan.field(name.charCodeAt(0)) : scan.find(frame, name);
    if (index < 0) continue;
    const value = Buffer.from(frame.subarray(scan.valueStart(index), scan.valueEnd(index)));
    const end = scan.escaped[index] ? copyUnescaped(value, 0, value, 0, value.length) : undefined;
    equal(value.toString('utf8', 0, end), command.fields[name]?.toWellFormed());
  }
}

/** Puts right lengths before the header. */
function headers(serialization: Command['serialization'], ...more: string[]): Parser {
  return {
    samples: [...frames(serialization).map((frame) => frame.subarray(8)), ...more],
    refusals,
    read(header) {
      const frame = Buffer.concat([Buffer.alloc(8), header]);
      frame.writeInt32BE(header.length + 4);
      frame.writeInt32BE(header.length | (serialization === 'JSON' ? 0 : 1 << 24), 4);
      readFrame(frame);
    },
  };
}

export const parsers: Parsers = {
  jsonHeader: headers(
    'JSON',
    '{"code":"9","language":1,"remark":[[1]],"extFields":{"a":{"b":[null]},"c":9007199254740993}}',
    '{ "code" : 9, "x":true, "extFields":{"topic":"\\ud83d\\ude00\\n\\u00e9","b":-5}}',
  ),
  binaryHeader: headers('ROCKETMQ'),
  stream: {
    samples: [...frames('JSON'), ...frames('ROCKETMQ')],
    refusals,
    read(input) {
      const cutter = new FrameCutter();
      let count = 0;
      const onFrame = (buffer: Buffer, start: number, end: number): boolean => {
        readFrame(buffer.subarray(start, end));
        return ++count !== 2;
      };
      for (const piece of inPieces(input)) {
        cutter.completedBy(piece);
        cutter.push(piece, onFrame);
      }
      cutter.resume(onFrame);
      const head = cutter.abandon();
      if (head !== undefined) decodeCommand(head);
    },
  },
};
