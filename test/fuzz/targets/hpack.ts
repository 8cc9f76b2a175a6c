/** Header blocks of HTTP/2. Each is read twice, so that it meets the table that it has filled. */
import { hpackString, integer, requestBlock } from '../../../network/grpc/fixtures/wire.ts';
import { ConnectionError } from '../../../network/grpc/frames.ts';
import { HEADER_BLOCK_BYTES_MAX } from '../../../network/grpc/header-decoder.ts';
import { HeaderNames } from '../../../network/grpc/header-names.ts';
import { RequestHeaders } from '../../../network/grpc/request-headers.ts';
import type { Parsers } from '../parser.ts';

const names = new HeaderNames(['x-id']);

export const parsers: Parsers = {
  block: {
    samples: [
      requestBlock('/a/B', {
        'grpc-timeout': '3000m',
        'grpc-encoding': 'gzip',
        'content-length': '5',
        te: 'trailers',
      }),
      Buffer.concat([
        integer(0x20, 0x1f, 200),
        Buffer.of(0x83, 0x86, 0x44),
        hpackString('/a/B', true),
        Buffer.of(0x40),
        hpackString('x-id', true),
        hpackString('rare {~} \u00ff', true),
        integer(0x80, 0x7f, 62),
      ]),
    ],
    refusals: [ConnectionError],
    read(input) {
      const headers = new RequestHeaders(names);
      return [1, 2].map(() => {
        // The reader of frames refuses longer blocks.
        headers.decode(input, 0, Math.min(input.length, HEADER_BLOCK_BYTES_MAX));
        return [
          headers.isHttpRequest,
          headers.areTrailers,
          headers.metadata,
          headers.findRefusal(),
        ];
      });
    },
  },
};
