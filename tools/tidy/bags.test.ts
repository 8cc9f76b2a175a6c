import { expect, test } from 'vitest';
import { bags } from './bags.ts';

const check = (path: string, text: string) => bags([{ path, text }]);

test.each([
  ['const a = { ...parts, b };', 'spreads parts'],
  ['run({ b: f(c), ...this.#parts });', 'spreads this.#parts'],
  ['const a = { ...runtime };', 'spreads runtime'],
  ['const a = { ...parts.tables };', 'spreads parts.tables'],
  ['const a = { ...clientParts(b) };', 'spreads clientParts'],
  ["import { Timers } from './timers.ts'; new Timers({ log: f(a), ...all });", 'spreads all'],
  ['popHandlers({ ...parts });', 'spreads parts'],
  ["import { b, send } from './sending/send.ts'; send(parts);", 'gives all parts to send'],
  ["import { send } from '../sending/send.ts'; send(parts);", 'gives all parts to send'],
  ["import { Lags } from './offsets/lag.ts'; new Lags(a, parts);", 'gives all parts to Lags'],
])('%s is refused', (text, what) => {
  expect(check('broker/composition/a.ts', text)).toEqual([
    `broker/composition/a.ts:1 ${what}: pass each dependency by name`,
  ]);
});

test.each([
  ['broker/a.ts', 'const all = [...parts, ...parts.topics.all()];'],
  ['broker/a.ts', 'const a = { ...header, queueId };'],
  ['broker/a.ts', "import { observe } from './composition/gauges.ts'; observe(parts);"],
  ['broker/pop/a.ts', "import { take } from './take.ts'; take(parts);"],
  ['broker/a.ts', "import { Header } from '../protocol/mod.ts'; new Header({ ...fields });"],
  ['broker/a.test.ts', 'const a = { ...parts };'],
])('in %s, %s is allowed', (path, text) => {
  expect(check(path, text)).toEqual([]);
});
