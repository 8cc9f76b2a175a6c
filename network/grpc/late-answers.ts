/** The answer to plain HTTP requests that have waited too long, encoded once for each version. */
import type { LateAnswer } from './http-call.ts';
import { encodeHead } from './http1/response-writer.ts';
import { httpHeaders } from './response-headers.ts';

export interface LateAnswers {
  readonly body: Buffer;
  readonly http2Headers: Buffer;
  /** The whole response, for a connection that stays open. */
  readonly http1: Buffer;
}

export function encodeLateAnswers(answer: LateAnswer): LateAnswers {
  const { headers } = answer;
  const body = Buffer.from(answer.body);
  const head = encodeHead({ status: 429, headers, framing: body.length, connection: undefined });
  const http1 = Buffer.concat([Buffer.from(head), body]);
  return { body, http2Headers: httpHeaders(429, headers), http1 };
}
