import { expect, test } from 'vitest';
import { startFactsOf } from '../../admin/facts.ts';
import { exampleClaim, NOW_MS } from '../core/fixtures/facts.ts';
import { exampleFacts } from './fixtures/observed.ts';
import { type Member, reconciled } from './fixtures/replicated.ts';

/** An outdated broker, with the runtime info of that version. */
function outdated(ratio: string, total = '20.0 GiB', gantryVersion = '0.3.0'): Member {
  const info = {
    gantryVersion,
    commitLogDiskRatio: ratio,
    commitLogDirCapacity: `Total : ${total}, Free : 1.0 GiB.`,
  };
  const facts = exampleFacts(startFactsOf(new Map(Object.entries(info))));
  return { pod: { revision: 'old' }, facts };
}

const upgradeOf = (master: Member, spec: object = {}) =>
  reconciled([{ members: [master, outdated('0.5'), outdated('0.5')] }], spec);

test('one nearly full disk holds the upgrade of its whole group, and the status says what to do', () => {
  const { condition, disruptive, roll } = upgradeOf(outdated('0.81'));
  expect([disruptive, roll.gates.map(({ gate }) => gate)]).toEqual([undefined, ['DisksHaveRoom']]);
  expect(condition('Paused')).toMatchObject({
    status: 'True',
    reason: 'DiskTooFull',
    message: expect.stringMatching(/it-0-0 is 81 % full, limit is 80 %.*Raise storage.size/),
  });
});

test.each<[string, Member, object]>([
  ['a large disk has few bytes left', outdated('0.97', '1000.0 GiB'), {}],
  ['the broker does not tell the size of its disk', outdated('0.81', '?'), {}],
  ['a level was lowered', outdated('0.81', '2.0 TiB'), { diskWatermarks: { cleanAt: 70 } }],
  ['the new image has no known version', outdated('0.81'), { image: 'r:5000/gantry:latest' }],
  ['early removal is off', outdated('0.81'), { config: { cleanFileForciblyEnable: 'false' } }],
])('the upgrade waits if %s', (_, master, spec) => {
  expect(upgradeOf(master, spec).roll.gates).toMatchObject([{ gate: 'DisksHaveRoom' }]);
});

const growing = [exampleClaim('it-0', { fileSystemPendingSinceMs: NOW_MS })];

test.each<[string, Member, object]>([
  ['the disk has room again', outdated('0.8'), {}],
  ['a large disk has many bytes left', outdated('0.91', '1000.0 GiB'), {}],
  ['the broker cannot measure its disk', outdated('-1'), {}],
  ['the disk grows at the restart', { ...outdated('0.89'), claims: growing }, {}],
  ['a person accepts the loss', outdated('0.89'), { config: { cleanFileForciblyEnable: 'true' } }],
  ['the set keeps its version', outdated('0.89'), { version: '0.3.0' }],
  ['the set keeps its image', outdated('0.89'), { image: 'r:5000/gantry:0.3.0@sha256:ab' }],
  ['the broker is upgraded already', outdated('0.89', '20.0 GiB', '0.4.0'), {}],
])('pods are replaced if %s', (_, master, spec) => {
  expect(upgradeOf(master, spec).disruptive).toMatchObject({ kind: 'DeletePod' });
});

test('an old broker is not sent the new defaults, whatever version its pod is labelled with', () => {
  const sentTo = (gantryVersion: string) => {
    const settings = { cleanFileForciblyEnable: 'true' };
    const member = { ...outdated('0.5', '20.0 GiB', gantryVersion), settings };
    const { quiet } = reconciled([{ members: [{ ...member, pod: { version: '1.2.3' } }, {}, {}] }]);
    return quiet.flatMap((action) => (action.kind === 'SendSettings' ? [action.changes] : []));
  };
  expect(sentTo('0.3.0')).toEqual([]);
  expect(sentTo('1.2.3')).toEqual([{ cleanFileForciblyEnable: 'false' }]);
});
