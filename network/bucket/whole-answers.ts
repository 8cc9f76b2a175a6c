/** Checks that a successful answer is complete, so that a truncated answer is not taken as whole. */
import type { HttpAnswer } from '../../runtime/mod.ts';
import { Refusal } from './refusals.ts';

const CONTENT_RANGE = /^bytes (\d+)-(\d+)\/(\d+|\*)$/;
const LIST_START = /^[^<]*(?:<\?xml[^>]*>\s*)?<ListBucketResult[\s>]/;

/** Requires a length or chunked encoding, to tell a broken connection from the end of the body. */
export function requireWholeObject(answer: HttpAnswer): void {
  const { headers, status } = answer;
  requireNoPage(answer);
  const isChunked = /chunked$/i.test(headers['transfer-encoding'] ?? '');
  if (status === 200 && (isChunked || headers['content-length'] !== undefined)) return;
  throw new Refusal(
    'the answer may be only a part of the object; let proxies pass on the status and Content-Length',
    'wait',
  );
}

/** Requires the range that was asked for. It may be shorter only at the end of the object. */
export function requireRange(answer: HttpAnswer, position: number, bytes: number): void {
  const { body, headers, status } = answer;
  requireNoPage(answer);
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

/** Requires a complete list. s3mini would read any other answer as an empty list or a last page. */
export function requireWholeList({ body, status }: HttpAnswer): void {
  const text = body.toString('latin1');
  if (status !== 200 || !LIST_START.test(text)) throw new Error('no list');
  if (text.trimEnd().endsWith('</ListBucketResult>')) return;
  throw new Refusal('the list is cut; check the network to the storage', 'wait');
}

/** The number of objects that a list has, for a comparison with those that were understood. */
export function countListed({ body }: HttpAnswer): number {
  return body.toString('latin1').split('<Contents').length - 1;
}

/** Whether the answer to a write has the checksum of the object. Server-side encryption hides it. */
export function hasChecksum({ headers }: HttpAnswer, md5: Buffer): boolean {
  return headers['etag']?.replaceAll('"', '').toLowerCase() === md5.toString('hex');
}

/** No object is stored as HTML, so such an answer is the page of a proxy, as during maintenance. */
function requireNoPage({ headers }: HttpAnswer): void {
  if (!/^text\/html/i.test(headers['content-type'] ?? '')) return;
  throw new Refusal('the answer is a web page; check the proxies before the storage', 'wait');
}
