import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { makeCertificate } from '../../runtime/mod.ts';
import { expiryMsOf, nextMounted, nextOffer, whyUnusable } from './certificates.ts';
import type { SecretContent } from './secret.ts';

const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000];
const START_MS = Date.UTC(2026, 0, 1);
const NAME = 'it-servers.shop.svc';
const durations = { Announcing: DAY_MS, Retiring: DAY_MS };
const issue = (present?: SecretContent, more: Partial<Parameters<typeof nextOffer>[1]> = {}) =>
  nextOffer(present, { names: [NAME], request: undefined, nowMs: START_MS, ...more });
const countOf = ({ data }: SecretContent) => data['ca.crt']?.match(/BEGIN/g)?.length;

test('whatever is renewed or replaced, a pod with the files of the last day and one with the newest trust each other', async () => {
  const step = fc.record({
    hours: fc.constantFrom(1, 7, 25, 24 * 100),
    isAsked: fc.boolean(),
    isHealthy: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
      let [nowMs, request, offer] = [START_MS, 0, issue(undefined, { request: '0' })];
      let mounted = nextMounted(undefined, offer.data, { nowMs, durations, isHealthy: true });
      const earlier: { readonly data: SecretContent['data']; readonly untilMs: number }[] = [];
      for (const { hours, isAsked, isHealthy } of steps) {
        nowMs += hours * HOUR_MS;
        if (isAsked && hours < 100) request++;
        offer = issue(offer, { request: String(request), nowMs });
        earlier.push({ data: mounted.data, untilMs: nowMs });
        mounted = nextMounted(mounted, offer.data, {
          nowMs,
          durations,
          isHealthy: isHealthy || hours > 100,
        });
        const [first = ''] = mounted.data['ca.crt']?.split(/(?=-----BEGIN)/) ?? [];
        expect(expiryMsOf({ ...mounted.data, 'ca.crt': first }), 'the first signs').toBeDefined();
        for (const { data } of earlier.filter(({ untilMs }) => untilMs > nowMs - DAY_MS)) {
          expect(
            whyUnusable({ ...mounted.data, 'ca.crt': data['ca.crt'] ?? '' }, NAME, nowMs),
          ).toBeUndefined();
          expect(
            whyUnusable({ ...data, 'ca.crt': mounted.data['ca.crt'] ?? '' }, NAME, nowMs),
          ).toBeUndefined();
        }
      }
    }),
    { numRuns: 30 },
  );
});

test('a new authority is announced, used, and then the only one; nothing goes on while pods are down', () => {
  const old = issue();
  const offer = issue(old, { request: 'now' });
  let mounted = nextMounted(undefined, old.data, { nowMs: START_MS, durations, isHealthy: true });
  const seen = (
    [
      [0, true],
      [1, false],
      [1, true],
      [2, true],
    ] as const
  ).map(([days, isHealthy]) => {
    mounted = nextMounted(mounted, offer.data, {
      nowMs: START_MS + days * DAY_MS,
      durations,
      isHealthy,
    });
    return [
      mounted.rotation?.step,
      countOf(mounted),
      mounted.data['tls.crt'] === offer.data['tls.crt'],
    ];
  });
  expect(seen).toEqual([
    ['Announcing', 2, false],
    ['Announcing', 2, false],
    ['Retiring', 2, true],
    [undefined, 1, true],
  ]);
});

test('a certificate is renewed for a new name and long before its end, and an authority too', () => {
  const first = issue();
  const changes = (next: SecretContent) =>
    ['tls.crt', 'ca.crt'].filter((key) => next.data[key] !== first.data[key]);
  expect(changes(issue(first, { nowMs: START_MS + 200 * DAY_MS }))).toEqual([]);
  expect(changes(issue(first, { nowMs: START_MS + 250 * DAY_MS }))).toEqual(['tls.crt']);
  expect(changes(issue(first, { names: [NAME, '192.0.2.1'] }))).toEqual(['tls.crt']);
  expect(changes(issue(first, { nowMs: START_MS + 2500 * DAY_MS }))).toEqual(['tls.crt', 'ca.crt']);
  expect(expiryMsOf(first.data)).toBe(START_MS + 365 * DAY_MS);
});

test('an unusable Secret is refused with the reason; a chain and a self-signed certificate are usable', () => {
  const [{ data }, other] = [issue(), issue().data];
  const why = (changes: SecretContent['data'], nowMs = START_MS) =>
    whyUnusable({ ...data, ...changes }, NAME, nowMs);
  expect(why({ 'tls.crt': 'text' })).toContain('certificate in PEM form');
  expect(why({ 'tls.key': other['tls.key'] ?? '' })).toContain('the key of the certificate');
  expect(why({ 'ca.crt': other['ca.crt'] ?? '' })).toContain('root authority');
  expect(why({}, START_MS + 366 * DAY_MS)).toContain('valid only from');
  expect(whyUnusable(data, 'other.shop.svc', START_MS)).toContain(
    'expected the name other.shop.svc',
  );
  const times = { nowMs: START_MS, validDays: 5 };
  const root = makeCertificate({ commonName: 'root', ...times });
  const middle = makeCertificate({ commonName: 'middle', issuer: root, ...times });
  const leaf = makeCertificate({ commonName: 'leaf', names: [NAME], issuer: middle, ...times });
  expect(
    why({ 'tls.crt': leaf.cert + middle.cert, 'tls.key': leaf.key, 'ca.crt': root.cert }),
  ).toBeUndefined();
  const alone = makeCertificate({ commonName: 'alone', names: [NAME], ...times });
  expect(
    why({ 'tls.crt': alone.cert, 'tls.key': alone.key, 'ca.crt': alone.cert }),
  ).toBeUndefined();
});
