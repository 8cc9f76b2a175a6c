/** Messages that share requests: batches of a fixed size, and those that Kafka's client gathers. */
import type { Load, Shape } from '../load.ts';
import {
  acceptedPerSecond,
  closed,
  type Part,
  type Preparation,
  type Run,
  SENDS,
  send,
} from '../run.ts';

/** With their properties, so many messages are 128 KiB. */
const LARGE_BATCH = 112;
/** Batches fill a disk quickly, so a load ends early. */
const MESSAGES_MAX = 400_000;

/** Eight batches are in flight, one for each queue. Kafka's producer counts messages instead. */
function sendBatches(run: Run, batch: NonNullable<Shape['batch']>): Promise<Load> {
  const shape = closed(run, 1, run.family === 'kafka' ? 8192 : 8);
  const warmSeconds = Math.min(0.1, shape.warmSeconds);
  return send(run, { ...shape, batch, warmSeconds, answersMax: MESSAGES_MAX });
}

const BATCHES: Preparation = {
  title: 'batches',
  window: async (run) => (await sendBatches(run, 32)).perSecond,
};

const common = { session: 'plain', tier: 'main', needs: [SENDS, BATCHES] } as const;

export const batchParts = {
  batches: {
    ...common,
    families: ['gantry', 'kafka'],
    async run(run) {
      const small = await sendBatches(run, 32);
      const large = await sendBatches(run, LARGE_BATCH);
      return {
        batch32: acceptedPerSecond(small),
        batch32Cpu: small.brokerCpuUs,
        batchLarge: acceptedPerSecond(large),
        batchLargeCpu: large.brokerCpuUs,
      };
    },
  },
  'default-batches': {
    ...common,
    families: ['kafka'],
    async run(run) {
      const load = await sendBatches(run, 'default');
      return { gathered: load.perSecond, gatheredCpu: load.brokerCpuUs };
    },
  },
} as const satisfies Readonly<Record<string, Part>>;
