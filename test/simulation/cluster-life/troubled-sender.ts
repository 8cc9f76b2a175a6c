/** What an application does to its producer. Each trouble meets sends that nobody awaits. */
import type { Access } from '../../applications/client.ts';
import type { Sending } from '../../applications/sending.ts';
import type { Hindered } from '../../history/events.ts';
import type { TroubledProcess } from './troubles.ts';

/** Two in three have room for a few messages, so a cheap burst overfills them. */
const ROOMS = [{ runningSendsMax: 3 }, { runningBytesMax: 512 }, {}];
const BURST_MAX = 16;
/** The first sends of a burst take about so long, so a trouble meets them at any stage. */
const SEND_US = 1500;

export function drawProducerOptions({
  prng,
}: TroubledProcess): NonNullable<Access['nodeProducerOptions']> {
  return prng.pick(ROOMS);
}

export function troubleSender(process: TroubledProcess, sending: Sending): void {
  const { name: client, prng } = process;
  const inBurst = (what: Hindered['what'], body: () => Promise<void>) => () =>
    process.hinder({ what, client }, async () => {
      const sends = Array.from({ length: prng.between(1, BURST_MAX) }, () => sending.sendOne());
      if (prng.chance(2, 3)) await process.sleep(prng.below(SEND_US) / 1000);
      await body();
      await Promise.all(sends);
    });
  process.makeTroubles({
    flushed: inBurst('overloaded', () => sending.flush()),
    replaced: inBurst('replaced', () => process.insist(() => sending.replaceClient())),
    stalled: inBurst('stalled', () => process.stall()),
  });
}
