/** Checks that a successful answer is complete. A cut answer must not be mistaken for a short answer. */
import type { HttpAnswer } from '../runtime/mod.ts';
import { Refusal } from './refusals.ts';

const CONTENT_RANGE = /^bytes (\d+)-(\d+)\/(\d+|\*)$/;

/** Without a length or chunks, only the end of the connection ends the body. */
export function requireWholeObject({ headers, status }: HttpAnswer): void {
  const isChunked = /chunked$/i.test(headers['transfer-encoding'] ?? '');
  if (status === 200 && (isChunked || headers['content-length'] !== undefined)) return;
  throw new Refusal(
    'the answer may be only a part of the object; let proxies pass on the status and Content-Length',
    'wait',
  );
}

/** The range may be shorter only at the end of the object. */
export function requireRange(answer: HttpAnswer, position: number, bytes: number): void {
  const { body, headers, status } = answer;
  if (status === 200) {
    throw new Refusal(
      'the answer has the whole object; use a storage that reads ranges',
      'give up',
    );
  }
  const [, first, last, size] = CONTENT_RANGE.exec(headers['content-range'] ?? '') ?? [];
  const end = Math.min(position + bytes, size === '*' ? Infinity : Number(size));
  if (Number(first) === position && Number(last) + 1 === end && body.length === end - position) {
    return;
  }
  throw new Refusal('the answer has another range; check the proxies before the storage', 'wait');
}

/** The library treats a page that is not a list as an empty list, and a cut page as the last page. */
export function requireWholeList({ body }: HttpAnswer): void {
  if (!body.includes('ListBucketResult')) throw new Error('no list');
  if (body.indexOf('ListBucketResult') < body.lastIndexOf('ListBucketResult')) return;
  throw new Refusal('the list is cut; check the network to the storage', 'wait');
}
