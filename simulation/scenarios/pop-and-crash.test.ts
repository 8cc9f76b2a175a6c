/** POP consumers lose nothing, get nothing early or after its ack, and keep their order. */
import { expect, test } from 'vitest';
import { unmetDemands } from '../checks/liveness.ts';
import { PopConsumers } from '../clients/pop-consumers.ts';
import { brokerProgram, SMALL_FILES } from '../clusters/servers.ts';
import { isExpected } from '../faults/expected-exits.ts';
import { injectFaults } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';
import { replay, seeds } from '../seeds.ts';
import { Simulation } from '../simulation.ts';

const durationMs = 8000;
const settings = [
  'flushConsumerOffsetInterval=700',
  'cleanFileForciblyEnable=false',
  'cleanResourceInterval=1000',
  'mappedFileSizeTimerLog=52000',
];

type Life = (seed: number, consumers: PopConsumers) => Promise<Simulation>;

function crashes(kind: Trouble, flush: string): Life {
  return async (seed, consumers) => {
    const simulation = new Simulation(seed);
    const host = simulation.host('broker', { mayDieOf: isExpected });
    host.start(brokerProgram(host, [`flushDiskType=${flush}`, ...SMALL_FILES, ...settings]));
    simulation.host('clients').start((runtime) => consumers.start(runtime, 'broker:10911'));
    await injectFaults({
      simulation,
      host,
      peers: ['clients'],
      always: [kind],
      sometimes: ['full disk', 'reset', 'pause'],
      durationMs,
    });
    if (!host.isRunning) host.restart();
    return simulation;
  };
}

test.each([
  ['kills', crashes('kill', 'ASYNC_FLUSH')],
  ['power cuts', crashes('power cut', 'SYNC_FLUSH')],
  ['full disks', crashes('full disk', 'ASYNC_FLUSH')],
])('the promises of POP hold through %s', async (_, live) => {
  const complaints: string[] = [];
  let retries = 0;
  for (const seed of seeds({ quick: 1, gate: 2, search: 50 })) {
    const consumers = new PopConsumers();
    const simulation = await live(seed, consumers);
    const count = consumers.sent.length + 100;
    const all = { what: 'all messages are consumed', isMet: () => consumers.haveFinished(count) };
    const broken = [...(await unmetDemands(simulation, [all], 60_000)), ...consumers.broken];
    if (broken.length > 0) {
      complaints.push(
        [...broken.slice(0, 5), replay(seed), ...simulation.history.lines.slice(-30)].join('\n'),
      );
    }
    retries += Math.min(...consumers.groups.map((group) => group.retries));
  }
  expect(complaints).toEqual([]);
  expect(retries).toBeGreaterThan(0);
});
