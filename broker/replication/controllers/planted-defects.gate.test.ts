/** Lives find defects in the moves of clients to the master, and in reads from the slave in a zone. */
import { expect, test } from 'vitest';
import { replace } from '../../../test/planted-defects.ts';
import type { FaultName } from '../../../test/simulation/life/faults/faults.ts';
import type { FeatureName } from '../../../test/simulation/life/features.ts';
import { liveWholeLife } from '../../../test/simulation/life/life.ts';
import { Producers } from '../../clients/producers.ts';
import { ZoneReads } from '../../consume/pull/zone-reads.ts';
import { GroupPort } from '../../features/group-address/group-port.ts';

const nothing = (): undefined => undefined;
const SEEDS_MAX = 5;

const defects: readonly (readonly [string, FeatureName, FaultName, RegExp, () => Disposable])[] = [
  [
    'the master moves nobody',
    'group address',
    'hand-over',
    /"group address" works/,
    () => replace(Producers.prototype, 'findMember', () => nothing),
  ],
  [
    'clients stay with a former master',
    'group address',
    'hand-over',
    /^hand-over: .*messages are acknowledged/,
    () => replace(GroupPort.prototype, 'onElected', () => nothing),
  ],
  [
    'the master suggests no slave',
    'zone reads',
    'hand-over',
    /"zone reads" works/,
    () => replace(ZoneReads.prototype, 'findSlave', () => nothing),
  ],
  [
    'a lease does not end',
    'zone reads',
    'two halves with a bridge',
    /beyond its lease/,
    () =>
      replace(
        ZoneReads.prototype,
        'keepOrReturn',
        (keep) => (queue, group) => keep(queue, group, 0, true),
      ),
  ],
];

test.each(defects)('a life finds: %s', async (...[, feature, fault, found, plant]) => {
  using _ = plant();
  let violation: string | undefined;
  for (let seed = 1; seed <= SEEDS_MAX && violation === undefined; seed++) {
    ({ violation } = await liveWholeLife(seed, [fault, fault, fault], { features: [feature] }));
  }
  expect(violation).toMatch(found);
});
