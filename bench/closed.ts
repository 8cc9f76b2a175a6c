/**
 * Sends with authentication, with TLS and with both, beside a fully warm Java broker. Both brokers
 * stay up and get short loads in turn, so that changes in the speed of the machine hit both alike.
 */
import { hash } from 'node:crypto';
import { Scratch } from '../test/processes/scratch.ts';
import { makeProducer } from './admin.ts';
import { ADMIN, PRODUCER } from './frames.ts';
import { closedLoad, type Load, type Shape } from './load.ts';
import { settleDisk } from './machine.ts';
import { type Bench, startSide } from './sides.ts';

const JAVA_AUTH = 'org.apache.rocketmq.auth';
const CLOSED = {
  authenticationEnabled: true,
  authorizationEnabled: true,
  authenticationMetadataProvider: `${JAVA_AUTH}.authentication.provider.LocalAuthenticationMetadataProvider`,
  authorizationMetadataProvider: `${JAVA_AUTH}.authorization.provider.LocalAuthorizationMetadataProvider`,
  initAuthenticationUser: JSON.stringify(ADMIN),
  innerClientAuthenticationCredentials: '{"accessKey":"servers","secretKey":"servers-password"}',
};

const SHAPES = [
  { connections: 1, depth: 64 },
  { connections: 16, depth: 16 },
];
const ROUNDS = 5;
const MEASURED = { seconds: 1.5, warmSeconds: 0.3 };
const WARM_UP = { connections: 4, depth: 32, warmSeconds: 0 };
/** The values of the load's header, and its body. */
const SIGNED_BYTES = 1200;

async function load(bench: Bench, shape: Parameters<typeof closedLoad>[1], folder: string) {
  const result = await closedLoad(bench, shape, folder);
  if (result.accepted === 0 || result.answered !== result.sent) {
    throw new Error(`The load failed: ${JSON.stringify(result)}\n${bench.stateAndOutput}`);
  }
  return result;
}

const rateOf = ({ perSecond, accepted, answered }: Load) => (perSecond * accepted) / answered;

function spread(values: readonly number[], digits: number): string {
  const sorted = values.toSorted((one, other) => one - other).map((one) => one.toFixed(digits));
  return `${sorted[sorted.length >> 1]} (${sorted[0]}–${sorted.at(-1)})`;
}

function rowOf(
  title: string,
  { connections, depth }: Pick<Shape, 'connections' | 'depth'>,
  pairs: readonly (readonly [Load, Load])[],
) {
  const cells = [
    `${title}, ${connections} × ${depth}`,
    spread(
      pairs.map(([ours]) => rateOf(ours) / 1000),
      0,
    ),
    spread(
      pairs.map(([, java]) => rateOf(java) / 1000),
      1,
    ),
    spread(
      pairs.map(([ours, java]) => rateOf(ours) / rateOf(java)),
      1,
    ),
    spread(
      pairs.map(([ours]) => ours.brokerCpuUs),
      1,
    ),
    spread(
      pairs.map(([, java]) => java.brokerCpuUs),
      0,
    ),
  ];
  return `| ${cells.join(' | ')} |`;
}

async function compare(isClosed: boolean, titles: readonly [string, string]): Promise<void> {
  using scratch = new Scratch();
  const settings = { hasTls: true, options: isClosed ? CLOSED : {} };
  await using gantry = await startSide('gantry', settings, scratch.path);
  await using java = await startSide('java', settings, scratch.path);
  const user = isClosed ? PRODUCER : undefined;
  for (const bench of [java, gantry]) {
    if (isClosed) await makeProducer(bench.address);
    for (const [hasTls, seconds] of [
      [true, 75],
      [false, 15],
    ] as const) {
      const bounds = { seconds, answersMax: bench === java ? 2_000_000 : 400_000 };
      await load(bench, { ...WARM_UP, ...bounds, hasTls, user }, scratch.path);
    }
  }
  for (const [index, title] of titles.entries()) {
    for (const shape of SHAPES) {
      const all = { ...shape, ...MEASURED, hasTls: index === 1, user };
      const pairs: [Load, Load][] = [];
      settleDisk();
      while (pairs.length < ROUNDS) {
        pairs.push([await load(gantry, all, scratch.path), await load(java, all, scratch.path)]);
      }
      console.log(rowOf(title, shape, pairs));
    }
  }
}

/** Microseconds that SHA-1 needs for the bytes of one message, without any call. */
function hashUs(): number {
  const messages = Buffer.alloc(SIGNED_BYTES * 100);
  const startMs = performance.now();
  for (let count = 0; count < 1000; count++) hash('sha1', messages);
  return (performance.now() - startMs) / 100;
}

console.log("| load | Gantry, k/s | Java, k/s | ratio | Gantry's CPU, µs | Java's CPU, µs |");
console.log('|---|---|---|---|---|---|');
await compare(false, ['open', 'TLS']);
await compare(true, ['authentication', 'both']);
console.log(`SHA-1 alone, for one message: ${spread(Array.from({ length: 9 }, hashUs), 1)} µs`);
