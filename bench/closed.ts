/** The parts with authentication and TLS. They warm both sides up in full, with their own load. */
import { makeProducer } from './admin.ts';
import type { Figures } from './figures.ts';
import { PRODUCER } from './frames.ts';
import { closedLoad, type Load, type Shape } from './load.ts';
import { settleDisk } from './machine.ts';
import { closed, type Part, type Run } from './run.ts';

const ways = {
  open: { hasTls: false },
  tls: { hasTls: true },
  signed: { hasTls: false, user: PRODUCER },
  both: { hasTls: true, user: PRODUCER },
} as const;
type Way = keyof typeof ways;

/** In units of the usual warm-up. With the default, the Java broker gets the 90 s that it needs. */
const WARM_UPS = [8, 1];
const WARM_ANSWERS_MAX = 2_000_000;
/** A broker that is warm is measured several times, since its warm-up takes so long. */
const ROUNDS = 3;

async function load(run: Run, way: Way, shape: Shape): Promise<Load> {
  const result = await closedLoad(run.bench, { ...shape, ...ways[way] }, run.folder);
  run.ran(result);
  if (result.accepted > 0) return result;
  throw new Error(`All sends were refused: ${JSON.stringify(result.refused)}`);
}

async function measure(run: Run, ...chosen: Way[]): Promise<Figures> {
  for (const [index, way] of chosen.entries()) {
    const seconds = run.size.warmSeconds * (WARM_UPS[index] ?? 1);
    const answersMax = WARM_ANSWERS_MAX / 4 ** index;
    await load(run, way, { ...closed(run, 4, 32), seconds, warmSeconds: 0, answersMax });
  }
  const figures: Figures = {};
  for (const way of chosen) {
    for (const [name, connections, depth] of [
      [`${way}64`, 1, 64],
      [`${way}256`, 16, 16],
    ] as const) {
      settleDisk();
      const shape = {
        ...closed(run, connections, depth),
        seconds: run.size.seconds / 2,
        warmSeconds: 0.3,
      };
      const loads: Load[] = [];
      for (let round = 0; round < ROUNDS; round++) loads.push(await load(run, way, shape));
      const middle = loads.sort((one, other) => one.perSecond - other.perSecond)[1] as Load;
      figures[name] = (middle.perSecond * middle.accepted) / middle.answered;
      figures[`${name}Cpu`] = middle.brokerCpuUs;
    }
  }
  return figures;
}

const common = { whole: true, isLong: true, isCold: true } as const;

export const closedParts = {
  tls: { ...common, session: 'tls', run: (run) => measure(run, 'tls', 'open') },
  closed: {
    ...common,
    session: 'closed',
    async run(run) {
      await makeProducer(run.bench.address);
      return measure(run, 'both', 'signed');
    },
  },
} as const satisfies Readonly<Record<string, Part>>;
