/** The first bytes of a connection, and both versions of the PROXY header. */
import { ok } from 'node:assert/strict';
import { detectProtocol, PROXY_V2 } from '../../../network/remoting/first-bytes.ts';
import { readProxyHeader } from '../../../network/remoting/proxy-header.ts';
import { MalformedFrame } from '../../../protocol/mod.ts';
import type { Parsers } from '../parser.ts';

export const parsers: Parsers = {
  header: {
    samples: [
      'PROXY TCP4 192.0.2.1 192.0.2.2 5000 10911\r\n',
      'PROXY TCP6 2001:db8::1 ::ffff:192.0.2.2 5000 10911\r\n',
      'PROXY UNKNOWN\r\n',
      Buffer.concat([PROXY_V2, Buffer.of(0x21, 0x11, 0, 12), Buffer.alloc(12, 7)]),
      Buffer.concat([PROXY_V2, Buffer.of(0x21, 0x21, 0, 40), Buffer.alloc(40)]),
    ],
    refusals: [MalformedFrame],
    read(input) {
      if (detectProtocol(input) !== 'PROXY protocol') return;
      const header = readProxyHeader(input);
      if (header === undefined) ok(input.length < 4096, 'The wait for the rest has no limit');
      else ok(header.bytes <= input.length, 'The header is longer than the input');
    },
  },
};
