import { expect, test } from 'vitest';
import { RECOVERY_MS } from './calm.ts';
import { check, type Rule, STUCK_MS } from './checker.ts';
import {
  at,
  begins,
  changes,
  fault,
  flushes,
  got,
  hinders,
  joins,
  reports,
  type Story,
  sees,
  send,
  stored,
  tell,
} from './stories.ts';

const k = { key: 'k' };
const paid = { tag: 'paid' };
const ordered = joins({ isOrdered: true });
const prompt = joins({ withinMs: 1000 });

const refusedSure: Story = [send('x', { isSure: true }), { type: 'refused', id: 'x' }];
const sent: Story = [joins(), ...stored('x')];
const retried: Story = [begins('x', 1), got('x')];

const twoFilters: Story = [joins({ tags: ['placed'] }), joins({ member: 'two' })];
/** The second member starts while no send is acknowledged. */
const startInOutage = (outageMs: number): Story => [
  joins({ tags: ['placed'] }),
  ...stored('before'),
  joins({ member: 'two' }),
  outageMs,
  fault(),
  ...stored('after'),
  got('after'),
];

const broken: [Rule, string, Story][] = [
  ['lost', 'never delivered', [joins(), ...stored('x')]],
  ['lost', 'only failed', [joins(), ...stored('x'), got('x', { hasFailed: true })]],
  ['lost', 'sent after a start at the end', [joins({ from: 'last' }), ...stored('x')]],
  ['lost', 'sent after a deletion', [joins(), changes('absent', 0), ...stored('x')]],
  ['lost', 'before what may be lost', [joins(), ...stored('x'), fault({ losesFromMs: 3 })]],
  ['lost', 'wanted by the newer member', [...twoFilters, ...stored('x', paid)]],
  ['lost', 'passed by a new master', [...twoFilters, fault(), ...stored('x', paid)]],
  ['lost', 'its member starts in no outage', [...startInOutage(500), ...stored('x', paid)]],
  ['lost', 'a minute after an outage', [...startInOutage(5000), 60_000, ...stored('x', paid)]],
  ['late', 'without a fault', [prompt, ...stored('x'), 1000, got('x')]],
  ['late', 'long after a fault', [prompt, ...stored('x'), fault(), RECOVERY_MS, 1000, got('x')]],
  [
    'late',
    'in a harmless fault',
    [prompt, ...stored('x'), 1000, fault({ isHarmless: true }), got('x')],
  ],
  ['late', 'after a pause', [prompt, ...stored('x'), 500, hinders('paused', 0), 1100, got('x')]],
  [
    'late',
    'while another group is paused',
    [prompt, ...stored('x'), 1000, hinders('paused', 0, { group: 'audit' }), got('x')],
  ],
  ['unflushed', 'without a result', [...stored('x'), send('y'), flushes(2)]],
  ['unflushed', 'with a later result', [send('x'), flushes(1), { type: 'acknowledged', id: 'x' }]],
  ['refused', 'in a stall', [...refusedSure, hinders('stalled', 0, { group: undefined })]],
  ['refused', 'in a harmless fault', [...refusedSure, fault({ isHarmless: true })]],
  ['refused', 'long after a fault', [fault(), RECOVERY_MS, ...refusedSure]],
  ['refused', 'after a short recovery', [fault({ recoveryMs: 10 }), 10, ...refusedSure]],
  ['refused', 'before a fault', [...refusedSure, fault({ askedMs: 2 })]],
  ['unpaused', 'a handler begins', [...sent, begins('x'), hinders('paused', 2), got('x')]],
  ['retry spent', 'by a close', [...sent, begins('x'), hinders('replaced', 3), ...retried]],
  ['retry spent', 'by a short stall', [...sent, 5000, hinders('stalled', 3), ...retried]],
  [
    'retry spent',
    'twice for one failure',
    [...sent, got('x', { hasFailed: true }), begins('x', 2), got('x')],
  ],
  ['early', 'before it is due', [joins(), ...stored('x', { dueMs: 100 }), got('x')]],
  ['disordered', 'one key', [ordered, ...stored('x', k), ...stored('y', k), got('y'), got('x')]],
  [
    'twice',
    'in two broker groups',
    [joins(), ...stored('x', { isOnce: true }, at(0)), got('x', { place: at(0, 'b') })],
  ],
  ['replaced', 'one place', [...stored('x', {}, at(0)), ...stored('y', {}, at(0))]],
  ['unwanted', 'never sent', [joins(), got('x')]],
  [
    'unwanted',
    'called not stored',
    [joins(), send('x'), { type: 'refused', id: 'x', isNotStored: true }, got('x')],
  ],
  ['unwanted', 'with another tag', [joins({ tags: ['placed'] }), ...stored('x', paid), got('x')]],
  ['stranger served', 'acknowledged', stored('x', { isForbidden: true })],
  ['too old', 'before the start', [...stored('x'), joins({ from: 'last', askedMs: 2 }), got('x')]],
  ['undeleted', 'to a new group', [...stored('x'), changes('absent', 2), joins(), got('x')]],
  ['change missed', 'at one broker group', [changes('4 queues', 0), sees('2 queues', 1)]],
  ['lag too low', 'one waits', [joins(), ...stored('x'), reports(3, { lag: 0 }), got('x')]],
  [
    'healthy but stuck',
    'one waits long',
    [joins(), ...stored('x'), STUCK_MS, reports(STUCK_MS + 3, { isHealthy: true }), got('x')],
  ],
];

const allowed: [string, Story][] = [
  [
    'a repeated delivery',
    [ordered, ...stored('x', k), ...stored('y', k), got('x'), got('y'), got('x')],
  ],
  ['a send without an answer that comes', [joins(), send('x'), got('x')]],
  ['a refused send that does not come', [joins(), send('x'), { type: 'refused', id: 'x' }]],
  ['an old message that a new group lacks', [...stored('x'), joins({ from: 'last' })]],
  ['a message of a deleted topic', [joins(), ...stored('x'), changes('absent', 3, false)]],
  ['a loss that the guarantees allow', [joins(), ...stored('x'), fault({ losesFromMs: 2 })]],
  ['a group without members', [joins(), { type: 'left', member: 'one' }, ...stored('x')]],
  ['a message that nobody wants', [joins({ tags: ['placed'] }), ...stored('x', paid)]],
  ['a member that has yet to reach a broker', [...startInOutage(5000), ...stored('x', paid)]],
  ['a wait in a pause', [prompt, ...stored('x'), 5000, hinders('paused', 0), got('x')]],
  ['a send that began after the call of flush', [...stored('x'), send('y'), flushes(1)]],
  ['a refusal after a fault', [fault(), ...refusedSure]],
  ['a rollback', [send('x', { isSure: true }), { type: 'refused', id: 'x', isRolledBack: true }]],
  ['a handler that ends in a pause', [...sent, begins('x'), got('x'), hinders('paused', 3)]],
  [
    'a handler beside a paused member',
    [...sent, begins('x'), got('x'), hinders('paused', 0, { client: 'two' })],
  ],
  ['a retry after a failure', [...sent, got('x', { hasFailed: true }), ...retried]],
  ['a retry after a fault', [...sent, fault(), ...retried]],
  ['a retry after a long stall', [...sent, 30_000, hinders('stalled', 3), ...retried]],
  ['a wait after a fault', [prompt, ...stored('x'), fault(), RECOVERY_MS, got('x')]],
  [
    'two keys in any order',
    [ordered, ...stored('x', k), ...stored('y', { key: 'l' }), got('y'), got('x')],
  ],
  [
    'sends at one time in any order',
    [
      ordered,
      send('x', k),
      ...stored('y', k),
      { type: 'acknowledged', id: 'x' },
      got('y'),
      got('x'),
    ],
  ],
  ['any state after a failed change', [changes('4 queues', 0, false), sees('2 queues', 1)]],
  ['a lag that is too high', [joins(), ...stored('x'), reports(3, { lag: 2 }), got('x')]],
];

function rulesBrokenBy(story: Story): Rule[] {
  return check(tell(story)).map(({ rule }) => rule);
}

test.each(broken)('%s: %s', (rule, _, story) => {
  expect(rulesBrokenBy(story)).toEqual([rule]);
});

test.each(allowed)('allowed: %s', (_, story) => {
  expect(rulesBrokenBy(story)).toEqual([]);
});
